"""The summary of the auction in Metrics."""

from __future__ import annotations

from engine.base.viewdata.formatting import format_percent
from engine.declarations.scoreboard import PresentCount, ScoreboardSpec
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun


def _lowest_trust(sim: AuctionRun) -> str:
    trusts = [cluster.next_trust(manager, one) for manager in cluster.acting_managers(sim) for one in manager.trust]
    return format_percent(min(trusts, default=1.0))


SCOREBOARD = ScoreboardSpec(
    work=("tasks completed", "tasks done", "done"),
    latency=("wait to start", "wait"),
    gauges=(PresentCount(("lowest trust", "trust"), _lowest_trust),),
    metrics=("tasks_reawarded", "revenue_mean", "utilisation"),
)
