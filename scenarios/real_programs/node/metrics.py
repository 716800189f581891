"""The metrics of a test."""

from typing import Any

from msgspec import Struct, field

from engine.base.duration import seconds
from engine.declarations.counters import Count
from engine.declarations.decorators import Row, counter, hears, metric, percentile
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from scenarios.real_programs.node import counters, stable_latency
from scenarios.real_programs.node.notes import Advice, Completed, Invoked, ServiceReplied
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.workloads.registry import workload_of
from scenarios.real_programs.node.workloads.sets import GrowOnlySet


class GivenAdvice(Struct):
    """The text of each distinct `Advice`, oldest first."""

    texts: dict[str, None] = field(default_factory=dict)  # an ordered set


class NodeMetrics(Scenario):
    params: NodeParams

    @metric(
        is_share=True,
        recent=Ratio.of_counters(counters.SUCCEEDED.name, counters.OPERATIONS.name),
        row=Row("availability"),
    )
    def availability(self, sim: NodeRun) -> float | None:
        """Share of the operations that succeeded."""
        return _ratio(sim, counters.SUCCEEDED, counters.OPERATIONS)

    @metric(cumulative=True, row=Row("messages/op"))
    def messages_per_operation(self, sim: NodeRun) -> float | None:
        """Messages among nodes and services for each operation, without client requests and replies."""
        operations = counters.OPERATIONS if self.params.revision == 1 else counters.MAELSTROM_OPERATIONS
        return _ratio(sim, counters.SERVER_MESSAGES, operations)

    @metric(unit="s", cumulative=True, row=Row("stable p50"))
    def stable_latency_p50(self, sim: NodeRun) -> float | None:
        """Median time from a value's acknowledgement to the last read that lacks it."""
        return stable_latency.stable_latency(sim, 0.5)

    @metric(unit="s", cumulative=True, row=Row("stable max"))
    def stable_latency_max(self, sim: NodeRun) -> float | None:
        """Highest stable latency."""
        return stable_latency.stable_latency(sim, 1.0)

    @metric(unit="s", cumulative=True, row=Row("stable p95"))
    def stable_latency_p95(self, sim: NodeRun) -> float | None:
        """95th percentile of the stable latency."""
        return stable_latency.stable_latency(sim, 0.95)

    @metric(unit="s", cumulative=True, row=Row("stable p99"))
    def stable_latency_p99(self, sim: NodeRun) -> float | None:
        """99th percentile of the stable latency."""
        return stable_latency.stable_latency(sim, 0.99)

    latency_p50 = percentile(
        counters.LATENCY.name, 0.5, "median latency of successful operations", row=Row("latency p50")
    )
    latency_p95 = percentile(counters.LATENCY.name, 0.95, "95th percentile of that latency", row=Row("latency p95"))
    latency_p99 = percentile(counters.LATENCY.name, 0.99, "99th percentile of that latency", row=Row("latency p99"))
    latency_max = percentile(
        counters.LATENCY.name, 1.0, "highest latency of a successful operation", row=Row("latency max")
    )
    operations = counter(
        counters.OPERATIONS,
        "client requests that have completed or timed out, without final reads",
        row=Row("operations"),
    )
    failed_operations = counter(counters.FAILED, "operations with a definite error", row=Row("failed"))
    unknown_operations = counter(
        counters.UNKNOWN, "operations with a timeout or an indefinite error", row=Row("unknown")
    )

    @hears(Invoked)
    def count_request(self, sim: NodeRun, noted: Any) -> None:
        call = noted.data.call
        if call.type != "commit_offsets":  # for Maelstrom, a commit is part of the poll before it
            counters.MAELSTROM_OPERATIONS.add(sim)
            counters.GENERATED_REQUESTS.add(sim, not call.is_final)

    @hears(Completed)
    def count_operation(self, sim: NodeRun, noted: Any) -> None:
        call = noted.data.call
        if call.is_final:
            return
        counters.OPERATIONS.add(sim)
        counters.BY_OUTCOME[call.outcome].add(sim)
        counters.WAITING_TIME.add(sim, call.end - call.start)
        if call.outcome == "ok":
            counters.LATENCY.add(sim, seconds(call.end - call.start))

    @hears(Invoked, Completed)
    def track_values(self, sim: NodeRun, noted: Any) -> None:
        workload, call = workload_of(self.params), noted.data.call
        if not isinstance(workload, GrowOnlySet):
            return
        if call.type == "read":
            if call.outcome == "ok":
                stable_latency.record_read(sim, call, call.reply[workload.read_field])
        elif call.outcome == "pending":
            stable_latency.record_sent(sim, call.request[workload.element_field])
        elif call.outcome == "ok":
            stable_latency.record_known(sim, call.request[workload.element_field])

    @hears(ServiceReplied)
    def count_service_reply(self, sim: NodeRun, noted: Any) -> None:
        counters.SERVER_MESSAGES.add(sim)

    @hears(Advice)
    def count_advice(self, sim: NodeRun, noted: Any) -> None:
        sim.meters.records[GivenAdvice].texts[noted.data.text] = None


def advice_given(sim: NodeRun) -> list[str]:
    """Return the text of each distinct `Advice` so far."""
    return list(sim.meters.records[GivenAdvice].texts)


def _ratio(sim: NodeRun, numerator: Count, denominator: Count) -> float | None:
    total = denominator.value(sim)
    return numerator.value(sim) / total if total else None
