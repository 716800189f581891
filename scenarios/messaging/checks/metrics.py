"""The metrics of the messaging scenario, the observers that feed them, and their theoretical values."""

from collections.abc import Mapping
from typing import Any

from engine.base.duration import seconds
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, live_metric, metric, percentile
from engine.declarations.recent import Ratio
from engine.declarations.scenario import Scenario
from engine.declarations.theory import Theory, broken_premise, first_false_premise
from engine.runtime.trace.trace import Noted
from scenarios.messaging.protocol import messages, notes
from scenarios.messaging.protocol.endpoint import Endpoint
from scenarios.messaging.protocol.params import MessagingParams
from scenarios.messaging.queries import counters, observed, outstanding
from scenarios.messaging.queries.run import MessagingRun


class MessagingMetrics(Scenario):
    """The outcomes of messages, and the cost of their delivery."""

    params: MessagingParams

    # Observers

    def begin(self, sim: MessagingRun) -> None:
        sim.operations.count_completed(0)  # An operation is a request with its response, or another delivered message.

    @hears(notes.Delivered)
    def count_delivery(self, sim: MessagingRun, noted: Noted[notes.Delivered]) -> None:
        message = noted.data.message
        is_noted_by_worker = isinstance(message, messages.Task) and noted.agent == noted.data.to
        if is_noted_by_worker and _has_run_elsewhere(sim, message.id, noted.agent):
            return
        counters.DELIVERED.add(sim)
        counters.DELIVERY_RATE.tick(sim)
        if not isinstance(message, messages.Question):
            sim.operations.count_completed(1)
            counters.LATENCY.add(sim, seconds(noted.time - message.born))

    @hears(notes.Executed)
    def count_execution(self, sim: MessagingRun, noted: Noted[notes.Executed]) -> None:
        """Report a task that runs again. With exactly-once delivery its result counts once, but it is still rerun."""
        origin, number, _ = noted.data.id
        if not noted.data.is_repeat:  # for a repeat, the worker itself notes the duplicate
            if not _has_run_elsewhere(sim, noted.data.id, noted.agent):
                return
            counters.DUPLICATES.add(sim)
        sim.note(noted.agent, observed.RanAgain(origin, number))

    @hears(notes.Sent, notes.Delivered, notes.GivenUp, notes.Expired)
    def track_outstanding(
        self, sim: MessagingRun, noted: Noted[notes.Sent | notes.Delivered | notes.GivenUp | notes.Expired]
    ) -> None:
        if self.params.delivery != "at-most-once":
            outstanding.track_message(sim, noted)

    @hears(notes.Retried)
    def count_retry(self, sim: MessagingRun, noted: Noted[notes.Retried]) -> None:
        counters.RETRIES.add(sim)

    @hears(notes.Answered)
    def count_response(self, sim: MessagingRun, noted: Noted[notes.Answered]) -> None:
        (counters.CACHE_HITS if noted.data.remembered else counters.CACHE_MISSES).add(sim)
        sim.operations.count_completed(1)
        counters.LATENCY.add(sim, seconds(noted.time - noted.data.born))

    # Metrics

    sent = counter(counters.SENT, "new messages, counted once per receiver", unit="messages", row=Row("sent", place=7))
    transmissions = counter(
        notes.Transmission,
        "transmissions, including retries",
        theory="sent/(1−p)² if a message and its ack are each lost with probability p",
        row=Row("transmitted", place=6),
    )
    delivered = counter(
        counters.DELIVERED,
        "messages delivered, not counting duplicates",
        unit="messages",
        row=Row("delivered", place=2, in_summary=False),
    )
    duplicates = counter(
        counters.DUPLICATES,
        "repeated deliveries of a message, or runs of a task",
        theory="sent·p/(1−p) with loss probability p",
        row=Row("duplicates", place=3),
    )
    expired = counter(
        counters.EXPIRED, "messages discarded after their time to live; some may still have arrived", row=Row("expired")
    )
    dead_lettered = counter(
        counters.DEAD_LETTERS,
        "messages with no ack after the last retry; some may still have arrived",
        row=Row("dead letters", place=4),
    )
    redelivered = counter(notes.Redelivered, "tasks requeued after the visibility timeout", row=Row("redelivered"))
    latency_p50 = percentile(
        counters.LATENCY.name,
        0.5,
        "median time until delivery, response or task completion",
        open_arrivals=outstanding.send_times,
        row=Row("latency p50", place=5),
    )
    latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of that time",
        open_arrivals=outstanding.send_times,
        row=Row("latency p95", place=8),
    )

    @metric(
        is_share=True,
        recent=Ratio.of_counters(counters.CACHE_HITS.name, counters.CACHE_HITS.name, counters.CACHE_MISSES.name),
        row=Row("cache hits"),
    )
    def hit_rate(self, sim: MessagingRun) -> float | None:
        """share of requests answered from the cache"""
        hits = counters.CACHE_HITS.value(sim)
        requests = hits + counters.CACHE_MISSES.value(sim)
        return hits / requests if self.params.cache and requests else None

    connections = counter(notes.Connected, "connections opened", row=Row("connections"))

    @live_metric(unit="/s", row=Row("throughput", place=1))
    def delivery_rate(self, sim: MessagingRun) -> float:
        """messages delivered per second"""
        return counters.DELIVERY_RATE.value(sim)

    def metric_views(self, sim: MessagingRun) -> tuple[MetricView, ...]:
        """Return the rows, starting with those of the cache, the pool and the time to live if the run has them."""
        params = self.params
        has_cache = params.cache and params.pattern == "request"
        is_in_use = {"hit_rate": has_cache, "connections": params.pool, "expired": params.ttl}
        return tuple(sorted(super().metric_views(sim), key=lambda row: not is_in_use.get(row.name)))

    def theories(self, sim: MessagingRun, measured: Mapping[str, Any]) -> Mapping[str, Theory] | None:
        params = self.params
        is_direct = params.pattern == "direct" and not params.steps
        premises = {
            "it assumes direct messages without batching": is_direct and params.batch == 1,
            "it assumes retries until delivery": params.delivery != "at-most-once" and not params.ttl,
        }
        why = first_false_premise(premises) or broken_premise(sim.disturbed, ("tell",))
        return dict.fromkeys(("transmissions", "duplicates"), Theory(withheld=why)) if why else None


def _has_run_elsewhere(sim: MessagingRun, task: messages.Id, worker: int) -> bool:
    """Return whether an endpoint other than `worker` has run the task."""
    return any(agent.id != worker and isinstance(agent, Endpoint) and task in agent.received for agent in sim.agents)
