"""The states that hold up the work of a Raft cluster, and the responses that a lasting fault repeats."""

from collections.abc import Iterator
from functools import partial

from engine.base.plural import list_names, plural
from engine.declarations.obstacles import Obstacle, Reach, Repetition
from engine.views.stopped import running
from scenarios.raft.commentary.why import agents, clients, replication, status
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.rules import QUORUM, quorum_size
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import count_new_leaders, winnable_terms
from scenarios.raft.queries.electorate import (
    are_votes_late,
    best_connected_loser,
    could_win,
    count_failed_elections,
    count_reachable,
    disruptors,
    is_election_due,
    latest_winner,
    running_voters,
)
from scenarios.raft.queries.run import RaftRun

TOO_MANY_CANDIDATES = 6  # With this many at once, nearly every vote is split.
REPEATED_FAILURES = 2  # of elections in a row. A single split vote is normal.

# Neither counts the elections of a server that is cut off, which starts many that disturb nobody.
PATTERNS = (
    Repetition("Leaders keep falling", "new leader", count_new_leaders),
    Repetition("Elections keep repeating", "election", lambda sim: len(winnable_terms(sim))),
)


def obstacles(sim: RaftRun) -> Iterator[Obstacle]:
    """Yield the states that hold up the requests, the worst first."""
    leader = cluster.current_leader(sim)
    if leader is None or not sim.is_up(leader.id):
        yield Obstacle(Reach.ALL, partial(_no_leader_texts, sim), status.no_leader)
    elif cluster.can_commit(sim, leader):
        yield from _obstacles_despite(sim, leader)
    elif leader.transfer_target == NOBODY:
        yield Obstacle(Reach.ALL, partial(_no_quorum_texts, sim, leader), partial(status.no_quorum, leader=leader))


def _obstacles_despite(sim: RaftRun, leader: Server) -> Iterator[Obstacle]:
    """Yield the obstacles of a cluster whose `leader` can commit."""
    running_clients = running(sim, Client)
    if not running_clients:
        texts = "No client runs, so no request arrives", "No client runs"
        yield Obstacle(Reach.ALL, lambda: texts, partial(replication.commit_wait, leader=leader))
    elif cut_off := cluster.cut_off_clients(sim, leader):
        yield Obstacle(
            Reach.ALL if len(cut_off) == len(running_clients) else Reach.SOME,
            partial(_cut_off_texts, sim, cut_off, leader),
            partial(clients.cut_off, client=cut_off[0], leader=leader),
            agents=tuple([client.id for client in cut_off]),
        )
    elif stopped := cluster.stopped_clients(sim):
        yield Obstacle(
            Reach.SOME,
            partial(_stopped_client_texts, len(running_clients), len(stopped)),
            partial(agents.stopped_agent, agent=stopped[0]),
            agents=tuple([client.id for client in stopped]),
        )
    if deaf := disruptors(sim, leader):
        reason = partial(status.next_election, followers=deaf[:1])
        yield Obstacle(Reach.SLOWS, partial(_disruptor_texts, deaf[0], leader), reason)


def _no_leader_texts(sim: RaftRun) -> tuple[str, ...]:
    if best := best_connected_loser(sim):
        brief, shortage = "No leader can be elected", _describe_shortage(sim, best)
        return f"{brief}: {shortage}, and {_describe_quorum(best)}", f"{brief}: {shortage}", brief
    brief = "No running leader" if cluster.current_leader(sim) else "No leader"
    with_term = f"{brief} · term {max([server.term for server in running_voters(sim)]):,}"
    advice = cluster.slow_network_advice(sim)
    if are_votes_late(sim):
        late = f"{brief}: the votes arrive too late"
        return *([f"{late}, because {advice}"] if advice else []), late, brief
    if advice:
        return f"{brief} · {advice}", with_term, brief
    deposed = latest_winner(sim)
    if deposed and could_win(sim, deposed) and (deaf := disruptors(sim, deposed)):
        return f"{brief}: {deaf[0].name} forces elections", brief
    texts = _failure_texts(sim, brief) or (with_term, brief)
    if (candidates := len(cluster.running_candidates(sim))) >= TOO_MANY_CANDIDATES:
        return f"{brief} · {candidates} candidates at once: widen election_timeout", *texts
    return texts


def _failure_texts(sim: RaftRun, state: str) -> tuple[str, ...]:
    """Return the wordings of elections that keep failing in this `state`, or none if they do not."""
    count = count_failed_elections(sim)
    failures = f"{count:,} elections have failed"
    return (f"{state}: {failures}", failures) if count >= REPEATED_FAILURES else ()


def _no_quorum_texts(sim: RaftRun, leader: Server) -> tuple[str, ...]:
    """Say whether the leader lacks a majority for its requests, for their replies, or for its term."""
    if is_election_due(sim) and (failures := _failure_texts(sim, f"The {QUORUM} has no leader")):
        return failures
    supporting = cluster.supporters(sim, leader)
    voters = set(leader.members.voters_without_quorum(supporting) or ())
    needed = quorum_size(len(voters))
    reached = voters & cluster.reached_members(sim, leader)
    answering = voters & {server.id for server in cluster.reachable_members(sim, leader)}
    if len(reached) < needed:
        cause = f"it reaches {len(reached)}/{len(voters)} voters and needs {needed}"
    elif len(answering) < needed:
        others = answering - {leader.id}
        heard = f"only {len(others)}" if others else "none"
        cause = f"it reaches {len(reached)}/{len(voters)} voters, but hears from {heard}"
    else:
        later = len(answering - supporting)
        cause = f"{later}/{len(voters)} voters {'is' if later == 1 else 'are'} in a later term"
    brief = f"Leader {leader.name} cannot commit"
    return f"{brief}: {cause}", brief


def _cut_off_texts(sim: RaftRun, cut_off: list[Client], leader: Server) -> tuple[str, ...]:
    verb = "hear" if any(sim.network.is_open(client.id, leader.id) for client in cut_off) else "reach"
    names = list_names([client.name for client in cut_off])
    return (
        f"{names} cannot {verb} the leader {leader.name}, and can get no answer",
        f"{names if len(cut_off) == 1 else plural(len(cut_off), 'client')} can get no answer",
    )


def _stopped_client_texts(active: int, stopped: int) -> tuple[str, ...]:
    share = f"{active:,} of {active + stopped:,} clients"
    return f"Requests come from only {share}", f"Requests from {share}"


def _disruptor_texts(server: Server, leader: Server) -> tuple[str, ...]:
    return f"{server.name} cannot hear {leader.name}, so it forces elections", f"{server.name} forces elections"


def describe_reach(sim: RaftRun, server: Server) -> str:
    """Return the voters on the side of `server`, as in `3 of 5 servers`."""
    return f"{count_reachable(sim, server):,} of {plural(len(server.members.voters), 'server')}"


def _describe_quorum(server: Server) -> str:
    """Return a clause on the voters that `server` needs, as in `a majority needs 3`."""
    if server.members.old:
        return f"joint consensus needs a {QUORUM} of both configurations"
    return f"a {QUORUM} needs {server.members.quorum_size:,}"


def _describe_shortage(sim: RaftRun, best: Server) -> str:
    """Return a clause on the voters that `best` reaches, which are too few."""
    reach, voters = describe_reach(sim, best), len(running_voters(sim))
    if not voters:
        return "no server runs"
    if count_reachable(sim, best) == voters:
        return f"only {reach} {'runs' if voters == 1 else 'run'}"
    if count_reachable(sim, best) == 1:
        return "no two servers can exchange messages"
    return f"at most {reach} can reach each other"
