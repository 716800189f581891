"""Says on which branch each miner mines and how far it lags, for the Agents pane.

Every new block leaves most miners behind for a moment, so a row mentions a lag only once the block is late.
"""

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.base.viewdata.panes import Concern
from engine.views.memoize import memoize
from scenarios.common.silence import outnumbered_agents, unreached_agents
from scenarios.common.wordings import BEHIND, Activity, cut_off, differs, ordinary
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import fork_height_of, found_at
from scenarios.pow.queries.propagation import LATE_AFTER_DELAYS, MAX_USUAL_LAG
from scenarios.pow.queries.run import PowRun

ON_A_FORK = "on a fork"


@memoize()
def activities(sim: PowRun) -> dict[int, Activity]:
    """Return the activity of each miner by id. A stopped miner has one only if it lags."""
    best = cluster.canonical_chain(sim)
    holders = {node.id for node in cluster.running_miners(sim) if node.tree.tip.id == best.tip.id}
    smaller, unreached = outnumbered_agents(sim), unreached_agents(sim, holders)
    others = [cluster.miner(sim, agent).tree.tip for agent in unreached - smaller if sim.is_up(agent)]
    rival = max([tip.height for tip in others if not best.holds(tip.id, tip.height)], default=None)
    found = {}
    for node in cluster.miners(sim):
        if sim.is_up(node.id):
            is_apart = node.id in unreached
            activity = _miner(sim, node, best, None if node.id in smaller else rival, is_apart=is_apart)
            if node.id in smaller:  # its side shows the partition, so a narrow row keeps the lag
                activity = cut_off(activity, *(activity.texts if activity.concern else ()))
            elif is_apart:  # it lacks the best tip, but its side is not the smaller one
                activity = activity._replace(concern=Concern.WAITS)
            found[node.id] = activity
        elif lag := cluster.blocks_behind(sim, node):
            found[node.id] = ordinary(BEHIND, *_lag_texts(lag))
    return found


def _lag_texts(lag: int) -> tuple[str, ...]:
    return f"{plural(lag, 'block')} behind", f"{lag:,} behind"


def _miner(sim: PowRun, node: Miner, best: cluster.CanonicalChain, rival: int | None, *, is_apart: bool) -> Activity:
    """Return the activity of `node`. It `is_apart` if a partition keeps the best tip from it.

    `rival` is the height of another branch on a side that is as large as its own.
    """
    tip, lag = node.tree.tip, cluster.blocks_behind(sim, node)
    if node.eclipsed_by:
        return differs("eclipsed", *[f"eclipsed, {text}" for text in _lag_texts(lag) if lag])
    if node.public_tip is not None:
        hidden = [f"hides {plural(len(node.hidden), 'block')}"] if node.hidden else []
        return ordinary("private", *hidden, "mines in private")
    if rival is not None and not is_apart and best.holds(tip.id, tip.height):
        return _on_fork(max(0, best.tip.height - rival), "ahead")._replace(concern=Concern.NONE)
    if tip.id == best.tip.id or not (is_apart or lag > MAX_USUAL_LAG or _is_late(sim, node, best)):
        verb, category = ("mines on", "mining") if node.power else ("follows", "following")
        if not best.holds(tip.id, tip.height):
            return ordinary(category, f"{verb} a fork", "on a fork")
        name = cluster.name_block(sim, tip)
        return ordinary(category, f"{verb} {name}", f"on {name}", f"{verb} {block_name(tip.height)}")
    if not best.holds(tip.id, tip.height):
        return _on_fork(lag if lag > 1 or is_apart else 0, "behind")  # the block that decides a tie is in flight
    if node.downloader.pending_headers:
        return differs("syncing", *[f"syncing, {text}" for text in _lag_texts(lag)], *_lag_texts(lag))
    return differs(BEHIND, *_lag_texts(lag))


def _on_fork(gap: int, direction: str) -> Activity:
    if not gap:
        return differs(ON_A_FORK, "mines on a fork")
    blocks = f"{plural(gap, 'block')} {direction}"
    return differs(ON_A_FORK, f"on a fork, {blocks}", f"fork, {blocks}")


def _is_late(sim: PowRun, node: Miner, best: cluster.CanonicalChain) -> bool:
    """Return whether the first canonical block that `node` does not follow is overdue, and has met a fault.

    Without a fault, forks are brief and normal, so their rows do not stand out.
    """
    tree = best.miner.tree
    height = min(fork_height_of([node.tree, tree]) + 1, best.tip.height)
    if height <= tree.root.height:  # the block is so old that it has been pruned
        return True
    found = found_at(sim, tree.block_at(height))
    is_old = sim.now - found > LATE_AFTER_DELAYS * sim.params.latency * SECOND
    return bool(is_old and sim.fault_log.spans.between(found, sim.now))
