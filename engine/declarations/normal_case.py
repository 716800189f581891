"""Declares the texts of a run without faults: the problem, the present state, and the story "How it works".

`engine/runtime/stories/normal_case.py` tells that story when the user asks for it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from msgspec import Struct

from engine.base.errors import ScenarioError
from engine.declarations.responses import MAX_STOPS, StopAt
from engine.declarations.stories import Story, StoryStop, stories_of

if TYPE_CHECKING:
    from engine.simulation import Simulation

TITLE = "How it works"
MAX_PROBLEM_CELLS = 60  # one line of 80 columns, beside the offer
MAX_STOP_CELLS = 144  # two lines of 80 columns, after the stop's number
SLOW_PACE = 0.25

Wordings = str | Callable[[Any], str | Sequence[str]]


class NormalCaseStory(Story):
    """Follows one subject, such as a request, that begins after the user has asked. It has no `change`.

    `open` gives the first stop at once, and each `@stage` gives one more. The run calls `follow` and the next stage
    at least twenty times a second on the screen. A stop's text is at most `MAX_STOP_CELLS` wide.
    """

    pace: float = SLOW_PACE
    """The multiple of the user's speed at which the run plays to the next stop. Any method may change it."""

    def __init__(self, sim: Simulation, agent: int | None) -> None:
        super().__init__(sim)
        self.agent = agent
        """The agent whose work the user wants to follow, or None for any. See `NormalCase.follows`."""

    def open(self, sim: Simulation) -> StoryStop:
        """Return the first stop, which says who takes part and what they must achieve."""
        normal_case = normal_case_of(sim)
        assert normal_case is not None
        problems = wordings_of(normal_case.problem, sim)
        return StoryStop(problems[0], problems[-1])


class NormalCase(Struct, frozen=True):
    """The texts that explain a run without faults. Pass it to `Stories` as `normal_case`.

        NormalCase(
            "All processes must commit a transaction, or none.",
            (StopAt(Voted, "{who} votes on T{txn}, because only it knows whether it can commit."),),
        )

    The status line shows the problem, and offers `]` for the story "How it works". Its first stop is the problem.
    Any command ends it.

    Attributes:
        problem: One sentence on what the protocol must achieve, in at most 60 characters. A function `(sim)` may
            return it, or several wordings with the longest first.
        story: At most five `StopAt`, in the order of their notes, each in at most 144 characters. If the first note
            has an [`about`](#notedisplay), the later stops ignore the notes about other items. `{took}` is the time
            since the first note.
        status: A function `(sim)` that returns what the protocol is doing, as one wording or several. It replaces the
            totals in the status line while no fault is active, unless it returns an empty string.
        follows: A function `(sim, agent_id)` that returns whether the story can follow the work of that agent, such as
            a client. If the user has selected one, the story waits for a first note from it.
        applies_to: A function `(sim)` that returns whether the sentences are true for the parameters of the run.
    """

    problem: Wordings
    story: Sequence[StopAt] | type[NormalCaseStory]
    status: Wordings = ""
    follows: Callable[[Any, int], bool] = lambda sim, agent: False
    applies_to: Callable[[Any], bool] = lambda sim: True

    def __post_init__(self) -> None:
        if not (self.problem and all(isinstance(one, str) or callable(one) for one in (self.problem, self.status))):
            raise ScenarioError("the problem and the status of NormalCase must be strings, or functions of (sim)")
        if not (callable(self.follows) and callable(self.applies_to)):
            raise ScenarioError("NormalCase.follows and NormalCase.applies_to must be functions")
        stops = self.story
        if isinstance(stops, type) and issubclass(stops, NormalCaseStory):
            return
        if not (isinstance(stops, tuple | list) and stops and all(isinstance(one, StopAt) for one in stops)):
            raise ScenarioError("NormalCase.story must be a tuple of StopAt; a single one needs a comma after it")
        if len(stops) >= MAX_STOPS:
            raise ScenarioError(f"NormalCase has at most {MAX_STOPS - 1} stops, not {len(stops)}; merge some of them")


def normal_case_of(sim: Simulation) -> NormalCase | None:
    """Return the normal case that the scenario of `sim` declares, if it applies to this run."""
    stories = stories_of(type(sim.scenario))
    normal_case: NormalCase | None = stories.normal_case if stories else None
    return normal_case if normal_case and normal_case.applies_to(sim) else None


def wordings_of(declared: Wordings, sim: Simulation) -> tuple[str, ...]:
    """Return the texts that `declared` has for `sim`, the longest first."""
    texts = declared(sim) if callable(declared) else declared
    return tuple(filter(None, [texts] if isinstance(texts, str) else texts))
