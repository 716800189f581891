"""The bookkeeping behind Raft's metrics."""

from __future__ import annotations

from engine.base.duration import seconds
from engine.declarations.latency import percentile_with_open
from engine.runtime.trace.trace import Noted
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import can_commit, current_leader, is_recognized
from scenarios.raft.queries.run import RaftRun

FAULT_NOTES = ("crash", "restart", "failed", "leave", "freeze", "thaw", "partition", "heal", "link")
PROTOCOL_NOTES = (  # These can also start or end an outage.
    notes.Stands,
    notes.Elected,
    notes.StepsDown,
    notes.NewTerm,
    notes.Follows,
    notes.Changes,
    notes.HandsOver,
    notes.TransferAborted,
)
AVAILABLE = -1  # in the gauge "unavailable since"


def leaders_by_term(sim: RaftRun) -> dict[int, tuple[int, ...]]:
    """Return a table that maps each term with an election to (its leader,) or (NOBODY,)."""
    return sim.meters.tables.setdefault("terms", {})


def commits_by_term(sim: RaftRun) -> dict[int, tuple[int, ...]]:
    """Return a table that maps each term to the index and term of the last entry committed during it."""
    return sim.meters.tables.setdefault("commits", {})


def record_commit(sim: RaftRun, server: Server, noted: Noted) -> None:
    """Count the entries that `server` is the first to commit. There must be some."""
    meters = sim.meters
    last = noted.data.last
    previous = meters.value("committed")
    meters.count("committed", last - previous)
    commits_by_term(sim)[noted.data.term] = last, server.log.term_at(last)


def outage_start(sim: RaftRun) -> int | None:
    """Return the time (µs) since which no leader has been able to commit, or None if one can."""
    start = int(sim.meters.gauges.get("unavailable since", 0))
    return None if start == AVAILABLE else start


def unavailable_seconds(sim: RaftRun) -> float:
    """Return the total length of all outages, including the current one."""
    start = outage_start(sim)
    current = 0 if start is None else sim.now - start
    return seconds(sim.meters.value("past outages") + current)


def election_time(sim: RaftRun, share: float) -> float | None:
    """Return the percentile `share` of the time to replace a failed leader, including an election in progress."""
    failed_at = sim.meters.gauges.get("leader failed at")
    return percentile_with_open(sim, "election", share, () if failed_at is None else (int(failed_at),))


def track_availability(sim: RaftRun, noted: Noted) -> None:
    """Start or end an outage, and time the election that follows the failure of a leader."""
    gauges = sim.meters.gauges
    leader = current_leader(sim)
    start = outage_start(sim)
    if leader is None or not can_commit(sim, leader):
        if start is None:
            gauges["unavailable since"] = noted.time
            if noted.kind in FAULT_NOTES:
                gauges["leader failed at"] = noted.time
        return
    if start is not None:
        sim.meters.count("past outages", noted.time - start)
        gauges["unavailable since"] = AVAILABLE
        if noted.kind in FAULT_NOTES or isinstance(noted.data, notes.Changes):  # It recovered without an election.
            gauges.pop("leader failed at", None)
    if "leader failed at" in gauges and is_recognized(sim, leader):
        sim.meters.observe("election", seconds(noted.time - int(gauges.pop("leader failed at"))))
