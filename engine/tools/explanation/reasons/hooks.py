"""The functions with which a built-in scenario gives its reasons. `scenarios/reasons.py` finds them.

Each yields points, the most important first, and changes no state. An answer shows at most three. A point is:

- `by_rule(rule, *facts)`: a rule of the protocol, and then this run's numbers, as short sentences with full stops.
- A string, which has only facts.
- `Fates`, which becomes a sentence with one count. It is left out if they all arrived on time.
- An earlier note, which stands for the first point of its rule, and for further ones if the answer has room.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from engine.base.viewdata.panes import Headline
    from engine.declarations.notes import Note
    from engine.judge.harms import HarmPeriod
    from engine.runtime.trace.trace import Noted
    from engine.simulation import Simulation
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.fates import Fates
    from engine.tools.explanation.reasons.statements import Statement

type Points = Iterable[str | Statement | Fates | Noted[Any]]
type Reason = Callable[[RunEvidence], Points]
type Rule = Callable[[RunEvidence, Noted[Any]], Points]
type AgentReason = Callable[[RunEvidence, Any], Points]


class ExplainedHeadline(NamedTuple):
    """A `headline` of a scenario, and its `reason`, which only `W` calls."""

    headline: Headline
    reason: Reason


class Reasons(NamedTuple):
    """The reasons of one scenario."""

    rules: Mapping[type[Note], Rule]
    """The rule that led to each kind of note. It sees the run just after the note's event, which may be long ago.

    Its first point must stand alone, with its times in the past tense.
    """
    headlines: Callable[[Simulation], Iterable[ExplainedHeadline]]
    """The headlines of `Scenario.headlines`, each with the reason that its own code has attached."""
    agent: AgentReason
    """Says what a running agent waits for, or why its row reads as it does."""
    stopped_agent: AgentReason
    """Says how the others handle an agent that is down or frozen. The answer already gives the time of the stop."""
    attack: AgentReason
    """Says what the mode of a running Byzantine agent does, and which rule stops it or lets it succeed."""
    harm: Callable[[RunEvidence, HarmPeriod], Points]
    """Says how the faults do a harm. For a past harm, it yields the notes that led to it, oldest first."""
    no_harm: Reason
    """The rule that meets each of `RunEvidence.active_faults`, which are new or have done no measured harm."""

    def plain_headlines(self, sim: Simulation) -> Iterator[Headline]:
        """Yield the `headlines` without their reasons, for `Scenario.headlines`."""
        return (explained.headline for explained in self.headlines(sim))
