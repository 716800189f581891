"""Summarizes the members of a run, for observers and views. Agents must not use these functions."""

from typing import NamedTuple

from engine.views.memoize import memoize
from scenarios.membership.protocol.member import Member
from scenarios.membership.protocol.view import View
from scenarios.membership.queries.run import MembershipRun

ALIVE, DRAINING, SUSPECT, DEAD, NO_RECORD = range(5)


class Census(NamedTuple):
    """The members of a run, and the distinct views of those that are running."""

    members: list[Member]
    running: list[Member]
    down: list[int]
    holders: list[list[Member]]  # the running members, grouped by equal views; the largest group is first

    @property
    def commonest_view(self) -> View | None:
        """The view that most running members have; None if none is running."""
        return self.holders[0][0].view if self.holders else None


@memoize()
def census(sim: MembershipRun) -> Census:
    """Return the current census. Most members have equal views, so callers need to read only a few."""
    members = [agent for agent in sim.agents if isinstance(agent, Member)]
    is_down = sim.lifecycle.is_down
    running: list[Member] = []
    down: list[int] = []
    by_checksum: dict[int, list[Member]] = {}
    for member in members:
        if is_down(member.id):
            down.append(member.id)
        else:
            running.append(member)
            by_checksum.setdefault(member.view.checksum, []).append(member)
    return Census(members, running, down, sorted(by_checksum.values(), key=len, reverse=True))


def census_without_frozen(sim: MembershipRun) -> Census:
    """Return the census for the screen, on which a frozen member does not count as running."""
    group, is_up = census(sim), sim.is_up
    if not sim.lifecycle.frozen_queues:
        return group
    running = [member for member in group.running if is_up(member.id)]
    holders = [[member for member in members if is_up(member.id)] for members in group.holders]
    return Census(group.members, running, group.down, sorted(filter(None, holders), key=len, reverse=True))


def opinion(view: View, member: int) -> int:
    """Return what `view` says about `member`: ALIVE, DRAINING, SUSPECT, DEAD or NO_RECORD."""
    record = view.changes.get(member)
    if record is None:
        return ALIVE if member < view.initial else NO_RECORD
    if record.status == "alive":
        return DRAINING if record.is_draining else ALIVE
    return SUSPECT if record.status == "suspect" else DEAD
