"""The summary of proof of work in Metrics."""

from __future__ import annotations

from typing import cast

from engine.declarations.scoreboard import AgentMargin, PresentCount, ScoreboardSpec
from engine.simulation import Simulation
from scenarios.pow import cluster
from scenarios.pow.metrics import PowMetrics


def _margin(sim: Simulation) -> AgentMargin:
    """Count the running miners whose tip is on the canonical chain. They may lack its newest blocks."""
    chain = cluster.canonical_chain(sim)
    count = sum([chain.holds(node.tree.tip.id, node.tree.tip.height) for node in cluster.running_miners(sim)])
    labels = ("miners now on the best chain", "miners on best chain", "on best chain")
    return AgentMargin(labels, count, len(cluster.miners(sim)))


def _count_unconfirmed(sim: Simulation) -> int:
    count: int = cast("PowMetrics", sim.scenario).tx_unconfirmed(sim)
    return count


SCOREBOARD = ScoreboardSpec(
    work=("blocks added to the chain", "blocks added", "blocks"),
    latency=("mean propagation time", "mean propagation", "mean delay", "delay"),
    margin=_margin,
    gauges=(PresentCount(("unconfirmed tx now", "unconfirmed tx", "unconfirmed"), _count_unconfirmed),),
    metrics=("tx_confirmed", "stale_rate", "reorgs"),
)
