"""The meters of a Raft run. The observers in `checks/metrics.py` write them."""

from engine.declarations.counters import Count, Gauge, Rate, SampleSet
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.queries.run import RaftRun

# Requests
ANSWERED = Count("answered")
ANSWER_RATE = Rate("answered")
LATENCY = SampleSet("latency")
STALE_READS = Count("stale")
NEWEST_VERSION = Gauge("newest")  # per key: the newest that any client has seen
OLDEST_ALLOWED = Gauge("oldest allowed")  # per client: the oldest version that its read may return

# Replication
COMMITTED = Count("committed")
REPLICATION_MESSAGES = Count("replication messages")
SNAPSHOTS = Count("snapshots")

# Outages. The times are in µs.
ELECTION_TIME = SampleSet("election")  # in seconds
PAST_OUTAGES = Count("past outages")
LEADER_FAILED_AT = Gauge("leader failed at")  # until the followers know its successor
UNAVAILABLE_SINCE = Gauge("unavailable since")
AVAILABLE = -1  # in `UNAVAILABLE_SINCE`


def leaders_by_term(sim: RaftRun) -> dict[int, tuple[int, ...]]:
    """Return a table that maps each term with an election to (its leader,) or (NOBODY,)."""
    return sim.meters.tables.setdefault("terms", {})


def count_new_leaders(sim: RaftRun) -> int:
    """Count the leaders that were elected after the first."""
    return max(0, sum([leader != NOBODY for (leader,) in leaders_by_term(sim).values()]) - 1)


def winnable_terms(sim: RaftRun) -> dict[int, tuple[int, ...]]:
    """Return a table whose keys are the terms in which a server that could reach a majority started an election."""
    return sim.meters.tables.setdefault("winnable terms", {})


def commits_by_term(sim: RaftRun) -> dict[int, tuple[int, ...]]:
    """Return a table that maps each term to the index and term of the last entry committed during it."""
    return sim.meters.tables.setdefault("commits", {})


def outage_start(sim: RaftRun) -> int | None:
    """Return the time (µs) since which no leader has been able to commit, or None if one can."""
    start = int(UNAVAILABLE_SINCE.value(sim, 0))
    return None if start == AVAILABLE else start
