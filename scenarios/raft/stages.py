"""The stages in which Raft recovers from a fault."""

from engine.declarations.stages import Response, Stage, Stages
from engine.simulation import Simulation
from scenarios.raft import cluster, notes
from scenarios.raft.server import Server
from scenarios.raft.stores import Answered


def _was_leader(sim: Simulation, agent: int) -> bool:
    """Return whether no other server than `agent` leads. A server that has crashed has lost its state."""
    leader = cluster.current_leader(sim)
    return isinstance(sim.agents[agent], Server) and (leader is None or leader.id == agent)


def describe_normal(sim: Simulation) -> str:
    """Return the leader, if every other server follows it and has its log."""
    leader, servers = cluster.current_leader(sim), cluster.servers(sim)
    if leader is None:
        return ""
    followers = [server for server in servers if server is not leader]
    state = "follower", leader.term, cluster.last_entry(leader)
    if any((server.raft_state, server.term, cluster.last_entry(server)) != state for server in followers):
        return ""
    return f"all servers follow {leader.name}"


ELECTION = Response(
    detection=Stage(notes.Stands, watch="A candidate collects a majority of the votes."),
    response=Stage(
        notes.Elected,
        "{response.who} won term {response.term} with {response.votes} of {response.voters} votes",
        watch="The clients find the new leader.",
        title="Skip to the election",
    ),
    work=Stage(
        Answered,
        "{work.who} got the first answer since {response.who} won",
        watch="The old leader falls behind.",
        title="Skip to the first reply",
    ),
    is_due=_was_leader,
)

STAGES = Stages((ELECTION,), describe_normal)
