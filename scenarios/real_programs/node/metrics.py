"""The metrics of a test."""

from __future__ import annotations

from typing import Any

from msgspec import Struct, field

from engine.base.duration import seconds
from engine.declarations.decorators import counter, hears, metric, percentile
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from scenarios.real_programs.node import stable_latency
from scenarios.real_programs.node.notes import Advice, Completed, Invoked, ServiceReplied
from scenarios.real_programs.node.params import NodeParams
from scenarios.real_programs.node.run import NodeRun
from scenarios.real_programs.node.workloads.registry import workload_of
from scenarios.real_programs.node.workloads.sets import GrowOnlySet

LABELS = {
    "availability": "availability",
    "messages_per_operation": "messages/operation",
    "stable_latency_p50": "stable p50",
    "stable_latency_max": "stable max",
    "stable_latency_p95": "stable p95",
    "stable_latency_p99": "stable p99",
    "latency_p50": "latency p50",
    "latency_p95": "latency p95",
    "latency_p99": "latency p99",
    "latency_max": "latency max",
    "operations": "operations",
    "failed_operations": "failed",
    "unknown_operations": "unknown",
}


class GivenAdvice(Struct):
    """The text of each distinct `Advice`, oldest first."""

    texts: dict[str, None] = field(default_factory=dict)  # an ordered set


class NodeMetrics(Scenario):
    params: NodeParams

    @metric(is_share=True, recent=Ratio.of_counters("succeeded", "operations"))
    def availability(self, sim: NodeRun) -> float | None:
        """Share of the operations that succeeded."""
        return _ratio(sim, "succeeded", "operations")

    @metric(cumulative=True)
    def messages_per_operation(self, sim: NodeRun) -> float | None:
        """Messages among nodes and services for each operation, without client requests and replies."""
        return _ratio(sim, "server messages", "operations" if self.params.revision == 1 else "maelstrom operations")

    @metric(unit="s", cumulative=True)
    def stable_latency_p50(self, sim: NodeRun) -> float | None:
        """Median time from a value's acknowledgement to the last read that lacks it."""
        return stable_latency.stable_latency(sim, 0.5)

    @metric(unit="s", cumulative=True)
    def stable_latency_max(self, sim: NodeRun) -> float | None:
        """Highest stable latency."""
        return stable_latency.stable_latency(sim, 1.0)

    @metric(unit="s", cumulative=True)
    def stable_latency_p95(self, sim: NodeRun) -> float | None:
        """95th percentile of the stable latency."""
        return stable_latency.stable_latency(sim, 0.95)

    @metric(unit="s", cumulative=True)
    def stable_latency_p99(self, sim: NodeRun) -> float | None:
        """99th percentile of the stable latency."""
        return stable_latency.stable_latency(sim, 0.99)

    latency_p50 = percentile("latency", 0.5, "median latency of successful operations")
    latency_p95 = percentile("latency", 0.95, "95th percentile of that latency")
    latency_p99 = percentile("latency", 0.99, "99th percentile of that latency")
    latency_max = percentile("latency", 1.0, "highest latency")
    operations = counter("operations", "client requests that have completed or timed out, without final reads")
    failed_operations = counter("failed", "operations with a definite error")
    unknown_operations = counter("unknown", "operations with a timeout or an indefinite error")

    @hears(Invoked)
    def count_request(self, sim: NodeRun, noted: Any) -> None:
        call = noted.data.call
        if call.type != "commit_offsets":  # for Maelstrom, a commit is part of the poll before it
            sim.meters.count("maelstrom operations")
            sim.meters.count("generated requests", not call.is_final)

    @hears(Completed)
    def count_operation(self, sim: NodeRun, noted: Any) -> None:
        call = noted.data.call
        if call.is_final:
            return
        sim.meters.count("operations")
        sim.meters.count("succeeded" if call.outcome == "ok" else call.outcome)
        sim.meters.count("waiting time", call.end - call.start)
        if call.outcome == "ok":
            sim.meters.observe("latency", seconds(call.end - call.start))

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
        sim.meters.count("server messages")

    @hears(Advice)
    def count_advice(self, sim: NodeRun, noted: Any) -> None:
        sim.meters.records[GivenAdvice].texts[noted.data.text] = None


def advice_given(sim: NodeRun) -> list[str]:
    """Return the text of each distinct `Advice` so far."""
    return list(sim.meters.records[GivenAdvice].texts)


def _ratio(sim: NodeRun, numerator: str, denominator: str) -> float | None:
    total = sim.meters.value(denominator)
    return sim.meters.value(numerator) / total if total else None
