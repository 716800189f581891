"""A window: consecutive events of the trace, with the groupings that several detectors need."""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import cached_property
from statistics import median_low
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.analysis.findings import Finding, FindingKind
from engine.base.duration import seconds
from engine.base.tone import Health
from engine.declarations.describe import kind_of
from engine.runtime.events import CAUSE, KIND, MESSAGE, NOBODY, SENT, SOURCE, TARGET, TIME, Event, Kind
from engine.runtime.trace.ring import CAPACITY

if TYPE_CHECKING:
    from engine.simulation import Simulation

# Plain integers, because enum lookups are slow in a loop over events.
LOST, CUT, DROPPED, HELD = int(Kind.LOST), int(Kind.CUT), int(Kind.DROPPED), int(Kind.HELD)
TIMER, START, COMMAND = int(Kind.TIMER), int(Kind.START), int(Kind.COMMAND)
EVIDENCE_DIGITS = 6
EARLIER_EVENTS = 128  # that `earlier_messages` adds before the requested time


class TracePoint(NamedTuple):
    """An event's index, and its virtual time in µs."""

    event: int
    time: int


def origin_of(event: Event) -> TracePoint:
    """Return the moment at which the message or timer `event` was created."""
    return TracePoint(event[CAUSE], event[SENT])


def timer_kind(name: Any) -> Hashable:
    """Return what the timers of one purpose have in common: "retry" for both "retry" and ("retry", 7)."""
    if type(name) is str:
        return name
    if isinstance(name, tuple) and name:
        name = name[0]
    return name if isinstance(name, str) else type(name).__name__


class Window:
    """The events after the index `after`, up to the simulation's latest one.

    `follows_gap` says whether the events just before it were not analyzed. Each grouping is computed on first use.
    """

    def __init__(self, sim: Simulation, after: int, *, follows_gap: bool) -> None:
        self.sim = sim
        self.events: list[Event] = sim.trace.ring.after(after)
        self.start = TracePoint(after + 1, self.events[0][TIME])
        self.end = TracePoint(sim.events, self.events[-1][TIME])
        self.follows_gap = follows_gap
        self.is_selected = True  # False if sampling skips it, so that only detectors that read every window get it
        self.roles: Sequence[str] = sim.lifecycle.roles
        # Detectors leave their conclusions here for those that run after them.
        self.pattern = ""
        self.is_network_degraded = False  # whether all links have slowed down or lose messages
        self.slow_agents: dict[int, TracePoint] = {}
        self.saturated_roles: set[str] = set()
        # By agent and activity: the µs that a typical peer needs for the largest of the agent's latest requests.
        self.expected_work: dict[tuple[int, tuple[str, Hashable]], float] = {}
        self.work: list[Event] = []  # the timers that are finished work
        self.occupying: set[tuple[str, Hashable]] = set()  # the roles and kinds of timers started with `ctx.work`

    def event(self, index: int) -> Event | None:
        """Return the event with `index`, even from before the window. Return None if it has left the trace."""
        if index >= self.start.event:
            return self.events[index - self.start.event]
        return self.sim.trace.ring.at(index) if index > max(0, self.end.event - CAPACITY) else None

    def numbered(self) -> Iterator[tuple[int, Event]]:
        """Yield each event with its index."""
        return enumerate(self.events, self.start.event)

    @cached_property
    def messages(self) -> list[Event]:
        """The messages between two agents, whether or not they were delivered."""
        return self._messages_among(self.events)

    @cached_property
    def in_flight(self) -> list[Event]:
        """The messages between two agents that have not arrived by the end of the window, in no particular order."""
        return self._messages_among(self.sim.calendar.created_before(self.sim.now))

    def earlier_messages(self, since: int) -> tuple[list[Event], int]:
        """Return the timed messages that arrived before the window, from shortly before `since` (µs) on.

        Also return the time from which they are complete. It is later than `since` if the trace is too short.
        """
        ring, first = self.sim.trace.ring, self.start.event
        indexes = range(max(1, self.end.event - CAPACITY + 1), first)
        start = bisect_left(indexes, since, key=lambda index: (ring.at(index) or self.events[0])[TIME])
        skipped = indexes.start - 1 + max(0, start - EARLIER_EVENTS)
        events = ring.after(skipped)[: first - 1 - skipped]
        releases = {event[TIME] for event in events if event[KIND] == COMMAND}
        messages = [event for event in self._messages_among(events) if event[TIME] not in releases]
        return messages, (events or self.events)[0][TIME] if skipped else 0

    def _messages_among(self, events: Iterable[Event]) -> list[Event]:
        agents = len(self.roles)
        return [event for event in events if event[KIND] < TIMER and NOBODY != event[SOURCE] != event[TARGET] < agents]

    @cached_property
    def undelivered(self) -> list[Event]:
        """The messages that were lost, blocked, dropped or held."""
        return [event for event in self.messages if event[KIND] >= LOST]

    @cached_property
    def timers(self) -> list[Event]:
        """The timers that expired, including finished work."""
        return [event for event in self.events if event[KIND] == TIMER]

    @cached_property
    def timer_kinds(self) -> list[tuple[str, Hashable]]:
        """The role of the agent and the kind of each of `timers`."""
        return [(self.roles[event[TARGET]], timer_kind(event[MESSAGE])) for event in self.timers]

    @cached_property
    def sent_by(self) -> dict[int, list[Event]]:
        """The messages of each sender."""
        return _group_by_sender(self.messages)

    @cached_property
    def senders_by_kind(self) -> dict[tuple[str, str], dict[int, int]]:
        """For each role and kind of message, how many each agent sent. Agents that sent none are left out."""
        senders: dict[tuple[str, str], dict[int, int]] = defaultdict(dict)
        counts = Counter([(event[SOURCE], kind_of(event[MESSAGE])) for event in self.messages])
        for (agent, kind), count in counts.items():
            senders[self.roles[agent], kind][agent] = count
        return dict(senders)

    @cached_property
    def timed_messages(self) -> list[Event]:
        """The messages whose delay is due to their sender and their link.

        A message that arrives together with a command was released by it, for example after a freeze.
        """
        releases = {event[TIME] for event in self.events if event[KIND] == COMMAND}
        index = self.start.event - 1
        while (event := self.event(index)) is not None and event[TIME] == self.start.time:
            if event[KIND] == COMMAND:
                releases.add(event[TIME])
            index -= 1
        return [event for event in self.messages if event[TIME] not in releases] if releases else self.messages

    @cached_property
    def timed_by_sender(self) -> dict[int, list[Event]]:
        """The `timed_messages` of each sender."""
        return self.sent_by if self.timed_messages is self.messages else _group_by_sender(self.timed_messages)

    @cached_property
    def delays(self) -> list[int]:
        """The delays of `timed_messages` in µs, ascending."""
        return sorted([event[TIME] - event[SENT] for event in self.timed_messages])

    @cached_property
    def typical_delay(self) -> int:
        """The median delay in µs of the median sender, which one busy and slow sender cannot shift. At least 1."""
        medians = [
            median_low([event[TIME] - event[SENT] for event in messages]) for messages in self.timed_by_sender.values()
        ]
        return max(1, median_low(medians)) if medians else 1

    @cached_property
    def members(self) -> dict[str, list[int]]:
        """The agents of each role that have not left."""
        members = defaultdict(list)
        for agent in self.sim.present():
            members[self.roles[agent]].append(agent)
        return dict(members)

    def trigger(self, message: Event) -> Event | None:
        """Return the delivery that made an agent send `message`, at once or after one timer. None if there is none."""
        position = message[CAUSE] - self.start.event  # `event` is inlined, because this runs for most messages
        cause = self.events[position] if position >= 0 else self.event(message[CAUSE])
        if cause is not None and cause[KIND] in (TIMER, COMMAND):  # a real program's output is a command
            cause = self.event(cause[CAUSE])
        return cause if cause is not None and cause[KIND] < LOST else None

    def is_reply(self, message: Event) -> bool:
        """Return whether `message` goes back to the agent whose message triggered it."""
        trigger = self.trigger(message)
        return trigger is not None and trigger[SOURCE] == message[TARGET]

    def is_idle(self, agent: int) -> bool:
        """Return whether `agent` is running but has no timer or work, so that only a message can make it act."""
        lifecycle = self.sim.lifecycle
        return lifecycle.health[agent] == Health.UP and not lifecycle.contexts[agent].timers

    def names(self, agents: Iterable[int]) -> tuple[str, ...]:
        """Return the names of `agents`."""
        return tuple([self.sim.names[agent] for agent in agents])

    def finding(
        self, kind: FindingKind, agents: Iterable[int], moment: TracePoint, message: str, /, **evidence: Any
    ) -> Finding:
        """Return a finding about `agents`. `evidence` must be JSON data, and should start with `type`."""
        rounded = {
            name: round(value, EVIDENCE_DIGITS) if isinstance(value, float) else value
            for name, value in evidence.items()
        }
        return Finding(kind, self.names(agents), seconds(moment.time), message, rounded, moment.event)


def _group_by_sender(messages: Iterable[Event]) -> dict[int, list[Event]]:
    groups = defaultdict(list)
    for event in messages:
        groups[event[SOURCE]].append(event)
    return dict(groups)
