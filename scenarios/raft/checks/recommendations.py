"""The parameter changes that Raft recommends."""

from collections.abc import Iterator

from engine.analysis.findings import Observations, Recommendation, round_up
from engine.base.duration import SECOND, brief_duration, parse_range, seconds
from engine.declarations.scenario import LazyMetrics
from scenarios.raft.protocol.params import TIMEOUT_ROUND_TRIPS, timeout_range
from scenarios.raft.queries.run import RaftRun

MIN_ELECTIONS = 3
TIMEOUT_DELAYS = 4  # two round trips, so that a vote and the first heartbeat arrive in time
LATENCY_TOLERANCE = 0.25  # a measured median this close to the `latency` parameter confirms it


def recommend(sim: RaftRun, observed: Observations) -> Iterator[Recommendation]:
    """Recommend a longer election timeout if messages are too slow for the current one."""
    shortest, _ = parse_range(sim.params.election_timeout)
    heartbeat = round(sim.params.heartbeat * SECOND)
    if 2 * observed.latency_p95 + heartbeat < shortest:
        return
    metrics = LazyMetrics(sim)
    elections = metrics["elections"]
    if elections < MIN_ELECTIONS:
        return
    needed = max(2 * shortest, TIMEOUT_DELAYS * observed.latency_p95 + heartbeat)
    timeout = max(round(round_up(needed) * SECOND), TIMEOUT_ROUND_TRIPS * _round_trip(sim, observed))
    yield Recommendation(
        "election_timeout",
        timeout_range(timeout),
        "elections",
        f"Servers time out too early, with {elections} elections in {brief_duration(sim.now)}: the timeout is "
        f"{brief_duration(shortest)} and p95 latency {brief_duration(observed.latency_p95)}",
        {"elections": elections, "timeout": seconds(shortest), "latency_p95": seconds(observed.latency_p95)},
    )


def _round_trip(sim: RaftRun, observed: Observations) -> int:
    """Return the round trip in µs. Prefer the `latency` parameter, so that the advice matches its warning."""
    configured: int = round(2 * sim.params.latency * SECOND)
    measured = 2 * observed.latency_p50
    if abs(measured - configured) <= LATENCY_TOLERANCE * configured:
        return configured
    return round(round_up(measured) * SECOND)
