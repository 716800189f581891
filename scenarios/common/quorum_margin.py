"""Counts the members of a replicated group that can form a quorum now."""

from collections.abc import Sequence

from engine.declarations.work import AgentMargin
from engine.simulation import Simulation
from scenarios.common.silence import can_exchange, may_have_closed_links


def quorum_margin(
    sim: Simulation, nouns: str, members: Sequence[int], quorum: int, *, is_all_to_all: bool = False
) -> AgentMargin:
    """Return the most running, honest `members` that a leader can reach. The label says why others do not count.

    If the protocol `is_all_to_all`, each of those members must reach that many too.
    """
    running = [member for member in members if sim.is_up(member)]
    honest = [member for member in running if sim.agents[member].mode == "honest"]
    count = len(honest)
    if may_have_closed_links(sim):
        peers = {one: {other for other in honest if other == one or can_exchange(sim, one, other)} for one in honest}
        count = _mutual_reach(peers) if is_all_to_all else max(map(len, peers.values()), default=0)
    if count < len(honest):
        adjective = "connected" if len(honest) == len(running) else "usable"
    else:
        adjective = "up" if len(honest) == len(running) else "correct"
    return AgentMargin((f"{nouns} {adjective}", adjective, "usable"), count, len(members), quorum)


def _mutual_reach(peers: dict[int, set[int]]) -> int:
    """Return the highest number of `peers` that every member of some group has within that group."""
    group, best = set(peers), 0
    while len(group) > best:
        reach, weakest = min([(len(peers[one] & group), one) for one in group])
        best = max(best, reach)
        group.remove(weakest)
    return best
