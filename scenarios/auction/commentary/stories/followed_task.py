"""The task that a story follows. The sentences and the task timeline both read it."""

from __future__ import annotations

from copy import copy
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from engine.base.duration import NEVER
from engine.declarations.stories import NoteT, Story
from engine.runtime.events import MESSAGE, SENT, TIME
from engine.runtime.trace.trace import Noted
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun

_LEASE_ENDINGS = (notes.Awarded, notes.GivenBack, notes.Paid)
_KEPT_NOTES = (notes.Delivered, notes.LeaseLost, notes.TrustLowered, *_LEASE_ENDINGS)


class HeldLease(Struct):
    """The lease of one award, from `start` to `end` (µs). `renewals` has the times at which a report renewed it."""

    holder: int
    round: int
    start: int
    end: int = NEVER
    has_expired: bool = False
    renewals: tuple[int, ...] = ()


class FollowedTask:
    """The history of one task, from the award that it has when the story first looks at it."""

    def __init__(self, sim: AuctionRun, record: TaskRecord) -> None:
        self.name = record.task.id
        self.market = record.task.market
        awarded = sim.now - (self.manager(sim).ctx.steady - record.awarded)
        self.leases = [HeldLease(record.winner, record.round, awarded)]
        bid = record.bids.get(record.winner)
        self.promised = bid.lasts if bid else 0
        """The µs of work that the first holder promised; 0 if an earlier manager had its bid."""
        self._notes: list[Noted[Any]] = []
        self._serial = sim.trace.notes.total
        self._event = next((index for index, event in sim.trace.ring.newest() if event[TIME] < awarded), 0)
        self.update(sim)

    def manager(self, sim: AuctionRun) -> Manager:
        """Return the acting manager of the task's market."""
        return cluster.acting_manager(sim, self.market)

    def record(self, sim: AuctionRun) -> TaskRecord | None:
        """Return the manager's record of the task, or None if it has none, as for a task that ended long ago."""
        return self.manager(sim).tasks.get(self.name)

    def is_award_pending(self, sim: AuctionRun) -> bool:
        """Return whether the latest award is still in flight, so that the timeline has no bar for it yet."""
        lease = self.leases[-1]
        is_running = cluster.running_task(sim, lease.holder, self.name) is not None
        return lease.end == NEVER and not is_running and not lease.renewals

    def current_leases(self, sim: AuctionRun) -> list[HeldLease]:
        """Return the leases up to the present without changing the history, which a finished story does not update."""
        if self.first(notes.Paid):
            return self.leases
        present = copy(self)
        present.leases, present._notes = [replace(lease) for lease in self.leases], []
        present.update(sim)
        return present.leases

    def first(self, kind: type[NoteT]) -> Noted[NoteT] | None:
        """Return the first note of this class about the task, or None."""
        return next((note for note in self._notes if isinstance(note.data, kind)), None)

    def latest(self, kind: type[NoteT]) -> Noted[NoteT] | None:
        """Return the latest note of this class about the task, or None."""
        return next((note for note in reversed(self._notes) if isinstance(note.data, kind)), None)

    def update(self, sim: AuctionRun) -> None:
        """Read the notes and the renewals since the last call."""
        for note in sim.trace.notes.after_serial(self._serial, unless=lambda kind: kind not in _KEPT_NOTES):
            if note.data.task == self.name:
                self._add_note(note)
        for event in sim.trace.ring.after(self._event):
            if isinstance(renewal := event[MESSAGE], messages.Renewed) and renewal.task == self.name:
                for lease in self.leases:
                    if lease.round == renewal.round:
                        lease.renewals += (event[SENT],)
        self._serial, self._event = sim.trace.notes.total, sim.trace.ring.total

    def _add_note(self, note: Noted[Any]) -> None:
        self._notes.append(note)
        latest = self.leases[-1]
        has_result = isinstance(note.data, notes.Delivered) and note.agent == latest.holder
        if isinstance(note.data, notes.LeaseLost):  # also after a result that did not arrive
            latest.end, latest.has_expired = note.time, True
        elif has_result or isinstance(note.data, _LEASE_ENDINGS):
            latest.end = min(latest.end, note.time)
        if isinstance(note.data, notes.Awarded):
            self.leases.append(HeldLease(note.data.to, note.data.round, note.time))


class TaskStory(Story):
    """A story whose subject is a task."""

    def __init__(self, sim: AuctionRun, followed: FollowedTask | None = None) -> None:
        super().__init__(sim)
        self.followed: FollowedTask | None = None
        """None until the story has found its task."""
        self.task = ""
        self.other_round = ""
        """Another task, whose bids the present stop is about."""
        if followed is not None:
            self.adopt(followed)

    @property
    def subject(self) -> FollowedTask:
        """The task, for the stages that come after the story has found it."""
        assert self.followed is not None
        return self.followed

    def adopt(self, followed: FollowedTask) -> None:
        """Make `followed` the subject."""
        self.followed, self.task = followed, followed.name

    def follow(self, sim: AuctionRun) -> None:
        if self.followed is not None:
            self.followed.update(sim)


def unfinished_award(sim: AuctionRun, contractor: int) -> TaskRecord | None:
    """Return the record of a task on which `contractor` has a lease and no result yet, or None."""
    delivered = next(one.delivered for one in cluster.workers(sim) if one.id == contractor)
    for manager in cluster.acting_managers(sim):
        for name, lease in manager.contract_net.leases.held.items():
            if lease.holder == contractor and name not in delivered:
                return manager.tasks[name]
    return None
