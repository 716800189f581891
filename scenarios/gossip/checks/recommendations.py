"""The parameter changes that the gossip scenario recommends."""

from collections.abc import Iterator

from engine.analysis.findings import Observations, Recommendation
from engine.declarations.scenario import LazyMetrics
from scenarios.gossip.protocol.stopping import stop_rule
from scenarios.gossip.queries import cluster
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.tally import tally_of

MAX_RESIDUE = 0.02
MAX_K = 10


def recommend(sim: GossipRun, observed: Observations) -> Iterator[Recommendation]:
    """Recommend more persistence if rumours die out before they reach all agents."""
    params = sim.params
    if params.protocol != "rumour" or params.k >= MAX_K or params.update_interval:
        return
    if not tally_of(sim).updates or cluster.is_spreading(sim):
        return
    residue = LazyMetrics(sim)["residue"]
    if residue > MAX_RESIDUE and sim.reachability().is_fully_connected:
        yield Recommendation(
            "k",
            params.k + 3,
            "residue",
            f"The rumour missed {residue:.0%} of agents, because each stops {stop_rule(params).describe_moment()}",
            {"residue": residue, "k": params.k},
        )
