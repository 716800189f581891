"""The server, which holds the latest known state of its streams, and the workers."""

from collections.abc import Iterator, Mapping
from typing import Any, ClassVar

from msgspec import Struct

from engine.base.bounded import Recent
from engine.base.duration import SECOND, brief_duration
from engine.declarations.decorators import one_of
from scenarios.real_programs.blind_spots import BlindSpot, Watcher
from scenarios.real_programs.observed import Participant
from scenarios.real_programs.redis_streams.notes import Stuck, WorkerStarts
from scenarios.real_programs.redis_streams.params import RedisParams
from scenarios.real_programs.redis_streams.run import RedisRun

SERVER = "redis"
PRODUCER = "producer"  # Redis does not say which client added an entry
MAX_KNOWN_ENTRIES = 2_000

PendingKey = tuple[str, str, str]
"""The stream, the group and the entry id."""


class GroupInfo(Struct, frozen=True):
    lag: int | None  # None if it is unknown
    pending: int
    consumers: dict[str, int]  # the number of pending entries of each


class StreamInfo(Struct, frozen=True):
    length: int
    groups: dict[str, GroupInfo]


class KnownEntry(Struct):
    fields: str
    event: int = 0  # the event at which it was added


class PendingEntry(Struct):
    """An entry that was delivered to `consumer` at the time `since` (µs), and has not been acknowledged.

    After XNACK, `consumer` is empty, `agent` is the server, and `since` is the time of the release.
    """

    consumer: str
    agent: int
    deliveries: int
    since: int
    fields: str
    events: tuple[int, ...]  # its addition and its latest deliveries, for causal traces
    is_stuck: bool = False
    released_by: str = ""  # its last owner before XNACK, if a poll has seen that


class Server(Watcher, Participant):
    snapshot_types: ClassVar[Mapping[str, Any]] = {
        "streams": dict[str, StreamInfo],
        "pending": dict[PendingKey, PendingEntry],
        "is_connected": bool,
        "blind_spots": list[BlindSpot],
        "_entries": dict[tuple[str, str], KnownEntry],
    }
    durable = tuple(snapshot_types)

    def __init__(self, params: RedisParams) -> None:
        super().__init__()
        self.streams: dict[str, StreamInfo] = {}
        self.pending: dict[PendingKey, PendingEntry] = {}
        self.is_connected = False
        self._entries: Recent[tuple[str, str], KnownEntry] = Recent(MAX_KNOWN_ENTRIES)
        self._stuck_after = round(params.stuck_after * SECOND)

    def forget_events(self) -> None:
        for entry in self._entries.values():
            entry.event = 0
        for pending in self.pending.values():
            pending.events = (0,)

    def add_entry(self, stream: str, entry: str, fields: str) -> None:
        self._entries.put((stream, entry), KnownEntry(fields))

    def find_entry(self, stream: str, entry: str) -> KnownEntry:
        """Return what is known about an entry; nothing if it is too old."""
        return self._entries.get((stream, entry)) or KnownEntry("")

    def add_pending(self, key: PendingKey, pending: PendingEntry) -> None:
        """Store a delivery, and restart the timer after which the entry is stuck."""
        self.pending[key] = pending
        self.ctx.set_timer(key, max(0, pending.since + self._stuck_after - self.ctx.now))

    def remove_pending(self, key: PendingKey) -> PendingEntry | None:
        self.ctx.cancel_timer(key)
        return self.pending.pop(key, None)

    def on_timer(self, name: Any) -> None:
        stream, _, entry = name
        pending = self.pending[name]
        pending.is_stuck = True
        self.ctx.note(Stuck(stream, entry, pending.consumer, brief_duration(self.ctx.now - pending.since)))

    def groups(self) -> Iterator[GroupInfo]:
        return (group for stream in self.streams.values() for group in stream.groups.values())

    def stuck(self) -> dict[PendingKey, PendingEntry]:
        return {key: pending for key, pending in self.pending.items() if pending.is_stuck}


class Worker(Participant):
    """Stands for a process that Swarmscope starts."""

    def on_start(self) -> None:
        self.ctx.note(WorkerStarts())


def server_of(sim: RedisRun) -> Server:
    return one_of(Server, sim, sim.ids[SERVER])
