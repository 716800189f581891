"""The metrics of a gossip run."""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar

from msgspec.structs import replace

from engine.base.duration import seconds
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import live_metric, metric
from engine.declarations.recent import Ratio
from engine.declarations.sampled_metrics import Unsampled
from engine.views.main_metrics import with_secondary
from scenarios.gossip.checks.observers import GossipObservers
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.traffic import traffic_of


def _recent_time_to_all(sim: GossipRun) -> float | None:
    """Return the time that the latest update took, if it reached all agents within the recent window."""
    gauges = sim.meters.gauges
    return gauges["time to all"] if gauges.get("reached all at", -1) >= sim.meters.window_start(sim.now) else None


class GossipMetrics(GossipObservers):
    """The metrics of `Gossip`."""

    def __init__(self, params: GossipParams | None = None) -> None:
        super().__init__(params)
        if self.is_endless:  # otherwise the time is a result of the run, which does not expire
            self.metrics = tuple(
                [replace(one, recent=_recent_time_to_all) if one.name == "time_to_all" else one for one in self.metrics]
            )
        else:  # the coverage is then a mean over all updates
            self.live_metrics = ()

    @metric(is_share=True)
    def coverage(self, sim: GossipRun) -> float:
        """share of live agents that have an update, averaged over updates; with update_interval, for the latest one"""
        if self.is_endless:
            return propagation.count_up_to_date(sim) / max(1, cluster.live_count(sim))
        updates = cluster.published_updates(sim).values()
        live = cluster.live_count(sim)
        return sum(update.holders for update in updates) / (len(updates) * live) if updates and live else 0.0

    @live_metric(replaces="coverage")
    def followed_coverage(self, sim: GossipRun) -> float:
        """share of live agents that have the update in the main view"""
        return propagation.count_informed(sim) / max(1, cluster.live_count(sim))

    @metric(unit="rounds", theory="about log₂ n + ln n for push among n agents on a mesh (Pittel 1987)")
    def rounds_to_all(self, sim: GossipRun) -> int | None:
        """rounds until the slowest update reached all live agents, in any version; timing=rounds only"""
        if self.params.timing != "rounds" or not cluster.all_informed(sim):
            return None
        keys = cluster.published_updates(sim)
        live = list(cluster.live_agents(sim))
        return max(
            [cluster.receipt_cycle(sim, agent.id, key, agent.learned[key]) for key in keys for agent in live],
            default=None,
        )

    @live_metric(unit="rounds", replaces="rounds_to_all")
    def latest_rounds_to_all(self, sim: GossipRun) -> float | None:
        """rounds that the latest update to reach all live agents took; timing=rounds only"""
        is_measured = self.params.timing == "rounds" and _recent_time_to_all(sim) is not None
        return sim.meters.gauges["rounds to all"] if is_measured else None

    @metric(
        unit="s",
        theory="2(n−1)/n·H(n−1) intervals for n agents (H: harmonic number) with push or pull, Poisson timing and no "
        "latency; half of that with push-pull; 2·H(n−1) with partner=any",
    )
    def time_to_all(self, sim: GossipRun) -> float | None:
        """time until the slowest update reached all live agents; with update_interval, the latest update that did"""
        if self.is_endless:
            return sim.meters.gauges.get("time to all")
        if not cluster.all_informed(sim):
            return None
        live = list(cluster.live_agents(sim))
        updates = cluster.published_updates(sim).items()
        times = [agent.learned[key] - update.published_at for key, update in updates for agent in live]
        return seconds(max(times)) if times else None

    @metric(theory="e^−m for push, where m is the number of updates sent per agent", is_share=True)
    def residue(self, sim: GossipRun) -> float:
        """share of live agents that have not received the update"""
        return 1.0 - self.coverage(sim)

    @metric(cumulative=True)
    def messages_per_agent(self, sim: GossipRun) -> float:
        """messages sent per agent, including requests and feedback"""
        return sim.network.sent / len(sim.agents)

    @metric(cumulative=True)
    def updates_per_agent(self, sim: GossipRun) -> float:
        """updates sent per agent, including redundant ones (the traffic of Demers et al.)"""
        return sim.meters.value("updates") / len(sim.agents)

    @metric(is_share=True, recent=Ratio(traffic_of))
    def redundant_share(self, sim: GossipRun) -> float | None:
        """share of received updates that the receiver already had"""
        redundant, received = traffic_of(sim)
        return redundant / received if received else None

    @metric(unit="cycles")
    def last_informed_cycle(self, sim: GossipRun) -> int | None:
        """cycles (intervals) from publication until the last agent so far got any version (t_last of Demers et al.)"""
        return max([update.last_cycle for update in cluster.published_updates(sim).values()], default=None)

    @live_metric(unit="cycles", replaces="last_informed_cycle")
    def followed_last_cycle(self, sim: GossipRun) -> int | None:
        """cycles (intervals) from the publication of the update in the main view until its last receipt so far"""
        receipts = propagation.receipts(sim)
        return cluster.last_receipt_cycle(sim, receipts) if receipts else None

    metric_labels: ClassVar[Mapping[str, str]] = {
        "coverage": "coverage",
        "residue": "residue",
        "time_to_all": Unsampled("time to all"),  # `sample` reads a gauge instead
        "rounds_to_all": Unsampled("rounds to all"),
        "redundant_share": "duplicates",
        "messages_per_agent": "messages/agent",
        "updates_per_agent": "updates/agent",
        "last_informed_cycle": Unsampled("last cycle"),
    }

    def metric_views(self, sim: GossipRun) -> tuple[MetricView, ...]:
        """Return the rows. Those of Demers et al. are secondary unless a rumour can die out.

        While the main view follows another update than the latest, the labels name the update that they measure.
        """
        rows = {row.name: row for row in super().metric_views(sim)}
        if not self.is_endless and len(cluster.published_updates(sim)) > 1:
            for name in ("coverage", "residue"):
                rows[name] = replace(rows[name], label=f"mean {rows[name].label}")
        elif (latest := propagation.latest_update(sim)) and latest != propagation.followed_update(sim):
            rows["residue"] = replace(rows["residue"], label=f"{latest.key} v{latest.version} residue")
        if (followed := propagation.followed(sim)) and followed.version != propagation.latest_update(sim):
            subject = f"v{followed.version.version}+" if followed.is_superseded else followed.version.key
            rows["coverage"] = replace(rows["coverage"], label=f"{subject} coverage")
        secondary = [] if self.params.timing == "rounds" else ["rounds_to_all"]
        if self.params.protocol == "rumour":
            secondary += ["time_to_all", "messages_per_agent"]
        else:
            secondary += ["residue", "updates_per_agent", "last_informed_cycle"]
        return with_secondary(rows.values(), secondary)

    def sample(self, sim: GossipRun) -> dict[str, float]:
        """Return the sampled metrics, and the coverage of each update."""
        count = len(sim.agents)
        live = max(1, cluster.live_count(sim))
        return {
            **{f"heard {key}": update.holders / live for key, update in cluster.published_updates(sim).items()},
            "redundant_share": 0.0,  # until it has a value
            **super().sample(sim),
            **({"time_to_all": sim.meters.gauges["time to all"]} if "time to all" in sim.meters.gauges else {}),
            "received_per_agent": traffic_of(sim).received / count,
        }
