"""The summary of gossip in Metrics."""

from __future__ import annotations

from engine.base.duration import format_moment
from engine.declarations.scoreboard import AgentMargin, ScoreboardSpec
from engine.simulation import Simulation
from scenarios.gossip import cluster, propagation
from scenarios.gossip.tally import tally_of


def _margin(sim: Simulation) -> AgentMargin:
    """Count the agents that have the update. The label dates it, because few agents can have a new one."""
    tracked = propagation.followed(sim)
    receipts = propagation.latest_receipts(sim) if tracked and tracked.is_superseded else propagation.receipts(sim)
    moment = format_moment(propagation.publication_time(receipts))
    dated = (f"have the update from {moment}", f"have update of {moment}") if receipts else ()
    labels = (*dated, "have newest")
    return AgentMargin(labels, propagation.count_current(sim), cluster.live_count(sim))


def _longest_wait(sim: Simulation) -> int:
    """Return the age (µs) of the latest update, unless it has reached all agents."""
    spreading = [update for update in tally_of(sim).tracked[-1:] if update.receipts and not update.has_reached_all]
    return sim.now - propagation.publication_time(spreading[0].receipts) if spreading else 0


SCOREBOARD = ScoreboardSpec(
    latency=("mean time to spread", "mean spread time", "mean delay", "delay"),
    longest_wait=_longest_wait,
    level="agents out of date",
    margin=_margin,
    metrics=("redundant_share", "messages_per_agent"),
)
