"""The metrics of the streams scenario, and the observers that feed them."""

from engine.base.duration import SECOND
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, live_metric, metric, percentile
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.streams.checks import theory
from scenarios.streams.protocol import notes
from scenarios.streams.protocol.config import Config
from scenarios.streams.queries import accounting, cluster, counters
from scenarios.streams.queries.run import StreamsRun
from scenarios.streams.queries.tally import OwnerChange, tally_of


class StreamsMetrics(Scenario):
    """The measurements of a run. Unless they mention results, they count the commands in the input topics."""

    config: Config
    rate_window = 5.0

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
        if not accounting.mark_reached(sim, noted.data.record, "consumed"):
            counters.DUPLICATES.add(sim)
            return
        counters.CONSUMED.add(sim)
        counters.CONSUMED_RATE.tick(sim)
        counters.LATENCY.add(sim, (noted.time - noted.data.created) / SECOND)

    @hears(notes.ResultsRead)
    def count_results(self, sim: StreamsRun, noted: Noted[notes.ResultsRead]) -> None:
        counters.RESULTS_READ.add(sim, noted.data.count)

    @hears(notes.Skipped, notes.OffsetReset)
    def count_expired(self, sim: StreamsRun, noted: Noted[notes.Skipped | notes.OffsetReset]) -> None:
        """Count each skipped offset once, and not at all if the group had passed it before a seek."""
        note = noted.data
        gauge = counters.FURTHEST_OFFSET_IN.per(note.partition)
        furthest = max(note.old, int(gauge.value(sim, 0)))
        if isinstance(note, notes.Skipped):
            counters.EXPIRED.add(sim, max(0, note.new - furthest))
        gauge.set(sim, max(furthest, note.new))

    @hears(notes.Revoked)
    def count_revoked(self, sim: StreamsRun, noted: Noted[notes.Revoked]) -> None:
        counters.REVOKED.add(sim, len(noted.data.partitions))

    @hears(notes.Rebalanced)
    def count_moves(self, sim: StreamsRun, noted: Noted[notes.Rebalanced]) -> None:
        changes = tally_of(sim).owner_changes
        for consumer, member in cluster.coordinator(sim).group.members.items():
            for partition in member.assigned:
                latest = changes.get(partition)
                if latest is not None and latest.owner == consumer:
                    continue
                previous_owner = consumer if latest is None else latest.owner
                changes[partition] = OwnerChange(owner=consumer, previous_owner=previous_owner, time=noted.time)
                if latest is not None:
                    counters.MOVED.add(sim)
        theory.record_group_size(sim, noted.data.members)

    # Metrics

    @metric(cumulative=True, row=Row("produced"))
    def produced(self, sim: StreamsRun) -> int:
        """commands that the orchestrator has created"""
        return cluster.orchestrator(sim).produced

    consumed = counter(
        counters.CONSUMED,
        "distinct commands that were processed or dead-lettered",
        counts_operations=True,
        row=Row("consumed"),
    )
    duplicates = counter(
        counters.DUPLICATES,
        "times that a command was consumed again, after a retry, a failure or a seek",
        row=Row("duplicates", place=5),
    )

    @metric(theory="0 with acks=all and clean elections", cumulative=True, row=Row("records lost", place=4))
    def lost(self, sim: StreamsRun) -> int:
        """commands, results and dead letters that were acknowledged, or sent with acks=0, and are not stored"""
        return accounting.lost_records(sim)

    @metric(unit="records", row=Row("lag", place=1))
    def lag(self, sim: StreamsRun) -> int:
        """records in the input topics after the group's committed offsets"""
        return sum([cluster.lag_of(sim, partition) for partition in self.config.input_partitions])

    rebalances = counter(
        notes.Rebalanced, "completed rebalances, including the first assignment", row=Row("rebalances", place=6)
    )
    partitions_moved = counter(
        counters.MOVED,
        "changes of a partition's owner after the first full assignment",
        row=Row("owner changes", place=3),
    )

    @metric(unit="/s", cumulative=True, row=Row("throughput", place=2))
    def throughput(self, sim: StreamsRun) -> float:
        """distinct commands consumed per second, over the whole run"""
        return counters.CONSUMED.value(sim) / sim.seconds if sim.now else 0.0

    @live_metric(unit="/s", replaces="throughput")
    def current_throughput(self, sim: StreamsRun) -> float:
        """distinct commands consumed per second"""
        return counters.CONSUMED_RATE.value(sim)

    latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of the time from creating a command to consuming it",
        open_arrivals=accounting.open_arrivals,
        row=Row("latency p95", place=7),
    )
    partitions_revoked = counter(
        counters.REVOKED, "partitions that consumers gave up in rebalances", row=Row("revoked")
    )
    evictions = counter(
        notes.Evicted, "consumers removed from the group because they were silent or slow", row=Row("evictions")
    )
    dead_letters = counter(counters.DEAD_LETTERS, "records sent to the dead-letter topic", row=Row("dead letters"))
    expired = counter(
        counters.EXPIRED,
        "records that the group or the orchestrator skipped because retention had deleted them",
        row=Row("expired"),
    )
    results = counter(
        counters.RESULTS_READ, "results that the orchestrator has read, including duplicates", row=Row("results")
    )

    @metric(cumulative=True, row=Row("lost results"))
    def lost_results(self, sim: StreamsRun) -> int:
        """results and dead letters among the lost records"""
        return accounting.lost_results(sim)

    @metric(row=Row("ISR too small"))
    def under_replicated(self, sim: StreamsRun) -> int:
        """partitions of all topics that have a replica outside the ISR"""
        states = cluster.controller(sim).metadata.partitions.values()
        return sum([len(state.isr) < len(state.replicas) for state in states])

    @metric(row=Row("schema"))
    def schema_version(self, sim: StreamsRun) -> int:
        """latest version in the schema registry"""
        return cluster.registry(sim).latest

    schemas_rejected = counter(
        notes.SchemaRejected, "schemas that the registry rejected as incompatible", row=Row("rejected")
    )

    @metric()
    def owners(self, sim: StreamsRun) -> dict[str, str]:
        """the consumer that reads each partition"""
        owners = cluster.owners(sim)
        return {partition: owners[partition].name for partition in self.config.input_partitions if partition in owners}

    def metric_views(self, sim: StreamsRun) -> tuple[MetricView, ...]:
        """Leave out `owners`, which the main view shows."""
        return tuple([view for view in super().metric_views(sim) if view.name != "owners"])
