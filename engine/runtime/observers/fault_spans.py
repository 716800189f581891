"""The record of a run's faults: the kind, target, value, start and end of each.

The code that changes an agent or the network writes it, and everything that shows or repairs a fault reads it.
It is part of each checkpoint, and not of the digest.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Iterator
from contextlib import contextmanager
from itertools import chain
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from msgspec import Struct
from msgspec.structs import replace

from engine.base.commands import vocabulary as c
from engine.base.commands.values import MILLION
from engine.base.duration import NEVER
from engine.base.tone import Health
from engine.declarations.stories import Effect
from engine.runtime.observers.active_faults import is_faulty_setting, is_offered_as_fault
from engine.runtime.observers.fault_endings import spans_ended_by
from engine.runtime.observers.fault_kinds import (
    AGENT_KINDS,
    EFFECTS,
    HONEST,
    LINK_COMMANDS,
    MESSAGE_FAULTS,
    NORMAL_SLOWNESS,
    TRAITS,
    FaultKind,
    FaultTraits,
)

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_ENDED = 256  # spans, besides one for each agent

_HEALTH_FAULTS = {Health.CRASHED: FaultKind.CRASH, Health.FAILED: FaultKind.FAILURE, Health.FROZEN: FaultKind.FREEZE}


class FaultChange(Struct, frozen=True):
    """The start or the end of a fault: its `time` (µs), the index of its `event`, and the user's `command`, if any."""

    time: int
    event: int
    command: c.Command | None = None


class FaultSpan(Struct, frozen=True):
    """The time for which a fault has one value. A new value ends the span and starts another."""

    number: int
    """Identifies the span on its branch. If only some of its links are repaired, both parts keep the number."""
    kind: FaultKind
    target: Any
    """An agent's id, a `Cut`, a frozenset of (source, target) links or None for all links, a message's number,
    the `CrashAt` that waits, or the scenario's name for the fault."""
    value: Any
    """A link's setting, a Byzantine mode, a slowness, a clock's offset or drift, or a crash point."""
    start: FaultChange
    end: FaultChange | None = None
    due: int = NEVER
    """The time (µs) at which it ends without a command."""
    is_fault: bool = True
    """False for a link's setting that is no worse than the parameters ask for, such as less loss."""

    @property
    def traits(self) -> FaultTraits:
        return TRAITS[self.kind]

    @property
    def noun(self) -> str:
        """A word such as `crash`. A scenario's own fault has the name of its command, which may be a verb."""
        if self.kind is FaultKind.SCENARIO and isinstance(self.start.command, c.ScenarioCommand):
            return self.start.command.name
        return self.traits.noun

    @property
    def agent(self) -> int | None:
        """The id of the agent that has the fault or has left; None for any other fault."""
        return self.target if self.traits.adjective or self.kind is FaultKind.DEPARTURE else None

    @property
    def end_time(self) -> int:
        """The time of `end` in µs; NEVER while the fault is active."""
        return NEVER if self.end is None else self.end.time

    @property
    def is_brief(self) -> bool:
        """Whether it was over at once, as a dropped message is."""
        return self.end == self.start

    @property
    def is_setup(self) -> bool:
        """Whether the run began with it, as with a traitor that a parameter asks for."""
        return self.start.event == 0

    @property
    def effect(self) -> Effect | None:
        """The effect that a protocol can observe. A link that loses every message is silent."""
        return Effect.SILENCE if self.kind is FaultKind.LOSS and self.value == MILLION else EFFECTS.get(self.kind)

    def silences(self, source: int, target: int) -> bool:
        """Return whether it keeps every message from `source` from being handled by `target`."""
        if self.effect is not Effect.SILENCE:
            return False
        if self.agent is not None:
            return self.agent in (source, target)
        return bool(
            self.target.blocks(source, target) if self.kind is FaultKind.PARTITION else self.has_link(source, target)
        )

    def has_link(self, source: int, target: int) -> bool:
        """Return whether this fault of links includes the link from `source` to `target`."""
        return self.target is None or (source, target) in self.target


class FaultSpans:
    """The active faults of one run, and those that have ended recently. Each query lists the oldest first."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._active: dict[FaultKind, dict[Hashable, FaultSpan]] = {}  # by kind, and then by `_key_of`
        self._ended: deque[FaultSpan] = deque()
        self.changes = 0
        """The number of starts and ends so far."""
        self.max_ended = MAX_ENDED
        self._running: FaultChange | None = None  # the user's command

    # Queries

    def active(self, *kinds: FaultKind) -> list[FaultSpan]:
        """Return the active faults, or only those of `kinds`. Partitions have the order of `Network.cuts`."""
        return [span for span in self._open_spans(*kinds) if span.is_fault]

    def link_changes(self) -> list[FaultSpan]:
        """Return the active spans of the links, including those that are not faults."""
        return self._open_spans(*LINK_COMMANDS)

    def between(self, start: int, end: int, *kinds: FaultKind) -> list[FaultSpan]:
        """Return the faults, or only those of `kinds`, that were active at any time from `start` to `end` (µs).

        Of the faults that have ended, only the latest `max_ended` are kept, and one more for each agent.
        See `complete_since`.
        """
        if not self._ended and not self._active:
            return []
        ended = [span for span in self._ended if span.end_time >= start and (not kinds or span.kind in kinds)]
        spans = [span for span in ended + self._open_spans(*kinds) if span.is_fault and span.start.time <= end]
        return sorted(spans, key=attrgetter("number"))

    @property
    def complete_since(self) -> int:
        """The time (µs) from which `between` is certain to have every fault."""
        return self._ended[0].end_time if len(self._ended) >= self.max_ended else 0

    def ended_by(self, command: c.Command) -> list[FaultSpan]:
        """Return the active faults that `command` would end now, or give another value.

        Agents that it draws at random are left out, and so is the effect of a scenario's own command.
        """
        return spans_ended_by(self._sim, command)

    @property
    def next_due(self) -> int:
        """The time (µs) at which the next fault ends without a command, or NEVER."""
        spans = self._active.get(FaultKind.SCENARIO)
        return min([span.due for span in spans.values()]) if spans else NEVER

    def _open_spans(self, *kinds: FaultKind) -> list[FaultSpan]:
        groups = [spans.values() for kind, spans in self._active.items() if not kinds or kind in kinds]
        return sorted(chain.from_iterable(groups), key=attrgetter("number"))

    def _find(self, kind: FaultKind, target: Hashable) -> FaultSpan | None:
        return self._active[kind].get(target) if kind in self._active else None

    # Commands

    @contextmanager
    def attributing_to(self, command: c.Command) -> Iterator[None]:
        """Attribute the changes in the block to the user's `command`, and record it if it is a fault without any."""
        sim, changes = self._sim, self.changes
        self._running = FaultChange(sim.now, sim.events, command)
        try:
            yield
            if type(command) in MESSAGE_FAULTS and (number := c.message_number(command)) is not None:
                self.record_brief(MESSAGE_FAULTS[type(command)], number)
            elif isinstance(command, c.ScenarioCommand):
                self.record_modes()
                if self.changes == changes and is_offered_as_fault(sim, command):
                    self.record_brief(FaultKind.SCENARIO, command.name)
        finally:
            self._running = None

    def record_brief(self, kind: FaultKind, target: Hashable) -> None:
        """Record a fault that is over at once."""
        now = self._now()
        self._keep_ended(FaultSpan(self.changes + 1, kind, target, None, now, now))

    def start_named(self, name: str, duration: int | None) -> None:
        """Record the scenario's fault `name`. See `Simulation.start_fault`."""
        if duration == 0:
            self.record_brief(FaultKind.SCENARIO, name)
        else:
            self.end_named(name)
            self._start(FaultKind.SCENARIO, name, due=NEVER if duration is None else self._sim.now + duration)

    def end_named(self, name: str) -> None:
        """End the scenario's fault `name`, if it is active."""
        self._set(FaultKind.SCENARIO, name, None)

    def end_due(self) -> None:
        """End the faults whose duration is over."""
        for span in self._open_spans(FaultKind.SCENARIO):
            if span.due <= self._sim.now:
                self._end(span)

    # Agents

    def record_health(self, agent: int, point: str = "") -> None:
        """Record the health of `agent`. `point` is its crash point, if any.

        If the agent has left, end its faults and those of its links.
        """
        lifecycle = self._sim.lifecycle
        if agent in lifecycle.left:
            for kind in AGENT_KINDS:
                self._set(kind, agent, None)
            for span in self.link_changes():
                self._end_links(span, frozenset([pair for pair in span.target or () if agent in pair]))
            return
        for health, kind in _HEALTH_FAULTS.items():
            self._set(kind, agent, point if lifecycle.health[agent] is health else None)

    def record_mode(self, agent: int) -> None:
        """Record the Byzantine mode of `agent`."""
        mode = self._sim.agents[agent].mode
        self._set(FaultKind.BYZANTINE, agent, None if mode == HONEST or agent in self._sim.lifecycle.left else mode)

    def record_modes(self) -> None:
        """Record the modes that a scenario's code has assigned to `Agent.mode` directly."""
        known = self._active.get(FaultKind.BYZANTINE, ())
        for agent, instance in enumerate(self._sim.agents):
            if instance.mode != HONEST or agent in known:
                self.record_mode(agent)

    def record_byzantine_modes(self) -> None:
        """Record the modes like `record_modes`, but only of the agents that are known to be Byzantine."""
        for agent in sorted([span.target for span in self._active.get(FaultKind.BYZANTINE, {}).values()]):
            self.record_mode(agent)

    def record_offset(self, agent: int) -> None:
        """Record the offset that the clock of `agent` has just been given."""
        self._set(FaultKind.SKEW, agent, self._sim.lifecycle.contexts[agent].now - self._sim.now or None)

    def record_pace(self, agent: int) -> None:
        """Record the slowness of `agent` and the drift of its clock. A drift that stops leaves an offset."""
        ctx, drift = self._sim.lifecycle.contexts[agent], self._find(FaultKind.DRIFT, agent)
        self._set(FaultKind.SLOWDOWN, agent, ctx.slowness if ctx.slowness > NORMAL_SLOWNESS else None)
        self._set(FaultKind.SPEEDUP, agent, ctx.slowness if ctx.slowness < NORMAL_SLOWNESS else None)
        self._set(FaultKind.DRIFT, agent, ctx.drift or None)
        if drift is not None and not ctx.drift:
            self._set(FaultKind.SKEW, agent, ctx.ahead or None, start=drift.start)

    def record_waiting_crashes(self) -> None:
        """Record the crashes that wait for their crash points."""
        waiting = self._sim.lifecycle.crash_points.waiting
        for span in self._open_spans(FaultKind.WAITING_CRASH):
            if span.target not in waiting:
                self._end(span)
        for crash in waiting:
            self._set(FaultKind.WAITING_CRASH, crash, crash.point)

    # The network

    def record_cuts(self) -> None:
        """Record the cuts that were added to `Network.cuts` or removed from it."""
        cuts = deque(self._sim.network.cuts)
        for span in self._open_spans(FaultKind.PARTITION):
            if cuts and cuts[0] == span.target:
                cuts.popleft()
            else:
                self._end(span)
        for cut in cuts:
            self._start(FaultKind.PARTITION, cut)

    def record_newcomer(self) -> None:
        """Record the sides of the cuts after an agent has joined them. Their spans continue."""
        for span, cut in zip(self._open_spans(FaultKind.PARTITION), self._sim.network.cuts, strict=True):
            self._store(replace(span, target=cut))

    def record_links(self, name: str) -> None:
        """Record the values of the `Link` attribute `name`. Links that get one value together share a span.

        The network keeps the links of an agent that has left, but they have no span.
        """
        network, kind = self._sim.network, FaultKind(name)
        default = getattr(network.default_link, name)
        value = None if network.is_as_configured(name, default) else default
        self._set(kind, None, value, is_fault=is_faulty_setting(network, name, value))
        unrecorded: dict[Any, set[tuple[int, int]]] = {}
        for pair, link in network.links.items():
            if (value := getattr(link, name)) is not None and self._sim.lifecycle.left.isdisjoint(pair):
                unrecorded.setdefault(value, set()).add(pair)
        for span in self._open_spans(kind):
            if span.target is not None:
                pairs = unrecorded.get(span.value, set())
                self._end_links(span, span.target - pairs)
                pairs -= span.target
        for value, pairs in unrecorded.items():
            if pairs:
                self._start(kind, frozenset(pairs), value, is_fault=is_faulty_setting(network, name, value))

    def _end_links(self, span: FaultSpan, pairs: frozenset[tuple[int, int]]) -> None:
        """End `span` on the links `pairs`. It continues on its other links."""
        if pairs:
            self._end(span, target=pairs)
            if others := span.target - pairs:
                self._store(replace(span, target=others))

    def record_everything(self) -> None:
        """Record the faults of all agents and of the network, after their state was replaced as a whole."""
        for agent in self._sim.present():
            self.record_health(agent)
            self.record_pace(agent)
            self.record_offset(agent)
        self.record_cuts()
        for kind in LINK_COMMANDS:
            self.record_links(kind)

    # Spans

    def _now(self) -> FaultChange:
        return self._running or FaultChange(self._sim.now, self._sim.events)

    def _set(self, kind: FaultKind, target: Hashable, value: Any, **fields: Any) -> None:
        """Give the fault of `target` the `value`. None ends it."""
        if span := self._find(kind, target):
            if value is not None and value == span.value:
                return
            self._end(span)
        if value is not None:
            self._start(kind, target, value, **fields)

    def _start(
        self, kind: FaultKind, target: Hashable, value: Any = None, start: FaultChange | None = None, **fields: Any
    ) -> None:
        self.changes += 1
        self._store(FaultSpan(self.changes, kind, target, value, start or self._now(), **fields))

    def _store(self, span: FaultSpan) -> None:
        self._active.setdefault(span.kind, {})[_key_of(span)] = span

    def _end(self, span: FaultSpan, **fields: Any) -> None:
        del self._active[span.kind][_key_of(span)]
        self._keep_ended(replace(span, end=self._now(), **fields))

    def _keep_ended(self, span: FaultSpan) -> None:
        self.changes += 1
        self._ended.append(span)
        if len(self._ended) > self.max_ended + len(self._sim.agents):
            self._ended.popleft()

    # Checkpoints

    def state(self) -> tuple[Any, ...]:
        """Return the spans for a checkpoint."""
        return self._active, self._ended, self.changes

    def load(self, state: tuple[Any, ...]) -> None:
        """Restore the spans from a checkpoint."""
        self._active, self._ended, self.changes = state


def _key_of(span: FaultSpan) -> Hashable:
    """Return what distinguishes `span` from the other active spans of its kind. Two cuts can be equal."""
    key: Hashable = span.number if span.kind is FaultKind.PARTITION else span.target
    return key
