"""The task that a story follows. The sentences and the task timeline both read it."""

from copy import copy
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from engine.base.duration import NEVER
from engine.declarations.decorators import one_of
from engine.declarations.notes import Note
from engine.declarations.stories import Story
from engine.runtime.events import KIND, MESSAGE, SENT, Kind
from engine.runtime.trace.trace import Noted
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun

_LEASE_ENDINGS = (notes.Awarded, notes.GivenBack, notes.Paid)
_KEPT_NOTES = (notes.Delivered, notes.GaveUp, notes.LeaseLost, notes.TrustLowered, *_LEASE_ENDINGS)
_LEASE_MESSAGES = (messages.Award, messages.Progress, messages.Renewed, messages.Result)


class HeldLease(Struct):
    """The lease of one award, from `start` to `end` (µs). `renewals` has the times at which a report renewed it."""

    holder: int
    round: int
    start: int
    end: int = NEVER
    has_expired: bool = False
    renewals: tuple[int, ...] = ()
    lost_messages: int = 0  # awards, reports, renewals and results


class FollowedTask:
    """The history of one task, from an `award` on."""

    def __init__(self, sim: AuctionRun, award: Noted[notes.Awarded]) -> None:
        self.name = award.data.task
        self.market = one_of(Manager, sim, award.agent).market
        self.leases = [HeldLease(award.data.to, award.data.round, award.time)]
        record = self.record(sim)
        bid = record.bids.get(award.data.to) if record and record.round == award.data.round else None
        self.promised = bid.lasts if bid else 0
        """The µs of work that the first holder promised; 0 if the manager no longer has its bid."""
        self._notes: list[Noted[Any]] = []
        self._serial, self._event = award.serial, award.index
        self.update(sim)

    @classmethod
    def from_award(cls, sim: AuctionRun, task: str, holder: int, before: int = NEVER) -> FollowedTask | None:
        """Return the history since `holder` last won `task`, up to the event `before`. None if the trace lacks that."""
        awards = (note for note in reversed(sim.trace.notes) if note.kind == "awarded" and note.index <= before)
        award = next((note for note in awards if (note.data.task, note.data.to) == (task, holder)), None)
        return cls(sim, award) if award else None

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

    def first[NoteT: Note](self, kind: type[NoteT]) -> Noted[NoteT] | None:
        """Return the first note of this class about the task, or None."""
        return next((note for note in self._notes if isinstance(note.data, kind)), None)

    def latest[NoteT: Note](self, kind: type[NoteT]) -> Noted[NoteT] | None:
        """Return the latest note of this class about the task, or None."""
        return next((note for note in reversed(self._notes) if isinstance(note.data, kind)), None)

    def update(self, sim: AuctionRun) -> None:
        """Read the notes and the messages since the last call."""
        for note in sim.trace.notes.after_serial(self._serial, unless=lambda kind: kind not in _KEPT_NOTES):
            if note.data.task == self.name:
                self._add_note(note)
        for event in sim.trace.ring.after(self._event):
            message = event[MESSAGE]
            if isinstance(message, _LEASE_MESSAGES) and message.task == self.name:
                for lease in [lease for lease in self.leases if lease.round == message.round]:
                    lease.renewals += (event[SENT],) if isinstance(message, messages.Renewed) else ()
                    lease.lost_messages += event[KIND] == Kind.LOST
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


def unfinished_award(sim: AuctionRun, contractor: int, manager: Manager) -> FollowedTask | None:
    """Return a task on which `contractor` has a lease from `manager` and no result yet, or None."""
    delivered = one_of(Contractor, sim, contractor).delivered
    for name, lease in manager.contract_net.leases.held.items():
        if lease.holder == contractor and name not in delivered:
            return FollowedTask.from_award(sim, name, contractor)
    return None
