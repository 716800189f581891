"""The stages in which a built-in protocol recovers from a fault, and the steps of a guide that lead to them.

These declarations are private. A scenario's package has them in `stages.py`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.base.viewdata.guide import FaultToTry

if TYPE_CHECKING:
    from engine.declarations.notes import Note
    from engine.runtime.trace.trace import Noted
    from engine.simulation import Simulation


class Stage(NamedTuple):
    """A stage of a protocol's response, which the first matching `note` after the previous stage shows.

    Attributes:
        note: The class of the note.
        sentence: What happened, without a full stop. A placeholder names a stage and a field of its note, as in
            `{response.who}` or `{detection.task}`.
        watch: What to watch from then on, as a sentence.
        title: The offer to skip to this stage. `N` does not stop at a stage without one.
        accepts: Returns whether a note counts, given the notes of the earlier stages. By default, every note counts.
    """

    note: type[Note]
    sentence: str = ""
    watch: str = ""
    title: str = ""
    accepts: Callable[[Simulation, Noted[Any], tuple[Noted[Any], ...]], bool] | None = None


class Response(NamedTuple):
    """How a protocol gets back to work while a fault lasts.

    Attributes:
        detection: An agent has noticed the fault.
        response: The protocol has acted on that. None if the note of `detection` reports that too.
        work: The first work after the response.
        is_due: Returns whether the protocol has yet to respond in this way to the crash or freeze of an agent, given
            its id. Without it, `N` waits for the response only after a suggested fault.
        recovery: The first sign after the last repair that the agents have caught up. Only Events shows it, and its
            placeholders name it `detection`.
    """

    detection: Stage
    response: Stage | None
    work: Stage
    is_due: Callable[[Simulation, int], bool] | None = None
    recovery: Stage | None = None

    @property
    def stages(self) -> dict[str, Stage]:
        """The stages in their order, by the names that the placeholders use."""
        named = {"detection": self.detection, "response": self.response, "work": self.work}
        return {name: stage for name, stage in named.items() if stage is not None}


class Stages(NamedTuple):
    """How a scenario recovers.

    Attributes:
        responses: What the protocol does without a repair.
        describe_normal: Returns a clause about the run if its agents are back in their usual state, and otherwise an
            empty string. The story of a fault does not end before that.
    """

    responses: tuple[Response, ...] = ()
    describe_normal: Callable[[Simulation], str] | None = None


class LeadIn(NamedTuple):
    """The state in which a fault shows its effect best. `N` runs to it first, for at most `timeout` virtual seconds.

    `goal` names that state, as in "Skipped 20 s to a steady load".
    """

    is_ready: Callable[[Simulation], bool]
    timeout: float
    goal: str


class StoryStep(FaultToTry, frozen=True):
    """A step of a built-in guide that says more about its story.

    Attributes:
        responses: The responses that `N` shows between the step's effect and its repair. In a side-by-side scenario,
            each side may have its own.
        lead_in: The state to run to before the command.
        report: What the command did, without a full stop. By default, it follows from the record of faults.
        describe_effect: Returns the effect as it is at present, without a full stop. It replaces `effect` once that is
            seen.
        watch_effect: What to watch from then on.
        watch_repair: What to watch after the repair.
    """

    responses: tuple[Response, ...] = ()
    lead_in: LeadIn | None = None
    report: str = ""
    describe_effect: Callable[[Simulation], str] | None = None
    watch_effect: str = ""
    watch_repair: str = ""


def names_faulty_agent(field: str) -> Callable[[Simulation, Noted[Any], tuple[Noted[Any], ...]], bool]:
    """Return a test for `Stage.accepts`: whether the agent in a note's `field` had a fault when the note was made.

    The field holds the agent's id or its name.
    """

    def accepts(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
        agent = sim.ids.get(note.data[field], note.data[field])
        return any(span.agent == agent for span in sim.fault_log.spans.between(note.time, note.time))

    return accepts
