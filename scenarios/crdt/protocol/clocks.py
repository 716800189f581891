"""Comparisons of the vector clocks that count each replica's updates."""

Clock = dict[int, int]
"""A snapshot of a vector clock: the number of updates by replica id. It is never modified."""


def includes(clock: Clock, other: Clock) -> bool:
    """Return whether `clock` counts every update that `other` counts."""
    for replica, count in other.items():  # noqa: SIM110 (`all` takes twice as long, and every message needs this)
        if count > clock.get(replica, 0):
            return False
    return True


def ahead_of(clock: Clock, other: Clock) -> Clock:
    """Return the entries of `clock` that are greater than those of `other`."""
    return {replica: count for replica, count in clock.items() if count > other.get(replica, 0)}
