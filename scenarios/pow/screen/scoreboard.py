"""The summary of proof of work in Metrics."""

from __future__ import annotations

from engine.base.duration import SECOND
from engine.declarations.scoreboard import AgentMargin, PresentCount, ScoreboardSpec
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import public_chain
from scenarios.pow.queries.propagation import missing_since
from scenarios.pow.queries.run import PowRun
from scenarios.pow.screen.activities import LATE_AFTER_DELAYS, MAX_USUAL_LAG


def _margin(sim: PowRun) -> AgentMargin:
    count = sum([_follows_best_chain(sim, node) for node in cluster.running_miners(sim)])
    return AgentMargin(("miners up to date", "up to date"), count, len(cluster.miners(sim)))


def _follows_best_chain(sim: PowRun, node: Miner) -> bool:
    """Return whether the tip of `node` is on the canonical chain. As in Agents, it may lack blocks in flight."""
    missing = missing_since(sim, node)
    oldest = min(missing, default=sim.now)
    is_old = sim.now - oldest > LATE_AFTER_DELAYS * sim.params.latency * SECOND
    is_late = len(missing) > MAX_USUAL_LAG or (is_old and sim.fault_log.spans.between(oldest, sim.now))
    return not is_late and public_chain(sim).holds(node.tree.tip.id, node.tree.tip.height)


SCOREBOARD = ScoreboardSpec(
    work=("blocks added to the chain", "blocks added", "blocks"),
    latency=("propagation time", "propagation", "delay"),
    margin=_margin,
    gauges=(PresentCount(("stale blocks", "stale"), lambda sim: cluster.block_counts(sim).stale, is_total=True),),
)
