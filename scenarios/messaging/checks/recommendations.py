"""The parameter changes that the messaging scenario recommends."""

from collections.abc import Iterator

from engine.analysis.findings import Observations, Recommendation, round_up
from engine.base.duration import SECOND, brief_duration, seconds
from engine.declarations.scenario import LazyMetrics
from scenarios.messaging.queries.run import MessagingRun

MIN_MESSAGES = 20
MIN_LOSS = 0.03


def recommend(sim: MessagingRun, observed: Observations) -> Iterator[Recommendation]:
    """Recommend retries if messages are lost, and a longer timeout if they are retried before an ack can arrive."""
    params, metrics = sim.params, LazyMetrics(sim)
    sent = metrics["sent"]
    if sent < MIN_MESSAGES:
        return
    if params.delivery == "at-most-once":
        if observed.loss >= MIN_LOSS:
            reason = f"Links lose {observed.loss:.0%} of messages, and nothing is retried"
            yield Recommendation("delivery", "exactly-once", "delivered", reason, {"loss": observed.loss})
        return
    timeout, round_trip = round(params.timeout * SECOND), 2 * observed.latency_p50
    if round_trip > timeout:
        yield Recommendation(
            "timeout",
            round_up(3 * observed.latency_p95),
            "transmissions",
            f"Messages are retried before their ack can arrive: the timeout is {brief_duration(timeout)}, "
            f"and a round trip takes {brief_duration(round_trip)}",
            {"timeout": seconds(timeout), "round_trip": seconds(round_trip)},
        )
