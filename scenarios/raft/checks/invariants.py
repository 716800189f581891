"""The liveness and safety invariants of Raft."""

from typing import Any

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list
from engine.checkers.guarantees import linearizable
from engine.declarations.decorators import liveness, one_of, safety, sees
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.trace.trace import Noted
from scenarios.raft.checks import replica_checks
from scenarios.raft.checks.log_matching import CHECKED_ENTRIES, SeenEntries
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import Answer, Answered, Asked, Client
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import counters
from scenarios.raft.queries.cluster import slow_network_advice
from scenarios.raft.queries.requests import open_arrivals
from scenarios.raft.queries.run import RaftRun

STALL_TIMEOUTS = 4  # of a client; they cover an election with several split votes
OVERDUE_TIMEOUTS = 12  # A request that is pending for this many timeouts is overdue.


def measure_work(sim: RaftRun) -> Work:
    """Count the requests that were answered, and those that running clients have sent or queued."""
    clients = [client for client in sim.alive(Client) if client.command is not None]
    gap = max([client.request_timeout for client in clients], default=0) * STALL_TIMEOUTS / SECOND
    harms = (Harm("stale read", "returned", counters.STALE_READS.value(sim)),)
    done, why_missed = counters.ANSWERED.value(sim), "the clients sent fewer requests"
    oldest = min([client.issued_at for client in clients], default=0)
    return Work(
        "request",
        "answered",
        done,
        sum([1 + len(client.backlog) for client in clients]),
        gap,
        harms,
        delay=counters.LATENCY.name,
        open_arrivals=open_arrivals,
        why_missed=why_missed,
        oldest_arrival=oldest,
        chart_label="requests waiting",
    )


class RaftLiveness(Scenario):
    """The liveness invariant of `Raft`. It has its own class, so that it is listed before `linearizable`."""

    @liveness(work=measure_work)
    def every_request_is_answered(self, sim: RaftRun) -> str:
        """every request is eventually answered, once a majority of the servers is connected"""
        overdue = [
            client.name
            for client in sim.alive(Client)
            if client.command is not None and sim.now - client.issued_at > OVERDUE_TIMEOUTS * client.request_timeout
        ]
        if not overdue:
            return ""
        problem = f"no response to {abbreviate_list(overdue)} after {OVERDUE_TIMEOUTS} timeouts"
        cause = slow_network_advice(sim)
        return f"{problem}; {cause}" if cause else problem


class RaftInvariants(RaftLiveness):
    """The invariants of `Raft`."""

    invariants = (*RaftLiveness.invariants, linearizable())

    # Invariants (Figure 3)

    @safety(notes.Elected)
    def election_safety(self, sim: RaftRun, noted: Noted[notes.Elected], memory: dict[Any, Any]) -> str:
        """at most one leader can be elected in a given term"""
        term = noted.data.term
        first_leader = memory.setdefault(term, noted.agent)
        if first_leader == noted.agent:
            return ""
        return f"{sim.names[first_leader]} and {sim.names[noted.agent]} both lead term {term}"

    @safety(notes.Received, notes.Elected)
    def leader_append_only(
        self, sim: RaftRun, noted: Noted[notes.Received | notes.Elected], memory: dict[Any, Any]
    ) -> str:
        """a leader never overwrites or deletes entries in its log; it only appends new ones"""
        server = sim.agents[noted.agent]
        assert isinstance(server, Server)
        log = server.log
        term, index, entry = memory.get(server.id, (0, 0, None))  # its last entry at the previous check
        leader_term = server.term if server.raft_state == "leader" else 0
        memory[server.id] = leader_term, log.last, log.entries[-1] if log.entries else None
        if not term or term != server.term or index <= log.start or (index <= log.last and log[index] == entry):
            return ""
        return f"{server.name} deleted or overwrote entry {index} while it was leader of term {term}"

    @safety(notes.Committed, notes.Overwrites)
    def log_matching(
        self, sim: RaftRun, noted: Noted[notes.Committed | notes.Overwrites], memory: dict[Any, Any]
    ) -> str:
        """if two logs contain an entry with the same index and term, then they are identical up to that entry"""
        server = sim.agents[noted.agent]
        assert isinstance(server, Server)
        log = server.log
        if not memory:
            memory["seen"] = SeenEntries()
        checked_up_to = memory.get(noted.agent, 0)
        memory[noted.agent] = log.last
        if checked_up_to >= noted.data.first:  # Entries that were not committed then may have been replaced.
            checked_up_to = noted.data.first - 1
        index = memory["seen"].add(log, checked_up_to if checked_up_to > log.start else log.start)
        if index is None:
            return ""
        return f"{server.name} and another server both have entry {index} of term {log[index].term}, but different logs"

    @safety(notes.Elected)
    def leader_completeness(self, sim: RaftRun, noted: Noted[notes.Elected], memory: dict[Any, Any]) -> str:
        """if an entry is committed in a term, then it is in the logs of the leaders of all later terms"""
        leader = one_of(Server, sim, noted.agent)
        term = noted.data.term
        earlier = [commit for commit_term, commit in counters.commits_by_term(sim).items() if commit_term < term]
        index, entry_term = max(earlier, default=(0, 0))
        if index <= leader.log.start or leader.log.term_at(index) == entry_term:
            return ""
        return f"{leader.name} leads term {term} but lacks committed entry {index} of term {entry_term}"

    @safety(notes.Committed)
    def state_machine_safety(self, sim: RaftRun, noted: Noted[notes.Committed], memory: dict[Any, Any]) -> str:
        """no two servers ever apply different entries at the same index"""
        server = sim.agents[noted.agent]
        assert isinstance(server, Server)
        for index in range(noted.data.first, noted.data.last + 1):
            entry = server.log[index]
            first_applied = memory.setdefault(index, entry)
            if first_applied is not entry and first_applied != entry:
                return f"{sim.names[noted.agent]} applied a different entry at index {index} than another server"
            memory.pop(index - CHECKED_ENTRIES, None)
        return ""

    # Invariants that compare the servers

    @safety(notes.Committed, notes.Installed, only_if=replica_checks.may_be_due)
    def replicas_agree(
        self, sim: RaftRun, noted: Noted[notes.Committed | notes.Installed], memory: dict[Any, Any]
    ) -> str:
        """servers that have applied the same number of entries have the same values, client sessions and members"""
        return replica_checks.check_state_machine(sim, noted, memory)

    @safety(notes.Committed, notes.Installed, notes.Stands, notes.Follows, only_if=replica_checks.may_be_due)
    def commits_are_durable(
        self,
        sim: RaftRun,
        noted: Noted[notes.Committed | notes.Installed | notes.Stands | notes.Follows],
        memory: dict[Any, Any],
    ) -> str:
        """no server that lacks a committed entry could win an election"""
        return replica_checks.check_possible_leaders(sim, noted, memory)

    @safety(notes.Changes, notes.Elected, notes.Stands)
    def quorums_intersect(
        self, sim: RaftRun, noted: Noted[notes.Changes | notes.Elected | notes.Stands], memory: dict[Any, Any]
    ) -> str:
        """every quorum that could elect a new leader overlaps every quorum with which the leader could commit"""
        return replica_checks.check_quorums(sim)

    @safety(notes.Committed, notes.Received, only_if=replica_checks.may_be_due)
    def followers_match(
        self, sim: RaftRun, noted: Noted[notes.Committed | notes.Received], memory: dict[Any, Any]
    ) -> str:
        """a follower has every entry that its leader counts as stored on it"""
        return replica_checks.check_match_indexes(sim, noted)

    @safety(notes.Stands, notes.Elected, notes.Follows, "crash", "restart")
    def votes_are_durable(self, sim: RaftRun, noted: Noted, memory: dict[Any, Any]) -> str:
        """a server's term never decreases, and its vote in a term never changes"""
        return replica_checks.check_votes(sim, noted, memory)

    @sees(Answer)
    def record_answer(self, sim: RaftRun, sender: int, message: Any) -> None:
        replica_checks.record_answer(sim, sender)

    @safety(Asked, Answered)
    def responses_are_current(self, sim: RaftRun, noted: Noted[Asked | Answered], memory: dict[Any, Any]) -> str:
        """a server responds only once it has applied every entry that was committed before the request"""
        return replica_checks.check_response(sim, noted, memory)
