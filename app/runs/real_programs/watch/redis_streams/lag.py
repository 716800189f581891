"""Decides how many entries wait for a group.

XINFO GROUPS reports no lag before Redis 7, and none while XDEL has left a gap ahead of the group. Redis 7 also keeps
counting the entries that a group has missed, for as long as the group exists.
"""

from app.runs.real_programs.watch.redis_streams.snapshots import GroupSnapshot, Remaining, StreamSnapshot

FIRST_EXACT_VERSION = 8


def derive_lag(name: bytes, stream: StreamSnapshot, previous: StreamSnapshot | None, major_version: int) -> int | None:
    """Return the lag of the group `name` if it follows from this poll and the `previous` one, or else None."""
    group = stream.groups[name]
    if group.last_delivered >= stream.last_id:
        return 0
    if group.last_delivered < stream.first_id:
        return stream.length
    if previous is not None and (before := previous.groups.get(name)):
        if _state(stream, group) == _state(previous, before) and before.lag is not None:
            return before.lag
        has_missed_nothing = max(stream.first_id, stream.max_deleted or stream.last_id) <= before.last_delivered
        if has_missed_nothing and before.lag is not None and before.lag == before.reported_lag:
            return group.reported_lag
    is_exact = major_version >= FIRST_EXACT_VERSION or stream.entries_added == stream.length
    return group.reported_lag if is_exact else None


def count_lag(group: GroupSnapshot, newest: Remaining | None) -> int | None:
    """Return the lag of `group` if the `newest` entries of its stream reach back to its position, or else None."""
    if newest is None or group.last_delivered < newest.low:
        return None
    return sum([entry > group.last_delivered for entry in newest.ids])


def _state(stream: StreamSnapshot, group: GroupSnapshot) -> tuple[object, ...]:
    return stream.length, stream.last_id, group.last_delivered
