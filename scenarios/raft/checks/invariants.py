"""The liveness and safety invariants of Raft."""

from collections.abc import Iterator
from typing import Any

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list
from engine.checkers.guarantees import linearizable
from engine.declarations.decorators import liveness, one_of, safety, sees
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.events import SENT, SOURCE
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.raft.checks.log_matching import CHECKED_ENTRIES, SeenEntries
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answer, Answered, Asked, Client
from scenarios.raft.protocol.rules import is_up_to_date
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import counters
from scenarios.raft.queries.cluster import current_leader, log_rank, servers, slow_network_advice
from scenarios.raft.queries.requests import open_arrivals
from scenarios.raft.queries.run import RaftRun

STALL_TIMEOUTS = 4  # of a client; they cover an election with several split votes
OVERDUE_TIMEOUTS = 12  # A request that is pending for this many timeouts is overdue.

# To keep long fault-free runs fast, the comparisons of servers check all of the first entries, and then only a sample.
FIRST_ENTRIES = 128
SAMPLE_INTERVAL = 32
SMALL_STORE = 32  # keys and sessions; a state machine of n times this size is compared at every n-th index
KEPT_STORES = 32
KEPT_ANSWERS = 256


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


def _may_be_due(sim: RaftRun, noted: Noted) -> bool:
    """Return whether any of the sampled checks may apply to the server that recorded `noted`."""
    server = sim.agents[noted.agent]
    assert isinstance(server, Server)
    index = server.commit_index
    return _is_due(sim, index) or server.last_applied != index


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

    # Invariants that compare the servers with each other, and with their own past. They expose a bug earlier than those
    # of Figure 3, which only fail once further faults have turned it into a second leader or a lost entry. A fault
    # search therefore needs fewer faults to find it. They say nothing about a run in which a server has misbehaved,
    # because Raft does not promise them there.

    @safety(notes.Committed, notes.Installed, only_if=_may_be_due)
    def replicas_agree(
        self, sim: RaftRun, noted: Noted[notes.Committed | notes.Installed], memory: dict[Any, Any]
    ) -> str:
        """servers that have applied the same number of entries have the same values, client sessions and members"""
        # Compare a server's state machine and configuration with those of the first server at the same index.
        server = one_of(Server, sim, noted.agent)
        store = server.store
        index = server.last_applied
        if not _is_due(sim, index) or index % (1 + (len(store.values) + len(store.sessions)) // SMALL_STORE):
            return ""
        # A new server has no configuration at first, and one from a later entry may still be overwritten.
        members = server.members if server.members.voters and server.members_index <= index else None
        if index not in memory:
            memory[index] = server.name, store.copy(), members
            if len(memory) > KEPT_STORES:
                del memory[min(memory)]
            return ""
        first_name, first_store, first_members = memory[index]
        if store != first_store:
            part = "values" if store.values != first_store.values else "client sessions"
        elif members and first_members and members != first_members:
            part = "members"
        else:
            return ""
        return _violation(sim, f"after entry {index}, the {part} of {server.name} differ from those of {first_name}")

    @safety(notes.Committed, notes.Installed, notes.Stands, notes.Follows, only_if=_may_be_due)
    def commits_are_durable(
        self,
        sim: RaftRun,
        noted: Noted[notes.Committed | notes.Installed | notes.Stands | notes.Follows],
        memory: dict[Any, Any],
    ) -> str:
        """no server that lacks a committed entry could win an election"""
        # Name a server that lacks the newest committed entry, although a quorum would vote for its log (§5.4.1).
        server = one_of(Server, sim, noted.agent)
        if not _is_due(sim, server.commit_index):
            return ""
        index, term = memory.get("committed", (0, 0))
        if isinstance(noted.data, notes.Committed):
            if server.commit_index <= index:
                return ""
            index, term = memory["committed"] = server.commit_index, server.log.term_at(server.commit_index)
        cluster = servers(sim)
        lacking = [other for other in cluster if other.log.start < index and other.log.term_at(index) != term]
        for candidate, _ in _possible_winners(lacking, cluster):
            entry = f"committed entry {index} of term {term}"
            return _violation(sim, f"{candidate.name} lacks {entry}, but could win an election")
        return ""

    @safety(notes.Changes, notes.Elected, notes.Stands)
    def quorums_intersect(
        self, sim: RaftRun, noted: Noted[notes.Changes | notes.Elected | notes.Stands], memory: dict[Any, Any]
    ) -> str:
        """every quorum that could elect a new leader overlaps every quorum with which the leader could commit"""
        # Name a server that could be elected by one quorum while the leader commits with another (§6).
        leader = current_leader(sim)
        if leader is None:
            return ""
        cluster = [server for server in servers(sim) if server is not leader]
        followers = {leader.id, *[server.id for server in cluster if server.term <= leader.term]}
        rivals = [server for server in cluster if server.members != leader.members]
        for rival, votes in _possible_winners(rivals, cluster):
            for voter in sorted(
                votes & followers - {rival.id}
            ):  # Leave the leader every voter that the rival can spare.
                if leader.members.has_vote(voter) and rival.members.is_quorum(votes - {voter}):
                    votes.remove(voter)
            if leader.members.is_quorum(followers - votes):
                return _violation(sim, f"{leader.name} could commit without the quorum that could elect {rival.name}")
        return ""

    @safety(notes.Committed, notes.Received, only_if=_may_be_due)
    def followers_match(
        self, sim: RaftRun, noted: Noted[notes.Committed | notes.Received], memory: dict[Any, Any]
    ) -> str:
        """a follower has every entry that its leader counts as stored on it"""
        # Compare a leader's match indexes with the logs of its followers, unless they have moved to a later term.
        leader = one_of(Server, sim, noted.agent)
        if leader.raft_state != "leader" or not _is_due(sim, leader.commit_index):
            return ""
        for peer, index in leader.match_index.items():
            follower = one_of(Server, sim, peer)
            if follower.term > leader.term or index <= max(follower.log.start, leader.log.start):
                continue
            if index > follower.log.last or follower.log.term_at(index) != leader.log.term_at(index):
                return _violation(
                    sim, f"{leader.name} counts entry {index} as stored on {follower.name}, which lacks it"
                )
        return ""

    @safety(notes.Stands, notes.Elected, notes.Follows, "crash", "restart")
    def votes_are_durable(self, sim: RaftRun, noted: Noted, memory: dict[Any, Any]) -> str:
        """a server's term never decreases, and its vote in a term never changes"""
        # Compare the term and vote of a server with those at the previous check. An election checks all servers.
        for server in servers(sim) if isinstance(noted.data, notes.Elected) else [sim.agents[noted.agent]]:
            if not isinstance(server, Server):
                continue
            term, vote = memory.get(server.id, (0, NOBODY))
            memory[server.id] = server.term, server.voted_for
            if server.term < term:
                return _violation(sim, f"{server.name} went back from term {term} to term {server.term}")
            if server.term == term and vote not in (NOBODY, server.voted_for):
                return _violation(
                    sim, f"{server.name} voted for {sim.name_of(vote)} in term {term}, but lost that vote"
                )
        return ""

    @sees(Answer)
    def record_answer(self, sim: RaftRun, sender: int, message: Any) -> None:
        """Record how many entries a server has applied when it sends a response, for `responses_are_current`."""
        last_applied = one_of(Server, sim, sender).last_applied
        if _is_due(sim, last_applied):
            applied = sim.meters.tables.setdefault("applied at answer", {})
            applied[_answer_key(sender, sim.now)] = (last_applied,)
            if len(applied) > KEPT_ANSWERS:
                del applied[next(iter(applied))]

    @safety(Asked, Answered)
    def responses_are_current(self, sim: RaftRun, noted: Noted[Asked | Answered], memory: dict[Any, Any]) -> str:
        """a server responds only once it has applied every entry that was committed before the request"""
        # Compare the entries behind a response with those that were committed before its request (thesis §6.4).
        if isinstance(noted.data, Asked):
            memory[noted.agent] = counters.COMMITTED.value(sim)
            return NOT_CHECKED
        delivery = sim.trace.ring.at(noted.index)
        assert delivery is not None
        server = delivery[SOURCE]
        committed = memory[noted.agent]
        answers = sim.meters.tables.get("applied at answer", {})
        (applied,) = answers.get(_answer_key(server, delivery[SENT]), (committed,))
        if applied >= committed:
            return ""
        response = f"{sim.names[server]} answered {sim.names[noted.agent]} as of entry {applied}"
        return _violation(sim, f"{response}, but entry {committed} was committed before the request")


def _possible_winners(candidates: list[Server], voters: list[Server]) -> Iterator[tuple[Server, set[int]]]:
    """Yield `candidates` whose log a quorum of `voters` would vote for, each with the ids of all who would.

    Among the candidates with one configuration, it is enough to try the one with the most up-to-date log.
    """
    strongest = {server.members_index: server for server in sorted(candidates, key=log_rank) if server.can_campaign}
    for candidate in strongest.values():
        votes = {voter.id for voter in voters if is_up_to_date(candidate.last_entry, voter.last_entry)}
        if candidate.members.is_quorum(votes):
            yield candidate, votes


def _answer_key(server: int, time: int) -> int:
    """Combine a server's id and a time into one number, because the keys of a meter table are integers."""
    return time << 32 | server


def _is_due(sim: RaftRun, index: int) -> bool:
    return index <= FIRST_ENTRIES or index % SAMPLE_INTERVAL == 0 or bool(sim.commands)


def _violation(sim: RaftRun, detail: str) -> str:
    """Return `detail`, or an empty string if the run is outside Raft's fault model."""
    return "" if sim.lifecycle.misbehaved else detail
