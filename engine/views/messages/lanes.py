"""Sorts the latest messages of a run into lanes, one for each kind, and finds the shape of the traffic.

The result depends only on the last `WINDOW_EVENTS` events and on the messages in flight, so it is the same however the
run reached this moment.
"""

from __future__ import annotations

import statistics
from collections import Counter, deque
from collections.abc import Iterator, Sequence
from itertools import chain, islice, takewhile
from operator import attrgetter, itemgetter
from typing import TYPE_CHECKING
from zlib import crc32

from engine.base.duration import SECOND
from engine.base.tone import Tone
from engine.base.viewdata.main_view import MessageKind
from engine.base.viewdata.passages import DROPPED, Lane, Passage
from engine.declarations.describe import kind_of, kind_of_type
from engine.runtime.events import KIND, MESSAGE, SENT, SOURCE, TARGET, TIME, Event
from engine.runtime.topology.topology import Star
from engine.runtime.trace.value_text import Formatters
from engine.views.messages.drops import without_past_drops
from engine.views.messages.traffic import FATES, ends_message, in_flight, kinds_of, latest_messages, to_passage

if TYPE_CHECKING:
    from engine.simulation import Simulation

WINDOW_EVENTS = 2048
MAX_LANE_MESSAGES = 128  # delivered or dropped messages in one lane
LANE_HISTORY_S = 4  # real seconds at the default speed that a lane covers, up to its newest message
RATE_WINDOW_S = 10  # real seconds at the default speed over which a rate is averaged
MAX_HUBS = 2  # such as a manager and its standby
MIN_SPOKES = 2
HUB_SHARE = 0.99  # of all messages, which a hub sends or receives
BROADCAST_SIZE = 3  # messages of one kind that an agent sends at once
BROADCAST_SHARE = 0.2  # of all messages
HOP_SAMPLE = 200  # messages from which the typical flight time is taken

_AUTOMATIC_TONES: tuple[Tone, ...] = ("accent", "blue", "violet", "rose", "good")
_DROP_KINDS = frozenset(kind for kind, fate in FATES.items() if fate in DROPPED)


class _KindHistory:
    """The events in which messages of one kind ended, and their indexes, oldest first."""

    def __init__(self) -> None:
        self.events: deque[Event] = deque()
        self.indexes: deque[int] = deque()
        self._passages: dict[int, Passage] = {}  # by index

    def forget_up_to(self, index: int) -> None:
        while self.indexes and self.indexes[0] <= index:
            self.indexes.popleft()
            self.events.popleft()

    def latest(self, period: int, formatters: Formatters) -> list[Passage]:
        """Return the messages that ended within `period` µs of the newest one, oldest first."""
        if not self.events:
            return []
        since, known = self.events[-1][TIME] - period, self._passages
        entries = islice(zip(reversed(self.indexes), reversed(self.events), strict=True), MAX_LANE_MESSAGES)
        self._passages = {
            index: known.get(index) or to_passage(event, index, formatters[event[TARGET]])
            for index, event in takewhile(lambda entry: entry[1][TIME] >= since, entries)
        }
        return list(reversed(self._passages.values()))

    def count_after(self, time: int) -> tuple[int, int]:
        """Return how many messages ended after `time` (µs), and how many of those were dropped."""
        kinds = [event[KIND] for event in takewhile(lambda event: event[TIME] > time, reversed(self.events))]
        return len(kinds), sum(map(_DROP_KINDS.__contains__, kinds))


class LaneBuilder:
    """Builds the lanes of one run. It reads each event once while the run plays."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._styles = {style.kind: style for style in kinds_of(sim)}
        self._declared = {style.kind for style in sim.declared.message_kinds}
        self._ranks = {kind: rank for rank, kind in enumerate(self._styles)}
        self._histories: dict[str, _KindHistory] = {}
        self._last_index = 0
        self._restores = sim.restores

    def lanes(self, moving: Sequence[Passage]) -> tuple[Lane, ...]:
        """Return a lane for each kind that was recently sent, in the protocol's order. `moving` are in flight."""
        self._read_new_events()
        sim = self._sim
        moving_by_kind: dict[str, list[Passage]] = {}
        for message in moving:
            moving_by_kind.setdefault(message.kind, []).append(message)
        second = sim.declared.default_speed * SECOND  # of real time
        rate_since = max(self._window_start(), sim.now - round(RATE_WINDOW_S * second))
        rate_period_s = max(1, sim.now - rate_since) / SECOND
        formatters = Formatters(sim)
        lanes = []
        for kind in sorted({*self._histories, *moving_by_kind}, key=self._protocol_order):
            history = self._histories.get(kind) or _KindHistory()
            messages = [*history.latest(round(LANE_HISTORY_S * second), formatters), *moving_by_kind.get(kind, ())]
            style = self._styles.get(kind) or _automatic_style(kind)
            count, dropped = history.count_after(rate_since)
            newest = max(messages, key=attrgetter("sent"))
            lanes.append(
                Lane(
                    kind=kind,
                    label=newest.label or kind,
                    short_label=newest.summary.short_label if newest.summary else kind,
                    tone=style.tone,
                    is_background=style.quiet,
                    is_declared=kind in self._declared,
                    messages=without_past_drops(sim, messages),
                    rate=count / rate_period_s,
                    drop_rate=dropped / rate_period_s,
                )
            )
        return tuple(lanes)

    def hubs(self, moving: Sequence[Passage]) -> tuple[int, ...]:
        """Return the centre of a star, or else the agents of a small role that takes part in nearly all messages.

        A standby has its leader's role, so a failover does not change the result. Call `lanes` first.
        """
        sim = self._sim
        if isinstance(sim.topology, Star):
            return (0,) if 0 in sim.topology else ()
        present = sim.present()
        by_class: dict[type, list[int]] = {}
        for agent in present:
            by_class.setdefault(type(sim.agents[agent]), []).append(agent)
        candidates = [group for group in by_class.values() if len(group) <= min(MAX_HUBS, len(present) - MIN_SPOKES)]
        if not candidates:
            return ()
        links = Counter(map(itemgetter(SOURCE, TARGET), self._events()))
        links.update([(message.source, message.target) for message in moving])

        def involvement(group: list[int]) -> int:
            return sum([count for (source, target), count in links.items() if source in group or target in group])

        busiest = max(candidates, key=involvement)
        return tuple(busiest) if involvement(busiest) >= HUB_SHARE * links.total() else ()

    def has_broadcasts(self) -> bool:
        """Return whether a large share of the messages belongs to broadcasts. Call `lanes` first."""
        sizes = [
            size
            for history in self._histories.values()
            for size in Counter(map(itemgetter(SOURCE, SENT), history.events)).values()
        ]
        return sum([size for size in sizes if size >= BROADCAST_SIZE]) > BROADCAST_SHARE * sum(sizes)

    def _events(self) -> Iterator[Event]:
        return chain.from_iterable(history.events for history in self._histories.values())

    def _read_new_events(self) -> None:
        sim, histories = self._sim, self._histories
        before_window = max(0, sim.trace.total - WINDOW_EVENTS)
        if sim.restores != self._restores or self._last_index < before_window:
            self._restores, self._last_index = sim.restores, before_window
            histories.clear()
        agents = len(sim.names)
        for index, event in enumerate(sim.trace.ring.after(self._last_index), self._last_index + 1):
            if ends_message(event, agents):
                kind = kind_of(event[MESSAGE])
                history = histories.get(kind) or histories.setdefault(kind, _KindHistory())
                history.events.append(event)
                history.indexes.append(index)
        self._last_index = sim.trace.total
        for kind, history in list(histories.items()):
            history.forget_up_to(before_window)
            if not history.events:
                del histories[kind]

    def _window_start(self) -> int:
        """Return the time (µs) of the last event before the window."""
        index = self._sim.trace.total - WINDOW_EVENTS
        event = self._sim.trace.ring.at(index) if index > 0 else None
        return 0 if event is None else event[TIME]

    def _protocol_order(self, kind: str) -> tuple[int, str, str]:
        """Sort the known kinds in their declared order, then the others by name. A reply follows its request."""
        purpose, _, request = kind.partition(" ")
        if kind in self._ranks or purpose not in ("reply", "ack"):
            purpose, request = "", kind
        return self._ranks.get(request, len(self._ranks)), request, purpose


def _automatic_style(kind: str) -> MessageKind:
    return MessageKind(kind, tone=_AUTOMATIC_TONES[crc32(kind.encode(errors="replace")) % len(_AUTOMATIC_TONES)])


def role_nouns(sim: Simulation) -> tuple[str, ...]:
    """Return the last word of each agent's class name, such as `miner` for a `SelfishMiner`."""
    classes = list(map(type, sim.agents))
    nouns = {one: kind_of_type(one).rpartition("-")[2] for one in set(classes)}
    return tuple([nouns[one] for one in classes])


def typical_flight_time_s(sim: Simulation) -> float:
    """Return the median flight time of the latest messages, or the configured latency if none took any time."""
    messages = [*latest_messages(sim, HOP_SAMPLE), *in_flight(sim, HOP_SAMPLE)]
    times = [message.due - message.sent for message in messages if message.due > message.sent]
    return statistics.median(times) / SECOND if times else float(sim.params.latency)
