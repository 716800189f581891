"""The status line of a proof-of-work run: whether the chain has forked, and how attacks stand."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.viewdata.panes import Headline
from engine.simulation import Simulation
from engine.views.memoize import memoize
from scenarios.pow.attack_headlines import attack_headlines
from scenarios.pow.cluster import miners
from scenarios.pow.tree import BlockTree

FORK_RANK = 45


def headlines(sim: Simulation) -> Iterator[Headline]:
    """Yield the headlines of attacks and of a fork."""
    yield from attack_headlines(sim)
    yield from _fork_headlines(sim)


def _fork_headlines(sim: Simulation) -> Iterator[Headline]:
    """Yield a headline with the fork height and branch lengths if nodes follow competing branches."""
    trees = _competing_trees(sim)
    if len(trees) < 2:
        return
    fork_height = _fork_height(trees)
    heights = sorted([tree.tip.height for tree in trees], reverse=True)
    *longer, shortest = [f"{height - fork_height:,}" for height in heights[:4]]
    since = " since" if len(trees) == 2 else ", the first split after"
    brief = f"Fork: {len(trees)} branches{since} height {fork_height:,}"
    full = f"{brief} ({', '.join(longer)} and {shortest} blocks); the most work wins"
    yield Headline((full, brief, "Fork"), "warn", FORK_RANK, "heal" if sim.network.cuts else "")


@memoize()
def _competing_trees(sim: Simulation) -> list[BlockTree]:
    """Return one tree for each public tip of a running node, omitting tips that another one extends."""
    tips = {
        node.tree.tip.id: node.tree for node in miners(sim) if sim.lifecycle.is_up(node.id) and node.public_tip is None
    }
    trees = list(tips.values())
    return [tree for tree in trees if not any(other.is_active(tree.tip) for other in trees if other is not tree)]


def _fork_height(trees: list[BlockTree]) -> int:
    """Return the last height at which all active chains agree."""
    height = min([tree.tip.height for tree in trees])
    while height and len({tree.id_at(height) for tree in trees}) > 1:
        height -= 1
    return height
