"""The phrases that the stories share."""

from collections.abc import Collection
from typing import NamedTuple

from engine.base.plural import plural
from engine.runtime.stories.change import FaultOrRepair
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.reach import helpers, running_ids
from scenarios.gossip.queries.run import GossipRun

MAX_REPAIR_CELLS = 33  # a longer one, with many names, leaves no room for the rule


class Reason(NamedTuple):
    """A clause that can follow `because`, for the text of a stop and for its brief."""

    text: str
    brief: str


def who(sim: GossipRun, agents: Collection[int]) -> str:
    """Return the name of a single agent, or else the number of `agents`."""
    return sim.names[next(iter(agents))] if len(agents) == 1 else plural(len(agents), "agent")


def everyone(sim: GossipRun) -> str:
    """Return `All 16 agents`, `All 15 live agents` while some are down, or `All 15 running agents`."""
    live, count = cluster.live_count(sim), len(running_ids(sim))
    return f"All {count} {'running ' if count < live else 'live ' if live < len(sim.present()) else ''}agents"


def describe_repair(change: FaultOrRepair) -> str:
    """Return a short sentence about a repair, without its full stop."""
    return change.cause if len(change.cause) <= MAX_REPAIR_CELLS else "A fault ended"


def exchange_rule(sim: GossipRun) -> str:
    """Return the sentence that says how often, and with whom, an agent gossips."""
    params = sim.params
    peer = "random peer" if params.topology == "mesh" else "random neighbour"
    peers = f"one {peer}" if params.fanout == 1 else plural(params.fanout, peer)
    return f"Each agent contacts {peers} {'about ' * (params.timing == 'poisson')}every {params.interval:g} s."


def describe_barrier(sim: GossipRun, holders: Collection[int], others: Collection[int]) -> Reason:
    """Return why none of the `holders` of an update can pass it to the `others`."""
    network = sim.network
    links = [(one, other) for one in helpers(sim, holders) for other in others if sim.topology.connected(one, other)]
    if not links:
        return Reason("each path led to a stopped or silent agent", "no path led further")
    if all(network.blocks(one, other) and network.blocks(other, one) for one, other in links):
        return Reason("no message can cross a partition", "the network was split")
    if not any(network.is_open(*link) for link in links):
        return Reason("no message got through to the others", "no message got through")
    return Reason("an exchange needs a request and a reply", "exchanges need both ways")
