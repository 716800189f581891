"""The state of a stream and its groups at one poll."""

from typing import NamedTuple

MAX_CONSUMERS = 100  # of one group; those with the most pending entries
MAX_PENDING = 1_000  # of one group; the oldest

EntryId = tuple[int, int]


class LastDelivery(NamedTuple):
    consumer: bytes
    deliveries: int
    idle_ms: int

    @property
    def has_owner(self) -> bool:
        """Whether a consumer owns the entry. After XNACK, Redis lists it with an empty name and the idle time -1."""
        return bool(self.consumer) or self.idle_ms >= 0


class GroupSnapshot(NamedTuple):
    last_delivered: EntryId
    lag: int | None  # the true number of entries after `last_delivered`; None if it is unknown
    pending_count: int  # at the same moment as `last_delivered`
    consumers: dict[bytes, int]
    pending: dict[EntryId, LastDelivery]  # in ascending order; read after `last_delivered`
    reported_lag: int | None = None  # by XINFO GROUPS, which can be wrong
    entries_read: int | None = None  # None before Redis 7, and if Redis does not know
    skipped_consumers: int = 0  # beyond the limit, and so missing from `consumers`


class Remaining(NamedTuple):
    """The `ids` of all entries from `low` to `high`."""

    low: EntryId
    high: EntryId
    ids: frozenset[EntryId]


class StreamSnapshot(NamedTuple):
    length: int
    last_id: EntryId
    groups: dict[bytes, GroupSnapshot]
    new_entries: dict[EntryId, dict[bytes, bytes]]  # in ascending order
    first_id: EntryId = (0, 0)  # above `last_id` if the stream is empty
    entries_added: int | None = None  # ever; None before Redis 7, like `max_deleted`
    max_deleted: EntryId | None = None  # by XDEL
    remaining: Remaining | None = None  # only after XDEL has left a new gap
    skipped_groups: int = 0  # beyond the limit, and so missing from `groups`
    later_first_id: EntryId = (0, 0)  # `first_id` after the pending lists were read
    later_max_deleted: EntryId = (0, 0)  # `max_deleted` at that moment

    def lacks(self, entry: EntryId) -> bool:
        """Return whether `entry` is known to have been removed before the groups were read."""
        if entry < self.first_id:
            return True
        remaining = self.remaining
        return remaining is not None and remaining.low <= entry <= remaining.high and entry not in remaining.ids

    def may_lack(self, entry: EntryId) -> bool:
        """Return whether `entry` was removed, or is in a part of the stream that was not checked for a new gap."""
        remaining = self.remaining
        if remaining is None or remaining.low <= entry <= remaining.high:
            return self.lacks(entry)
        return entry < self.first_id or entry <= (self.max_deleted or self.last_id)

    def was_trimmed(self, entry: EntryId) -> bool:
        """Return whether trimming, and not XDEL, removed `entry` before the pending lists were read."""
        if self.max_deleted is None:
            return False
        return self.max_deleted < entry < self.first_id or (
            max(self.max_deleted, self.later_max_deleted) < entry < self.later_first_id
        )


def parse_id(text: bytes) -> EntryId:
    milliseconds, _, sequence = text.partition(b"-")
    return int(milliseconds), int(sequence)


def format_id(entry: EntryId) -> str:
    return f"{entry[0]}-{entry[1]}"
