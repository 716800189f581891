"""Leases: rights that expire unless they are renewed (Gray and Cheriton, Leases, SOSP 1989).

The granting agent keeps a `Leases` table and checks for expiry with its own timer. Times are microseconds on its clock.
"""

from collections.abc import Hashable

from msgspec import Struct


class Lease(Struct, frozen=True):
    """A lease that has been granted.

    Attributes:
        holder: The id of the agent that holds it.
        granted, expires: The times in µs on the granting agent's clock.
    """

    holder: int
    granted: int
    expires: int


class Leases[K: Hashable]:
    """The leases that one agent has granted, by key, oldest grant first.

    self.leases = Leases(10 * SECOND)

    if self.leases.holder("lock", self.ctx.steady) is None:
        self.leases.grant("lock", sender, self.ctx.steady)
    """

    def __init__(self, length: int) -> None:
        """Create an empty table. Each grant or renewal lasts `length` µs, at least 1."""
        if length < 1:
            raise ValueError(f"a lease must last at least 1us; {length} was given")
        self.length = length
        self.held: dict[K, Lease] = {}

    def grant(self, key: K, holder: int, now: int) -> Lease:
        """Grant `key` to `holder` at `now`, replacing any previous lease, and return the new lease."""
        self.held.pop(key, None)
        self.held[key] = lease = Lease(holder, now, now + self.length)
        return lease

    def renew(self, key: K, holder: int, now: int) -> bool:
        """Extend the lease on `key` from `now`. Return False if `holder` does not hold it or it has expired."""
        lease = self.held.get(key)
        if lease is None or lease.holder != holder or lease.expires <= now:
            return False
        self.held[key] = Lease(holder, lease.granted, now + self.length)
        return True

    def release(self, key: K, holder: int) -> bool:
        """End the lease on `key`. Return False if `holder` does not hold it."""
        lease = self.held.get(key)
        if lease is None or lease.holder != holder:
            return False
        del self.held[key]
        return True

    def holder(self, key: K, now: int) -> int | None:
        """Return the holder of `key` at `now`, or None."""
        lease = self.held.get(key)
        return None if lease is None or lease.expires <= now else lease.holder

    def end_expired(self, now: int) -> list[tuple[K, Lease]]:
        """Remove and return the leases that have expired by `now`, in order of expiry."""
        ended = [(key, lease) for key, lease in self.held.items() if lease.expires <= now]
        ended.sort(key=lambda entry: entry[1].expires)
        for key, _ in ended:
            del self.held[key]
        return ended

    def next_expiry(self) -> int | None:
        """Return the earliest expiry time, or None if there are no leases."""
        return min((lease.expires for lease in self.held.values()), default=None)

    def left(self, key: K, now: int) -> float:
        """Return the remaining fraction of the lease on `key`, from 0 to 1; 0 if there is none."""
        lease = self.held.get(key)
        return 0.0 if lease is None else max(0.0, min(1.0, (lease.expires - now) / self.length))
