"""Invariants that compare the servers with each other, and with their own past.

They expose a bug earlier than those of Figure 3, which only fail once further faults have turned it into a second
leader or a lost entry. A fault search therefore needs fewer faults to find it. They say nothing about a run in which
a server has misbehaved, because Raft does not promise them there.
"""

from collections.abc import Iterator
from typing import Any

from engine.declarations.decorators import one_of
from engine.runtime.events import SENT, SOURCE
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answered, Asked
from scenarios.raft.protocol.rules import is_up_to_date
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import current_leader, log_rank, servers
from scenarios.raft.queries.counters import COMMITTED
from scenarios.raft.queries.run import RaftRun

# To keep long fault-free runs fast, they check all of the first entries, and then only a sample.
FIRST_ENTRIES = 128
SAMPLE_INTERVAL = 32
SMALL_STORE = 32  # keys and sessions; a state machine of n times this size is compared at every n-th index
KEPT_STORES = 32
KEPT_ANSWERS = 256


def may_be_due(sim: RaftRun, noted: Noted) -> bool:
    """Return whether any of the sampled checks may apply to the server that recorded `noted`."""
    server = sim.agents[noted.agent]
    assert isinstance(server, Server)
    index = server.commit_index
    return _is_due(sim, index) or server.last_applied != index


def check_state_machine(sim: RaftRun, noted: Noted, memory: dict[Any, Any]) -> str:
    """Compare a server's state machine and configuration with those of the first server at the same index."""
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


def check_possible_leaders(sim: RaftRun, noted: Noted, memory: dict[Any, Any]) -> str:
    """Name a server that lacks the newest committed entry, although a quorum would vote for its log (§5.4.1)."""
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


def check_quorums(sim: RaftRun) -> str:
    """Name a server that could be elected by one quorum while the leader commits with another (§6)."""
    leader = current_leader(sim)
    if leader is None:
        return ""
    cluster = [server for server in servers(sim) if server is not leader]
    followers = {leader.id, *[server.id for server in cluster if server.term <= leader.term]}
    rivals = [server for server in cluster if server.members != leader.members]
    for rival, votes in _possible_winners(rivals, cluster):
        for voter in sorted(votes & followers - {rival.id}):  # Leave the leader every voter that the rival can spare.
            if leader.members.has_vote(voter) and rival.members.is_quorum(votes - {voter}):
                votes.remove(voter)
        if leader.members.is_quorum(followers - votes):
            return _violation(sim, f"{leader.name} could commit without the quorum that could elect {rival.name}")
    return ""


def _possible_winners(candidates: list[Server], voters: list[Server]) -> Iterator[tuple[Server, set[int]]]:
    """Yield `candidates` whose log a quorum of `voters` would vote for, each with the ids of all who would.

    Among the candidates with one configuration, it is enough to try the one with the most up-to-date log.
    """
    strongest = {server.members_index: server for server in sorted(candidates, key=log_rank) if server.can_campaign}
    for candidate in strongest.values():
        votes = {voter.id for voter in voters if is_up_to_date(candidate.last_entry, voter.last_entry)}
        if candidate.members.is_quorum(votes):
            yield candidate, votes


def check_match_indexes(sim: RaftRun, noted: Noted) -> str:
    """Compare a leader's match indexes with the logs of its followers, unless they have moved to a later term."""
    leader = one_of(Server, sim, noted.agent)
    if leader.raft_state != "leader" or not _is_due(sim, leader.commit_index):
        return ""
    for peer, index in leader.match_index.items():
        follower = one_of(Server, sim, peer)
        if follower.term > leader.term or index <= max(follower.log.start, leader.log.start):
            continue
        if index > follower.log.last or follower.log.term_at(index) != leader.log.term_at(index):
            return _violation(sim, f"{leader.name} counts entry {index} as stored on {follower.name}, which lacks it")
    return ""


def check_votes(sim: RaftRun, noted: Noted, memory: dict[Any, Any]) -> str:
    """Compare the term and vote of a server with those at the previous check. An election checks all servers."""
    for server in servers(sim) if isinstance(noted.data, notes.Elected) else [sim.agents[noted.agent]]:
        if not isinstance(server, Server):
            continue
        term, vote = memory.get(server.id, (0, NOBODY))
        memory[server.id] = server.term, server.voted_for
        if server.term < term:
            return _violation(sim, f"{server.name} went back from term {term} to term {server.term}")
        if server.term == term and vote not in (NOBODY, server.voted_for):
            return _violation(sim, f"{server.name} voted for {sim.name_of(vote)} in term {term}, but lost that vote")
    return ""


def record_answer(sim: RaftRun, sender: int) -> None:
    """Record how many entries a server has applied when it sends a response, for `check_response`."""
    last_applied = one_of(Server, sim, sender).last_applied
    if _is_due(sim, last_applied):
        applied = sim.meters.tables.setdefault("applied at answer", {})
        applied[_answer_key(sender, sim.now)] = (last_applied,)
        if len(applied) > KEPT_ANSWERS:
            del applied[next(iter(applied))]


def check_response(sim: RaftRun, noted: Noted[Asked | Answered], memory: dict[Any, Any]) -> str:
    """Compare the entries behind a response with those that were committed before its request (thesis §6.4)."""
    if isinstance(noted.data, Asked):
        memory[noted.agent] = COMMITTED.value(sim)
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


def _answer_key(server: int, time: int) -> int:
    """Combine a server's id and a time into one number, because the keys of a meter table are integers."""
    return time << 32 | server


def _is_due(sim: RaftRun, index: int) -> bool:
    return index <= FIRST_ENTRIES or index % SAMPLE_INTERVAL == 0 or bool(sim.commands)


def _violation(sim: RaftRun, detail: str) -> str:
    """Return `detail`, or an empty string if the run is outside Raft's fault model."""
    return "" if sim.lifecycle.misbehaved else detail
