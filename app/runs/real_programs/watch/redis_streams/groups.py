"""Works out what became of a group's entries between two polls: acknowledged, removed unread, or unknown."""

from bisect import bisect_right
from collections.abc import Sequence
from typing import NamedTuple

from app.runs.real_programs.watch.redis_streams.snapshots import (
    MAX_CONSUMERS,
    MAX_PENDING,
    EntryId,
    GroupSnapshot,
    LastDelivery,
    StreamSnapshot,
)


class Outcomes(NamedTuple):
    acknowledged: list[EntryId]
    released: list[EntryId]
    """Entries that left the pending list and the stream, or whose consumer has been deleted."""
    trimmed: int
    """The number of `released` entries that were seen pending, and that trimming has removed."""
    lost: int
    """The number of entries that were removed before the group read them."""
    unknown: int
    """The number of entries that may have been acknowledged or lost. It includes the `released` ones."""


class GroupTracker:
    """Follows one consumer group from its first snapshot, `group`. What it had finished by then does not count."""

    def __init__(self, stream: StreamSnapshot, group: GroupSnapshot) -> None:
        self.pending: dict[EntryId, LastDelivery] = {}
        """The deliveries that the run has been told about."""
        self._stream, self._group = stream, group  # at the previous poll
        self._removed_pending = set(filter(stream.may_lack, group.pending))
        # The first known `_count_finished`, plus the outcomes since then. The rest was never seen.
        self._explained = _count_finished(stream, group)

    def update(self, stream: StreamSnapshot, group: GroupSnapshot, known: Sequence[EntryId]) -> Outcomes:
        """Return the outcomes since the previous poll. `known` has the ids that were seen and not removed before it."""
        before, position = _position(self._stream, self._group), _position(stream, group)
        start, end = bisect_right(known, before), bisect_right(known, position)
        passed = [entry for entry in known[start:end] if entry not in group.pending and entry not in self.pending]
        # A group passes removed entries without reading them. Only the one at its position was certainly delivered.
        doubtful = {entry for entry in passed if stream.may_lack(entry) and entry != group.last_delivered}
        if self._was_moved(stream, group):
            doubtful = set(passed)

        gone = self._settled({*self.pending, *passed} - doubtful, group)
        released = [entry for entry in gone if self._was_removed(entry, stream) or self._lost_consumer(entry, group)]
        trimmed = sum(entry in self.pending and stream.was_trimmed(entry) for entry in released)
        for entry in gone:
            self.pending.pop(entry, None)

        lost = max(sum(map(stream.lacks, known[end:])), self._count_lost_while_idle(stream, group))
        if position < before:  # XGROUP SETID lets the group finish entries a second time
            self._explained = None
        unseen = self._count_unseen(stream, group, explained=len(gone) + len(doubtful) + lost)

        self._removed_pending = {one for one in group.pending if one in self._removed_pending or stream.may_lack(one)}
        self._stream, self._group = stream, group
        unknown = len(released) + len(doubtful) + unseen
        return Outcomes(sorted(set(gone) - set(released)), released, trimmed, lost, unknown)

    def final_outcomes(self, known: Sequence[EntryId]) -> Outcomes:
        """Return the outcomes of what the group had not finished at the previous poll. It has disappeared since."""
        unread = len(known) - bisect_right(known, _position(self._stream, self._group))
        lost = unread if self._group.lag is None else self._group.lag
        return Outcomes([], [], 0, lost, max(self._group.pending_count, len(self.pending)))

    def _was_removed(self, entry: EntryId, stream: StreamSnapshot) -> bool:
        """Return whether `entry` may have left the stream, so that XAUTOCLAIM could take it off the pending list."""
        return entry in self._removed_pending or stream.may_lack(entry) or entry < stream.later_first_id

    def _was_moved(self, stream: StreamSnapshot, group: GroupSnapshot) -> bool:
        """Return whether XGROUP SETID may have moved the group, which makes Redis forget how much it has read."""
        has_read_over_gap = stream.max_deleted is None or stream.max_deleted > self._group.last_delivered
        has_forgotten = self._group.entries_read is not None and group.entries_read is None
        return not group.consumers or (has_forgotten and not has_read_over_gap)

    def _count_lost_while_idle(self, stream: StreamSnapshot, group: GroupSnapshot) -> int:
        """Return how many entries stopped waiting although the group read nothing, including those never seen."""
        before, now = _count_passed(self._stream, self._group), _count_passed(stream, group)
        if before is None or now is None or group.last_delivered != self._group.last_delivered:
            return 0
        return now - before

    def _count_unseen(self, stream: StreamSnapshot, group: GroupSnapshot, explained: int) -> int:
        """Return how many entries the group has finished beyond the `explained` ones of this poll, and earlier ones."""
        finished = _count_finished(stream, group)
        if self._explained is None:
            self._explained = finished
            return 0
        self._explained += explained
        unseen = 0 if finished is None else max(0, finished - self._explained)
        self._explained += unseen
        return unseen

    def _lost_consumer(self, entry: EntryId, group: GroupSnapshot) -> bool:
        delivery = self.pending.get(entry)
        if delivery is None or not delivery.has_owner:
            return False
        return delivery.consumer not in group.consumers and len(group.consumers) < MAX_CONSUMERS

    @staticmethod
    def _settled(delivered: set[EntryId], group: GroupSnapshot) -> list[EntryId]:
        """Return those of the `delivered` entries that are not pending, in ascending order."""
        gone = sorted(delivered - group.pending.keys())
        if len(group.pending) < MAX_PENDING:
            return gone
        return gone[: bisect_right(gone, max(group.pending))]  # later entries may be pending too


def _position(stream: StreamSnapshot, group: GroupSnapshot) -> EntryId:
    return min(group.last_delivered, stream.last_id)


def _count_passed(stream: StreamSnapshot, group: GroupSnapshot) -> int | None:
    """Return how many of all entries ever added no longer wait for the group, if that is known."""
    return None if stream.entries_added is None or group.lag is None else stream.entries_added - group.lag


def _count_finished(stream: StreamSnapshot, group: GroupSnapshot) -> int | None:
    """Return how many of all entries ever added neither wait for the group nor are pending, if that is known."""
    passed = _count_passed(stream, group)
    return None if passed is None or group.last_delivered > stream.last_id else passed - group.pending_count
