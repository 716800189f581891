"""A change to the faults, as a story may ask about it: whom it concerns, and whose messages it stops."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.declarations.stories import Effect, Story, fitting_brief
from engine.runtime.observers.fault_kinds import CLOCK_KINDS, DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.stories.causes import agents_of, describe_fault, describe_repair

if TYPE_CHECKING:
    from engine.simulation import Simulation


class FaultOrRepair(NamedTuple):
    """A fault or a repair.

    Attributes:
        time: In µs.
        event: The index of its event.
        effect: What the protocol can observe of it.
        agents: Those that have the fault, the smaller side of a partition, or the ends of the faulty links. It is empty
            for a fault of all links.
        cause: A sentence without its full stop, such as `The leader s1 froze` or `s1 restarted`.
        full_cause: The same, with any details, such as the plan of a Byzantine agent.
        previous: The story that was told last before it, which may be over. None if the change before it had none.
        started: The faults that have started. Only the engine reads these and the `ended` ones.
    """

    time: int
    event: int
    effect: Effect
    agents: tuple[int, ...]
    cause: str
    full_cause: str
    previous: Story | None
    started: Sequence[FaultSpan]
    ended: Sequence[FaultSpan]

    @classmethod
    def of(
        cls,
        sim: Simulation,
        started: Sequence[FaultSpan],
        ended: Sequence[FaultSpan],
        previous: Story | None,
        role: Callable[[Any, int], str],
    ) -> FaultOrRepair:
        """Return the change at this moment. If it has several kinds of fault, its sentence is about the latest."""
        latest = (started or ended)[-1]
        spans = [span for span in started or ended if span.kind is latest.kind]
        effect = latest.effect if started and latest.effect else Effect.REPAIR
        cause, full_cause = (describe_fault if started else describe_repair)(sim, spans, role)
        return cls(sim.now, sim.events, effect, agents_of(spans), cause, full_cause, previous, started, ended)

    @property
    def is_repair(self) -> bool:
        return self.effect is Effect.REPAIR

    @property
    def brief(self) -> str:
        """The `cause` as a sentence that fits `StoryStop.brief`."""
        return fitting_brief(f"{self.cause}.", "A fault ended." if self.is_repair else f"The {self.noun} began.")

    @property
    def noun(self) -> str:
        """A word such as `crash`, `partition` or `repair`, as in "4 s after the crash"."""
        if not self.started:
            return "repair"
        is_dead_link = self.started[-1].kind is FaultKind.LOSS and self.effect is Effect.SILENCE
        return "link failure" if is_dead_link else self.started[-1].noun

    def has_subject(self, agent: int) -> bool:
        """Return whether `agent` alone is the subject of `cause`, so that the word "it" can refer to it."""
        span = (self.started or self.ended)[-1]
        if span.kind is FaultKind.PARTITION:
            is_about_agents = bool(self.started) and not span.target.one_way and len(span.target.groups) == 2
        else:
            is_about_agents = span.agent is not None and span.kind not in CLOCK_KINDS
        return is_about_agents and self.agents == (agent,)

    def concerns(self, agent: int, other: int) -> bool:
        """Return whether it is a fault that can affect the messages between two agents, or `reconnects` them."""
        if self.is_repair:
            return self.reconnects(agent, other)
        return not self.agents or agent in self.agents or other in self.agents

    def separates(self, agent: int, other: int) -> bool:
        """Return whether it stops all messages between two agents, in at least one direction."""
        return _silences(self.started, agent, other)

    def reconnects(self, agent: int, other: int) -> bool:
        """Return whether it ends a fault that separated two agents. Another fault may still do so."""
        return _silences(self.ended, agent, other)

    def has_resumed(self, sim: Simulation, agent: int) -> bool:
        """Return whether it has restarted or thawed `agent`."""
        was_stopped = any(span.effect is Effect.SILENCE and span.agent == agent for span in self.ended)
        return was_stopped and sim.is_up(agent)

    def has_restarted(self, sim: Simulation, agent: int) -> bool:
        """Return whether it has started `agent` again, with only its durable state."""
        was_down = any(span.kind in DOWN_KINDS and span.target == agent for span in self.ended)
        return was_down and sim.is_up(agent)


def _silences(spans: Sequence[FaultSpan], agent: int, other: int) -> bool:
    return any(span.silences(agent, other) or span.silences(other, agent) for span in spans)
