"""The first rows of the summary in Metrics. A metric joins them with the `summary_place` of its row."""

from __future__ import annotations

from engine.base.viewdata.formatting import format_percent
from engine.declarations.scoreboard import PresentCount, ScoreboardSpec
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun


def _lowest_trust(sim: AuctionRun) -> str:
    trusts = [
        cluster.next_trust(manager, one) for manager in cluster.acting_managers(sim) for one in manager.reputation.trust
    ]
    return format_percent(min(trusts, default=1.0))


SCOREBOARD = ScoreboardSpec(
    work=("tasks completed", "tasks done", "done"),
    latency=("wait to start", "wait"),
    gauges=(PresentCount(("lowest trust", "trust"), _lowest_trust),),
    omitted=("tasks_open",),
)
