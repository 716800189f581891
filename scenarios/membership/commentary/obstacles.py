"""The obstacle of the membership scenario: members that have lost their majority."""

from collections.abc import Iterator

from engine.base.plural import abbreviate_list, plural
from engine.declarations.obstacles import Obstacle, Reach
from engine.views.stopped import running
from scenarios.common.coordinator import suggested_repair
from scenarios.membership.protocol.member import Member
from scenarios.membership.queries.run import MembershipRun


def obstacles(sim: MembershipRun) -> Iterator[Obstacle]:
    """Yield an obstacle if any running member has stopped serving, because its view has no majority."""
    stopped = [member for member in running(sim, Member) if member.is_in_minority]

    def texts() -> tuple[str, ...]:
        names, count = abbreviate_list([member.name for member in stopped]), plural(len(stopped), "member")
        return f"No majority: {names} stopped serving", f"No majority: {count} stopped serving", f"{count} not serving"

    if stopped:
        yield Obstacle(Reach.SOME, texts, None, tuple([member.id for member in stopped]), suggested_repair(sim))
