"""The totals of the updates that the agents have received."""

from typing import NamedTuple, cast

from engine.views.memoize import memoize
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.queries.run import GossipRun


class Traffic(NamedTuple):
    """Of all `received` updates, the `redundant` ones are those that the receiver already had."""

    redundant: int
    received: int


@memoize()
def traffic_of(sim: GossipRun) -> Traffic:
    """Return the totals over all agents, including those that have crashed or left."""
    agents = cast("list[Gossiper]", sim.agents)
    return Traffic(sum([agent.redundant for agent in agents]), sum([agent.received for agent in agents]))
