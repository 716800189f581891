"""The facts about a protocol that the judge of a run reads beside its work: obstacles, and responses that repeat."""

from collections.abc import Callable
from enum import IntEnum
from typing import Any, NamedTuple


class Reach(IntEnum):
    """How much of the work an obstacle holds up."""

    NONE = 0
    SLOWS = 1
    """All work can be completed, but a rule of the protocol makes it late, or interrupts it again and again."""
    SOME = 2
    """Some work cannot be completed, such as that of a client that is cut off."""
    ALL = 3
    """No new work can be completed, as without a leader or a quorum."""


class Obstacle(NamedTuple):
    """A present state of the protocol that holds up work. It may end by itself, as an election ends "No leader".

    The judge looks for one at each reading of the work, so finding it must be fast, and must build no text.

    Attributes:
        reach: How much work it holds up.
        texts: Returns its wordings, longest first, such as `No leader · term 11` and `No leader`. Each starts a line,
            and has no full stop. It names the consequence or the rule, because a badge already names the fault.
        reason: The `Reason` that `W` gives for it.
        agents: Those whose work it holds up, unless that is all of them.
        answer: The id of the action to suggest, such as `heal`.
    """

    reach: Reach
    texts: Callable[[], tuple[str, ...]]
    reason: Any = None  # a `Reason`, which cannot be imported here
    agents: tuple[int, ...] = ()
    answer: str = ""


class Repetition(NamedTuple):
    """A response that a lasting fault provokes again and again. The judge counts it in the run and in its control.

    It reports one that the run has clearly more often, as in "Leaders keep falling: 18 elections, against 1 without
    the loss".

    Attributes:
        label: The words before the count, in the present tense.
        noun: The name of what is counted, in the singular.
        count: Returns the number since the start of a run. It is called at each reading of the work.
    """

    label: str
    noun: str
    count: Callable[[Any], int]
