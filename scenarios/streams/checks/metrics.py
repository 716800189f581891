"""The metrics of the streams scenario, and the observers that feed them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar, NamedTuple

from engine.base.duration import SECOND
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import counter, hears, live_metric, metric, percentile
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.streams.checks import theory
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.config import Config
from scenarios.streams.queries import accounting, cluster
from scenarios.streams.queries.run import StreamsRun


class OwnerChange(NamedTuple):
    """The latest change of a partition's owner. At the first assignment, the owner is also the previous owner."""

    owner: int
    previous_owner: int
    time: int  # µs


def latest_owner_change(sim: StreamsRun, partition: str) -> OwnerChange | None:
    """Return the latest change of the owner of `partition`, or None if it has never been assigned."""
    row = _owner_changes(sim).get(cluster.config_of(sim).partition_index[partition])
    return None if row is None else OwnerChange(*row)


def _owner_changes(sim: StreamsRun) -> dict[int, tuple[int, ...]]:
    """Return the table with the fields of each `OwnerChange`, by the index of its partition."""
    return sim.meters.tables.setdefault("ownership", {})


class StreamsMetrics(Scenario):
    """The measurements of a run. Unless they mention results, they count the commands in the input topics."""

    config: Config
    rate_window = 5.0
    metric_labels: ClassVar[Mapping[str, str]] = {
        "lag": "lag",
        "throughput": "throughput",
        "partitions_moved": "partitions moved",
        "lost": "records lost",
        "duplicates": "duplicates",
        "rebalances": "rebalances",
        "latency_p95": "latency p95",
        "produced": "produced",
        "consumed": "consumed",
        "partitions_revoked": "revoked",
        "evictions": "evictions",
        "dead_letters": "dead letters",
        "expired": "expired",
        "results": "results",
        "lost_results": "lost results",
        "under_replicated": "ISR too small",
        "schema_version": "schema",
        "schemas_rejected": "rejected",
    }

    # Observers

    @hears(notes.Acknowledged)
    def track_acknowledgement(self, sim: StreamsRun, noted: Noted[notes.Acknowledged]) -> None:
        accounting.record_acknowledgement(sim, noted.agent, noted.data.request, noted.data.end)

    @hears(notes.SentWithoutAck)
    def track_send(self, sim: StreamsRun, noted: Noted[notes.SentWithoutAck]) -> None:
        accounting.record_unacknowledged_send(sim, noted.agent, noted.data.request)

    @hears(notes.Acknowledged, notes.SentWithoutAck)
    def track_answers(self, sim: StreamsRun, noted: Noted[notes.Acknowledged | notes.SentWithoutAck]) -> None:
        if not self.config.is_input(noted.data.request.partition):
            for record in noted.data.request.records:
                accounting.mark_reached(sim, record.id, "answered")

    @hears(notes.AppendedWithoutAck)
    def track_append(self, sim: StreamsRun, noted: Noted[notes.AppendedWithoutAck]) -> None:
        accounting.record_unacknowledged_append(sim, noted.agent, noted.data.producer, noted.data.request)

    @hears(notes.BecameLeader)
    def track_leader(self, sim: StreamsRun, noted: Noted[notes.BecameLeader]) -> None:
        accounting.record_leader(sim, noted.agent, noted.data.partition, noted.data.leader_epoch)

    @hears("leave")
    def track_departure(self, sim: StreamsRun, noted: Noted) -> None:
        if noted.agent in self.config.brokers:
            accounting.record_departure(sim)

    @hears(notes.WentOffline)
    def track_offline(self, sim: StreamsRun, noted: Noted[notes.WentOffline]) -> None:
        accounting.record_offline(sim, noted.data.partitions)

    @hears(notes.Consumed)
    def count_consumed(self, sim: StreamsRun, noted: Noted[notes.Consumed]) -> None:
        meters = sim.meters
        if not accounting.mark_reached(sim, noted.data.record, "consumed"):
            meters.count("duplicates")
            return
        meters.count("consumed")
        meters.tick("consumed", noted.time)
        meters.observe("latency", (noted.time - noted.data.created) / SECOND)

    @hears(notes.ResultsRead)
    def count_results(self, sim: StreamsRun, noted: Noted[notes.ResultsRead]) -> None:
        sim.meters.count("results", noted.data.count)

    @hears(notes.Skipped, notes.OffsetReset)
    def count_expired(self, sim: StreamsRun, noted: Noted[notes.Skipped | notes.OffsetReset]) -> None:
        """Count each skipped offset once, and not at all if the group had passed it before a seek."""
        note = noted.data
        gauge = f"furthest offset in {note.partition}"
        furthest = max(note.old, int(sim.meters.gauges.get(gauge, 0)))
        if isinstance(note, notes.Skipped):
            sim.meters.count("expired", max(0, note.new - furthest))
        sim.meters.gauge(gauge, max(furthest, note.new))

    @hears(notes.Revoked)
    def count_revoked(self, sim: StreamsRun, noted: Noted[notes.Revoked]) -> None:
        sim.meters.count("revoked", len(noted.data.partitions))

    @hears(notes.Rebalanced)
    def count_moves(self, sim: StreamsRun, noted: Noted[notes.Rebalanced]) -> None:
        for consumer, member in cluster.coordinator(sim).group.members.items():
            for partition in member.assigned:
                latest = latest_owner_change(sim, partition)
                if latest is not None and latest.owner == consumer:
                    continue
                previous_owner = consumer if latest is None else latest.owner
                change = OwnerChange(owner=consumer, previous_owner=previous_owner, time=noted.time)
                _owner_changes(sim)[self.config.partition_index[partition]] = tuple(change)
                if latest is not None:
                    sim.meters.count("moved")
        theory.record_group_size(sim, noted.data.members)

    # Metrics

    @metric(cumulative=True)
    def produced(self, sim: StreamsRun) -> int:
        """commands that the orchestrator has created"""
        return cluster.orchestrator(sim).produced

    consumed = counter("consumed", "distinct commands that were processed or dead-lettered", counts_operations=True)
    duplicates = counter("duplicates", "times that a command was consumed again, after a retry, a failure or a seek")

    @metric(theory="0 with acks=all and clean elections", cumulative=True)
    def lost(self, sim: StreamsRun) -> int:
        """commands, results and dead letters that were acknowledged, or sent with acks=0, and are not stored"""
        return accounting.lost_records(sim)

    @metric(unit="records")
    def lag(self, sim: StreamsRun) -> int:
        """records in the input topics after the group's committed offsets"""
        return sum([cluster.lag_of(sim, partition) for partition in self.config.input_partitions])

    rebalances = counter(notes.Rebalanced, "completed rebalances, including the first assignment")
    partitions_moved = counter("moved", "changes of a partition's owner after the first full assignment")

    @metric(unit="/s", cumulative=True)
    def throughput(self, sim: StreamsRun) -> float:
        """distinct commands consumed per second, over the whole run"""
        return sim.meters.value("consumed") / sim.seconds if sim.now else 0.0

    @live_metric(unit="/s", replaces="throughput")
    def current_throughput(self, sim: StreamsRun) -> float:
        """distinct commands consumed per second"""
        return sim.meters.rate("consumed", sim.now)

    latency_p95 = percentile(
        "latency",
        0.95,
        "95th percentile of the time from creating a command to consuming it",
        open_arrivals=accounting.open_arrivals,
    )
    partitions_revoked = counter("revoked", "partitions that consumers gave up in rebalances")
    evictions = counter(notes.Evicted, "consumers removed from the group because they were silent or slow")
    dead_letters = counter(notes.DeadLettered, "records sent to the dead-letter topic")
    expired = counter(
        "expired", "records that the group or the orchestrator skipped because retention had deleted them"
    )
    results = counter("results", "results that the orchestrator has read, including duplicates")

    @metric(cumulative=True)
    def lost_results(self, sim: StreamsRun) -> int:
        """results and dead letters among the lost records"""
        return accounting.lost_results(sim)

    @metric()
    def under_replicated(self, sim: StreamsRun) -> int:
        """partitions of all topics that have a replica outside the ISR"""
        states = cluster.controller(sim).metadata.partitions.values()
        return sum([len(state.isr) < len(state.replicas) for state in states])

    @metric()
    def schema_version(self, sim: StreamsRun) -> int:
        """latest version in the schema registry"""
        return cluster.registry(sim).latest

    schemas_rejected = counter(notes.SchemaRejected, "schemas that the registry rejected as incompatible")

    @metric()
    def owners(self, sim: StreamsRun) -> dict[str, str]:
        """the consumer that reads each partition"""
        owners = cluster.owners(sim)
        return {partition: owners[partition].name for partition in self.config.input_partitions if partition in owners}

    theories = staticmethod(theory.theories)

    def metric_views(self, sim: StreamsRun) -> tuple[MetricView, ...]:
        """Leave out `owners`, which the main view shows."""
        return tuple([view for view in super().metric_views(sim) if view.name != "owners"])
