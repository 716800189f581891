"""A member's view of the group, stored as its differences from the initial member list."""

from bisect import bisect_left, insort
from collections.abc import Iterator
from itertools import islice

from msgspec import Struct

from engine.base.streams import Stream
from scenarios.membership.protocol.messages import PRECEDENCE, Update
from scenarios.membership.protocol.params import SERVICES

TIE_BREAKER = 0  # of two equal halves of the group, the one with this member is the majority

_MERSENNE_PRIME = (1 << 61) - 1
_MULTIPLIER = 0x9E3779B97F4A7C15


def initial_service(agent: int, services: int) -> str:
    """Return the service of the `agent`-th member or client, if there are `services` services."""
    return SERVICES[agent % services]


class View(Struct):
    """The latest update about each known member.

    The members with the ids below `initial` are known from the start. They take no memory until something changes.
    A member's *position* is its index among all known members, dead ones included, in the order of their ids.
    """

    initial: int
    services: int
    changes: dict[int, Update] = {}
    joined: list[int] = []  # known members that are not in the initial list, ascending
    dead: list[int] = []  # ascending
    checksum: int = 0  # equal views have equal checksums

    @property
    def size(self) -> int:
        """The number of known members, dead ones included."""
        return self.initial + len(self.joined)

    def get(self, member: int) -> Update | None:
        """Return the record of `member`, or None if it is unknown."""
        return self[member] if member < self.initial or member in self.changes else None

    def __getitem__(self, member: int) -> Update:
        return self.changes.get(member) or Update(member, "alive", 0, (initial_service(member, self.services),))

    def put(self, update: Update) -> None:
        """Replace the record of `update.member`."""
        member = update.member
        old = self.changes.get(member)
        if old is not None:
            self.checksum ^= _fingerprint(old)
            if old.status == "dead":
                self.dead.remove(member)
        elif member >= self.initial:
            insort(self.joined, member)
        self.changes[member] = update
        self.checksum ^= _fingerprint(update)
        if update.status == "dead":
            insort(self.dead, member)

    def is_dead(self, member: int) -> bool:
        """Return whether `member` is recorded as dead."""
        return member in self.changes and self.changes[member].status == "dead"

    def count_live_initial(self) -> int:
        """Return the number of initial members that are not dead."""
        return self.initial - bisect_left(self.dead, self.initial)

    def has_majority(self) -> bool:
        """Return whether more than half of the initial members are not dead, or exactly half including TIE_BREAKER.

        Later members do not count, because joins during a partition could give each side a majority.
        """
        live = self.count_live_initial()
        return 2 * live > self.initial or (2 * live == self.initial and not self.is_dead(TIE_BREAKER))

    def member_at(self, position: int) -> int:
        """Return the id of the member at `position`."""
        return position if position < self.initial else self.joined[position - self.initial]

    def position_of(self, member: int) -> int:
        """Return the position of a known `member`."""
        return member if member < self.initial else self.initial + bisect_left(self.joined, member)

    def ring_from(self, member: int, step: int) -> Iterator[int]:
        """Yield all other members in ring order: the successors of `member` if `step` is 1, or for -1 its
        predecessors."""
        start, size = self.position_of(member), self.size
        return (self.member_at((start + step * distance) % size) for distance in range(1, size))

    def sample_live(self, rng: Stream, count: int, *excluded: int) -> list[int]:
        """Return `count` random members that are neither dead nor `excluded`, or all of them if there are fewer."""
        size = self.size
        if 2 * (len(self.dead) + len(excluded) + count) > size:  # too many random draws would miss
            members = map(self.member_at, range(size))
            live = [member for member in members if member not in excluded and not self.is_dead(member)]
            return rng.sample(live, min(count, len(live)))
        chosen: list[int] = []
        while len(chosen) < count:
            member = self.member_at(rng.below(size))
            if member not in excluded and member not in chosen and not self.is_dead(member):
                chosen.append(member)
        return chosen

    def is_healthy(self, member: int, service: str) -> bool:
        """Return whether a known `member` advertises `service`, and is alive and not draining."""
        record = self.changes.get(member)
        if record is None:
            return initial_service(member, self.services) == service
        return record.status == "alive" and not record.is_draining and service in record.services

    def instances(self, service: str, limit: int, start: int) -> tuple[int, ...]:
        """Return up to `limit` healthy instances of `service`, in ring order from the position `start`."""
        size = self.size
        members = (self.member_at((start + distance) % size) for distance in range(size))
        return tuple(islice((member for member in members if self.is_healthy(member, service)), limit))


def _fingerprint(update: Update) -> int:
    """Return a hash of an update's member and version. Unlike `hash`, it is the same in every Python version."""
    packed = update.member << 40 | update.incarnation << 2 | PRECEDENCE[update.status]
    return pow((packed + 1) * _MULTIPLIER, 3, _MERSENNE_PRIME)
