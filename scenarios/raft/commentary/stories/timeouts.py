"""Says why a server's election timer ran out, and which lasting fault makes that happen again."""

from enum import StrEnum, auto

from engine.base.commands.values import format_percent
from engine.base.duration import NEVER, format_span
from engine.base.plural import plural
from engine.declarations.stories import StoryStop
from engine.runtime.trace.trace import Noted
from scenarios.raft.commentary.stories.subject import conclude_with_harm, describe_timeouts
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.electorate import disruptors, quorum_round_trip
from scenarios.raft.queries.run import RaftRun


class Silence(StrEnum):
    """The reason why a server got no heartbeat in time. The last three are adjectives for the heartbeats."""

    NO_LEADER = auto()
    FAST_CLOCK = auto()
    BLOCKED = auto()
    LOST = auto()
    LATE = auto()


def silence_of(sim: RaftRun, candidate: Server, leader: Server | None) -> Silence:
    """Return why `candidate` timed out. `leader` is the server that sent heartbeats until then, if any did."""
    if leader is None or leader is candidate or not sim.is_up(leader.id):
        return Silence.NO_LEADER
    if not sim.network.is_open(leader.id, candidate.id):
        return Silence.BLOCKED
    if candidate.ctx.drift > 0:
        return Silence.FAST_CLOCK
    return Silence.LOST if sim.network.link_settings(leader.id, candidate.id).loss else Silence.LATE


def describe_candidacy(sim: RaftRun, stands: Noted[notes.Stands]) -> str:
    """Return a clause such as `s4 started an election`."""
    return f"{sim.names[stands.agent]} started {'a pre-vote' if stands.data.tentative else 'an election'}"


def tell_timeout(sim: RaftRun, stands: Noted[notes.Stands], silence: Silence, timeout: int = 0) -> StoryStop:
    """Return the stop for the start of an election. `timeout` (µs) is the one that ran out, or 0 if it is unknown."""
    event = describe_candidacy(sim, stands)
    in_term = f"{event} for term {stands.data.term:,}"
    if sim.trace.is_command(stands.index):
        return StoryStop(f"{in_term}, on command.", note=stands)
    if silence is Silence.FAST_CLOCK:
        text = f"{in_term}, because a fast clock shortens the election timeout."
        return StoryStop(text, f"{event}, because its clock ran fast.", stands)
    if silence is Silence.NO_LEADER:
        wait = format_span(timeout) if timeout else "too long"
        text = f"{event}: it heard no leader for {wait}. Random timeouts let one server go first."
        return StoryStop(text, f"{event}, because it heard from no leader.", stands)
    text = f"{in_term}, because {silence} heartbeats look like a crashed leader."
    return StoryStop(text, f"{event}: {silence} heartbeats look like a crash.", stands)


def tell_repetition(sim: RaftRun, server: Server, silence: Silence, leader: Server) -> StoryStop | None:
    """Return the rule by which `server`, or another, starts one election after the other, or else None."""
    if deaf := disruptors(sim, leader):
        name = deaf[0].name
        return conclude_with_harm(
            sim,
            f"{name} deposes each leader that it cannot hear, since each timeout raises its term. PreVote prevents it.",
            f"{name} deposes leaders, because each timeout raises its term.",
        )
    if silence is Silence.LOST and (loss := describe_loss(sim, leader)):
        timeout = (server.min_election_timeout + server.max_election_timeout) // 2
        misses = plural(max(1, timeout // server.heartbeat_interval), "lost heartbeat")
        return conclude_with_harm(
            sim,
            f"At {loss}, elections can repeat: a follower times out after about {misses} in a row.",
            f"A follower times out after about {misses} in a row.",
        )
    if silence is Silence.LATE and server.min_election_timeout < (round_trip := quorum_round_trip(sim, server)) < NEVER:
        return conclude_with_harm(
            sim,
            f"Elections can repeat: {server.name} needs a round trip of {format_span(round_trip)} for votes, but times "
            f"out after {describe_timeouts(server)}.",
            f"Elections can repeat: votes take {format_span(round_trip)}, and {server.name} may time out.",
        )
    return None


def describe_loss(sim: RaftRun, server: Server) -> str:
    """Return the highest loss on the open links from `server` to other voters, as in `40% loss`, or an empty string."""
    peers = [peer for peer in server.members.voters if peer != server.id and sim.network.is_open(server.id, peer)]
    loss = max([sim.network.link_settings(server.id, peer).loss or 0 for peer in peers], default=0)
    return f"{format_percent(loss)} loss" if loss else ""
