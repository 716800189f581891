"""Facts about a whole run: conflicting checkpoints, slashable validators, and the time to finality."""

from collections.abc import Iterable
from itertools import combinations
from typing import Any, cast

from engine.declarations.counters import Count, SampleSet
from engine.simulation import Simulation
from engine.views.memoize import memoize
from scenarios.hybrid.protocol.casper import slashable_validators
from scenarios.hybrid.protocol.node import Node
from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import canonical_chain
from scenarios.pow.queries.forks import found_at

HIGHEST_FINALIZED = Count("highest finalized")  # the highest height that any node has finalized
TIME_TO_FINALITY = SampleSet("time to finality")  # in seconds
FINALITY_DELAY = SampleSet("finality delay")  # in blocks


def nodes(sim: Simulation) -> list[Node[Any]]:
    """Return all nodes, including those that have crashed or left."""
    return cast(list[Node[Any]], sim.agents)


def canonical_node(sim: Simulation) -> Node[Any]:
    """Return a node that has the canonical chain."""
    return nodes(sim)[canonical_chain(sim).miner.id]


def conflicting_checkpoints(sim: Simulation) -> list[tuple[Node[Any], Node[Any]]]:
    """Return a pair of nodes for each pair of conflicting finalized checkpoints, the lower checkpoint first."""
    holders = {node.final.id: node for node in nodes(sim) if node.final.height}
    pairs = combinations(sorted(holders.values(), key=lambda node: node.final.height), 2)
    return [
        (low, high)
        for low, high in pairs
        # Only a node that has left can be below the root, and it was not in conflict when the blocks were pruned.
        if low.final.height >= high.tree.root.height and not high.tree.descends_from(high.final, low.final)
    ]


@memoize(lambda sim: (sim.restores, [(len(node.offences), node.final.id) for node in nodes(sim)]))
def proven_offences(sim: Simulation) -> dict[int, str]:
    """Return each provable offence by agent id, from one node's evidence or the pooled votes of nodes in conflict."""
    pooled = [node for pair in conflicting_checkpoints(sim) for node in pair] if sim.params.mode == "gadget" else []
    offences = slashable_validators(
        [vote for node in pooled for vote in node.statements.from_epoch(0)], sim.params.checkpoint_every
    )
    return dict(sorted([*offences.items(), *[proof for node in nodes(sim) for proof in node.offences.items()]]))


def slashable_share(sim: Simulation) -> float:
    """Return the offenders' share of the stake or seats."""
    weights = canonical_node(sim).weights
    return sum(weights.get(offender, 0) for offender in proven_offences(sim)) / max(1, sum(weights.values()))


def unfinalized_blocks(sim: Simulation, node: Miner, last: BlockRecord) -> Iterable[BlockRecord]:
    """Return the blocks up to `last` that are above the highest checkpoint that any node has finalized."""
    return node.tree.ancestors(last, max(0, last.height - HIGHEST_FINALIZED.value(sim)))


def open_arrivals(sim: Simulation) -> list[int]:
    """Return when each canonical block that no node has finalized was mined (µs)."""
    node = canonical_node(sim)
    return [found_at(sim, record) for record in unfinalized_blocks(sim, node, node.tree.tip)]
