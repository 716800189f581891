"""The parameter changes that PBFT recommends."""

from collections.abc import Iterator

from engine.analysis.findings import Observations, Recommendation, round_up
from engine.base.duration import brief_duration, seconds
from engine.declarations.scenario import LazyMetrics
from scenarios.pbft.queries.run import PbftRun

REQUEST_DELAYS = 5  # request, pre-prepare, prepare, commit and reply


def recommend(sim: PbftRun, observed: Observations) -> Iterator[Recommendation]:
    """Recommend a longer timeout if the view changes because a request takes longer than the timeout."""
    timeout, request_time = sim.params.timeout_us, REQUEST_DELAYS * observed.latency_p50
    if request_time <= timeout:
        return
    if view_changes := LazyMetrics(sim)["view_changes"]:
        yield Recommendation(
            "timeout",
            round_up(2 * REQUEST_DELAYS * observed.latency_p95),
            "view_changes",
            f"Replicas suspect the primary too early: the timeout is {brief_duration(timeout)}, "
            f"and a request needs about {brief_duration(request_time)}",
            {"view_changes": view_changes, "timeout": seconds(timeout), "request_time": seconds(request_time)},
        )
