"""The metrics of a Raft run, and the observers that count for them."""

from typing import Any

from engine.base.duration import seconds
from engine.declarations.decorators import Row, hears, live_metric, metric, one_of, percentile, sees
from engine.declarations.latency import percentile_with_open
from engine.declarations.scenario import Scenario
from engine.declarations.work import AgentMargin
from engine.runtime.trace.trace import Noted
from scenarios.common.quorum_margin import quorum_margin
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answered, Asked, Client
from scenarios.raft.protocol.messages import Appended, AppendEntries, InstallSnapshot
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import counters
from scenarios.raft.queries.cluster import can_commit, current_leader, is_recognized, log_rank, servers, servers_ever
from scenarios.raft.queries.counters import commits_by_term, leaders_by_term, outage_start
from scenarios.raft.queries.electorate import could_win
from scenarios.raft.queries.requests import open_arrivals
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


class RaftMetrics(Scenario):
    """The metrics and observers of `Raft`."""

    rate_window = 0.5

    # Observers

    @hears(Asked)
    def record_request(self, sim: RaftRun, noted: Noted[Asked]) -> None:
        """Record the newest version that any client has seen. A read must not return an older one."""
        if noted.data.call == "read":
            newest = counters.NEWEST_VERSION.per(noted.data.key).value(sim, 0)
            counters.OLDEST_ALLOWED.per(noted.agent).set(sim, newest)

    @hears(Answered)
    def record_response(self, sim: RaftRun, noted: Noted[Answered]) -> None:
        response = noted.data
        counters.ANSWERED.add(sim)
        counters.ANSWER_RATE.tick(sim)
        counters.LATENCY.add(sim, seconds(noted.time - one_of(Client, sim, noted.agent).arrivals[0]))
        if response.call == "read" and response.version < counters.OLDEST_ALLOWED.per(noted.agent).value(sim, 0):
            counters.STALE_READS.add(sim)
        newest = counters.NEWEST_VERSION.per(response.key)
        if response.version > newest.value(sim, 0):
            newest.set(sim, response.version)

    @hears(notes.Stands)
    def count_election(self, sim: RaftRun, noted: Noted[notes.Stands]) -> None:
        if not noted.data.tentative:
            leaders_by_term(sim).setdefault(noted.data.term, (NOBODY,))
            if could_win(sim, one_of(Server, sim, noted.agent)):
                counters.winnable_terms(sim)[noted.data.term] = ()

    @hears(notes.Elected)
    def count_leader(self, sim: RaftRun, noted: Noted[notes.Elected]) -> None:
        leaders_by_term(sim)[noted.data.term] = (noted.agent,)

    @hears(notes.Committed)
    def count_commit(self, sim: RaftRun, noted: Noted[notes.Committed]) -> None:
        """Count the entries that a server is the first to commit."""
        last = noted.data.last
        if last > (previous := counters.COMMITTED.value(sim)):
            counters.COMMITTED.add(sim, last - previous)
            commits_by_term(sim)[noted.data.term] = last, one_of(Server, sim, noted.agent).log.term_at(last)

    @hears(*PROTOCOL_NOTES, *FAULT_NOTES)
    def watch_availability(self, sim: RaftRun, noted: Noted) -> None:
        """Start or end an outage, and time the election that follows the failure of a leader."""
        leader, start = current_leader(sim), outage_start(sim)
        if leader is None or not can_commit(sim, leader):
            if start is None:
                counters.UNAVAILABLE_SINCE.set(sim, noted.time)
                if noted.kind in FAULT_NOTES:
                    counters.LEADER_FAILED_AT.set(sim, noted.time)
            return
        if start is not None:
            counters.PAST_OUTAGES.add(sim, noted.time - start)
            counters.UNAVAILABLE_SINCE.set(sim, counters.AVAILABLE)
        failed_at = counters.LEADER_FAILED_AT.value(sim, None)
        if failed_at is None:
            return
        if start is not None and (noted.kind in FAULT_NOTES or isinstance(noted.data, notes.Changes)):
            del sim.meters.gauges[counters.LEADER_FAILED_AT.name]  # It recovered without an election.
        elif is_recognized(sim, leader):
            del sim.meters.gauges[counters.LEADER_FAILED_AT.name]
            counters.ELECTION_TIME.add(sim, seconds(noted.time - int(failed_at)))

    @sees(AppendEntries, Appended)
    def count_message(self, sim: RaftRun, sender: int, message: Any) -> None:
        # This runs for most messages, so it avoids the call to `Count.add`.
        totals, name = sim.meters.counters, counters.REPLICATION_MESSAGES.name
        totals[name] = totals.get(name, 0) + 1

    @sees(InstallSnapshot)
    def count_snapshot(self, sim: RaftRun, sender: int, message: Any) -> None:
        counters.SNAPSHOTS.add(sim)

    @hears(notes.AnswersSnapshot)
    def exclude_snapshot_response(self, sim: RaftRun, noted: Noted[notes.AnswersSnapshot]) -> None:
        counters.REPLICATION_MESSAGES.add(sim, -1)

    # Metrics

    @metric(unit="/s", cumulative=True, row=Row("throughput", place=2))
    def throughput(self, sim: RaftRun) -> float:
        """requests answered per second, over the whole run"""
        return counters.ANSWERED.value(sim) / sim.seconds if sim.now else 0.0

    @live_metric(unit="/s", replaces="throughput")
    def recent_throughput(self, sim: RaftRun) -> float:
        """requests answered per second"""
        return counters.ANSWER_RATE.value(sim)

    @metric(theory="0 if the store is linearizable", cumulative=True, row=Row("stale reads", place=13))
    def reads_stale(self, sim: RaftRun) -> int:
        """reads that returned an older version than some client had seen before they started"""
        return counters.STALE_READS.value(sim)

    @metric(row=Row("term", place=6))
    def term(self, sim: RaftRun) -> int:
        """highest term on any server"""
        return max([server.term for server in servers(sim)], default=0)

    @metric(cumulative=True, row=Row("new leaders", place=7))
    def leader_changes(self, sim: RaftRun) -> int:
        """leaders elected after the first"""
        return counters.count_new_leaders(sim)

    @metric(theory="1 without failures or split votes", cumulative=True, row=Row("elections", place=3, summary_place=1))
    def elections(self, sim: RaftRun) -> int:
        """terms in which an election started"""
        return len(leaders_by_term(sim))

    @metric(cumulative=True, row=Row("split votes", place=8))
    def split_votes(self, sim: RaftRun) -> int:
        """terms that ended without a leader"""
        latest = self.term(sim)
        return sum([leader == NOBODY and term < latest for term, (leader,) in leaders_by_term(sim).items()])

    @metric(unit="s", of=counters.ELECTION_TIME.name, row=Row("election p50", place=9))
    def election_time_p50(self, sim: RaftRun) -> float | None:
        """median time from a leader's crash or partition until the followers know the new leader"""
        return _election_time(sim, 0.5)

    @metric(unit="s", of=counters.ELECTION_TIME.name, row=Row("election p95", place=10))
    def election_time_p95(self, sim: RaftRun) -> float | None:
        """95th percentile of the time from a leader's crash or partition until the followers know the new leader"""
        return _election_time(sim, 0.95)

    @metric(unit="s", cumulative=True, row=Row("unavailable", place=4))
    def unavailable(self, sim: RaftRun) -> float:
        """total time without a leader that can commit new requests"""
        start = outage_start(sim)
        return seconds(counters.PAST_OUTAGES.value(sim) + (0 if start is None else sim.now - start))

    @metric(unit="entries", cumulative=True, row=Row("committed", place=1))
    def committed(self, sim: RaftRun) -> int:
        """committed entries, including each leader's no-op"""
        return counters.COMMITTED.value(sim)

    commit_latency_p50 = percentile(
        counters.LATENCY.name,
        0.5,
        "median time from a request's arrival at its client to the response",
        theory="two round trips: from the client to the leader, and from the leader to the followers",
        open_arrivals=open_arrivals,
        row=Row("latency p50", place=5),
    )

    commit_latency_p95 = percentile(
        counters.LATENCY.name,
        0.95,
        "95th percentile of the time from a request's arrival at its client to the response",
        open_arrivals=open_arrivals,
        row=Row("latency p95", place=11),
    )

    @metric(theory="2(n−1) for n servers, without batching", cumulative=True, row=Row("msgs/commit", place=12))
    def messages_per_commit(self, sim: RaftRun) -> float | None:
        """AppendEntries requests and responses per committed entry, excluding heartbeats"""
        committed = self.committed(sim)
        return counters.REPLICATION_MESSAGES.value(sim) / committed if committed else None

    @metric(unit="entries", row=Row("log length"))
    def log_length(self, sim: RaftRun) -> int:
        """entries in the longest log, excluding compacted ones"""
        return max([len(server.log) for server in servers(sim)], default=0)

    @metric(cumulative=True, row=Row("snapshots"))
    def snapshots_sent(self, sim: RaftRun) -> int:
        """InstallSnapshot requests sent to followers that needed compacted entries"""
        return counters.SNAPSHOTS.value(sim)

    @live_metric(in_table=False)
    def usable_servers(self, sim: RaftRun) -> AgentMargin:
        """voters that can form a quorum, in the configuration of the leader or else of the most up-to-date server"""
        server = current_leader(sim) or max(servers_ever(sim), key=log_rank)
        return quorum_margin(sim, "servers", server.members.voters, server.members.quorum_size)

    @live_metric(in_table=False, row=Row("leader's term"))
    def leader_term(self, sim: RaftRun) -> int:
        """term of the most recently elected leader; a candidate or a server that is cut off may be far ahead"""
        return max([term for term, (leader,) in leaders_by_term(sim).items() if leader != NOBODY], default=0)


def _election_time(sim: RaftRun, share: float) -> float | None:
    """Return the percentile `share` of the time to replace a failed leader, including an election in progress."""
    failed_at = counters.LEADER_FAILED_AT.value(sim, None)
    return percentile_with_open(sim, counters.ELECTION_TIME.name, share, () if failed_at is None else (int(failed_at),))
