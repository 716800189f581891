"""The metrics of a gossip run."""

from msgspec.structs import replace

from engine.base.duration import seconds
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, live_metric, metric
from engine.declarations.recent import Ratio
from engine.declarations.sampled_metrics import Unsampled
from engine.declarations.work import AgentMargin
from scenarios.gossip.checks.observers import GossipObservers
from scenarios.gossip.protocol.params import GossipParams
from scenarios.gossip.queries import cluster, counters, propagation
from scenarios.gossip.queries.run import GossipRun
from scenarios.gossip.queries.traffic import traffic_of


def _recent_time_to_all(sim: GossipRun) -> float | None:
    """Return the time that the latest update took, if it reached all agents within the recent window."""
    is_recent = counters.REACHED_ALL_AT.value(sim, -1) >= sim.meters.window_start(sim.now)
    return counters.TIME_TO_ALL.value(sim, None) if is_recent else None


def _is_rumour(params: GossipParams) -> bool:
    return params.protocol == "rumour"


def _is_anti_entropy(params: GossipParams) -> bool:
    """Return whether no update can die out, which makes the measures of Demers et al. secondary."""
    return params.protocol == "anti-entropy"


class GossipMetrics(GossipObservers):
    """The metrics of `Gossip`."""

    def __init__(self, params: GossipParams | None = None) -> None:
        super().__init__(params)
        if self.is_endless:  # otherwise the time is a result of the run, which does not expire
            self.metrics = tuple(
                [replace(one, recent=_recent_time_to_all) if one.name == "time_to_all" else one for one in self.metrics]
            )
        else:  # the coverage is then a mean over all updates
            self.live_metrics = tuple([one for one in self.live_metrics if not one.in_table])

    @metric(is_share=True, row=Row("coverage", place=1, in_summary=False))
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

    @metric(
        unit="rounds",
        theory="about log₂ n + ln n for push among n agents on a mesh (Pittel 1987)",
        row=Row(Unsampled("rounds to all"), place=4, secondary_if=lambda params: params.timing != "rounds"),
    )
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
        return counters.ROUNDS_TO_ALL.value(sim, None) if is_measured else None

    @metric(
        unit="s",
        theory="2(n−1)/n·H(n−1) intervals for n agents (H: harmonic number) with push or pull, Poisson timing and no "
        "latency; half of that with push-pull; 2·H(n−1) with partner=any",
        row=Row(Unsampled("time to all"), place=3, secondary_if=_is_rumour),
    )
    def time_to_all(self, sim: GossipRun) -> float | None:
        """time until the slowest update reached all live agents; with update_interval, the latest update that did"""
        if self.is_endless:
            return counters.TIME_TO_ALL.value(sim, None)
        if not cluster.all_informed(sim):
            return None
        live = list(cluster.live_agents(sim))
        updates = cluster.published_updates(sim).items()
        times = [agent.learned[key] - update.published_at for key, update in updates for agent in live]
        return seconds(max(times)) if times else None

    @metric(
        theory="e^−m for push, where m is the number of updates sent per agent",
        is_share=True,
        row=Row("residue", place=2, secondary_if=_is_anti_entropy),
    )
    def residue(self, sim: GossipRun) -> float:
        """share of live agents that have not received the update"""
        return 1.0 - self.coverage(sim)

    @metric(cumulative=True, row=Row("msgs/agent", secondary_if=_is_rumour))
    def messages_per_agent(self, sim: GossipRun) -> float:
        """messages sent per agent, including requests and feedback"""
        return sim.network.sent / len(sim.agents)

    @metric(cumulative=True, row=Row("updates/agent", secondary_if=_is_anti_entropy))
    def updates_per_agent(self, sim: GossipRun) -> float:
        """updates sent per agent, including redundant ones (the traffic of Demers et al.)"""
        return counters.UPDATES.value(sim) / len(sim.agents)

    @metric(is_share=True, recent=Ratio(traffic_of), row=Row("duplicates", place=5, summary_place=1))
    def redundant_share(self, sim: GossipRun) -> float | None:
        """share of received updates that the receiver already had"""
        redundant, received = traffic_of(sim)
        return redundant / received if received else None

    @metric(unit="cycles", row=Row(Unsampled("last cycle"), secondary_if=_is_anti_entropy))
    def last_informed_cycle(self, sim: GossipRun) -> int | None:
        """cycles (intervals) from publication until the last agent so far got any version (t_last of Demers et al.)"""
        return max([update.last_cycle for update in cluster.published_updates(sim).values()], default=None)

    @live_metric(unit="cycles", replaces="last_informed_cycle")
    def followed_last_cycle(self, sim: GossipRun) -> int | None:
        """cycles (intervals) from the publication of the update in the main view until its last receipt so far"""
        receipts = propagation.receipts(sim)
        return cluster.last_receipt_cycle(sim, receipts) if receipts else None

    @live_metric(in_table=False)
    def informed_agents(self, sim: GossipRun) -> AgentMargin:
        """live agents that have the newest version of the followed update"""
        tracked = propagation.followed(sim)
        is_superseded = tracked and tracked.is_superseded
        update = propagation.latest_update(sim) if is_superseded else propagation.followed_update(sim)
        name = "an update" if update is None else update.brief_name
        labels = f"agents with {name}", f"with {name}"
        count = propagation.count_up_to_date(sim) if is_superseded else propagation.count_informed(sim)
        return AgentMargin(labels, count, cluster.live_count(sim))

    def metric_views(self, sim: GossipRun) -> tuple[MetricView, ...]:
        """Return the rows. If the main view does not follow the latest update, labels name the one they measure."""
        rows = {row.name: row for row in super().metric_views(sim)}
        if not self.is_endless and len(cluster.published_updates(sim)) > 1:
            for name in ("coverage", "residue"):
                rows[name] = replace(rows[name], label=f"mean {rows[name].label}")
        elif (latest := propagation.latest_update(sim)) and latest != propagation.followed_update(sim):
            rows["residue"] = replace(rows["residue"], label=f"{latest.key} v{latest.version} residue")
        if (followed := propagation.followed(sim)) and followed.version != propagation.latest_update(sim):
            subject = f"v{followed.version.version}+" if followed.is_superseded else followed.version.key
            rows["coverage"] = replace(rows["coverage"], label=f"{subject} coverage")
        return tuple(rows.values())

    def sample(self, sim: GossipRun) -> dict[str, float]:
        """Return the sampled metrics, the coverage of each update, and the gauge that stands for `time_to_all`."""
        count, time_to_all = len(sim.agents), counters.TIME_TO_ALL.value(sim, None)
        live = max(1, cluster.live_count(sim))
        return {
            **{f"heard {key}": update.holders / live for key, update in cluster.published_updates(sim).items()},
            "redundant_share": 0.0,  # until it has a value
            **super().sample(sim),
            **({} if time_to_all is None else {"time_to_all": time_to_all}),
            "received_per_agent": traffic_of(sim).received / count,
        }
