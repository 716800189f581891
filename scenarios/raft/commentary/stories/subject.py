"""The base of Raft's stories: a subject that the main view marks, and the stops that several stories share."""

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, violation_stop
from engine.runtime.events import SOURCE
from engine.runtime.trace.trace import Noted
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.counters import leaders_by_term
from scenarios.raft.queries.electorate import count_reachable
from scenarios.raft.queries.run import RaftRun

GUARANTEE = "No committed entry was lost"
STORED_BY_QUORUM = f"a {QUORUM} stores each one"
STAGE_TIMEOUTS = 10  # request timeouts that a stage may take
PATIENCE_TIMEOUTS = 5  # request timeouts after which a story continues without an event that may never come


class RaftStory(Story):
    """Follows a server and, once there is one, an entry."""

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        self.server = NOBODY
        self.entry = 0
        """The index of the entry that the latest stop is about, or 0."""
        self.entry_label = ""
        """The label of that entry. Like a stop, it is in the past tense."""

    def stage_timeout(self, sim: RaftRun) -> int:
        return max(super().stage_timeout(sim), STAGE_TIMEOUTS * sim.params.request_timeout)

    def has_waited(self, sim: RaftRun, timeouts: int = PATIENCE_TIMEOUTS) -> bool:
        """Return whether this many request `timeouts` have passed since the latest stop."""
        return sim.now - sim.fault_log.stories.stops[-1].time >= timeouts * sim.params.request_timeout

    def mark_entry(self, index: int, label: str) -> None:
        self.entry, self.entry_label = index, label

    def take_leader_commits(self, sim: RaftRun) -> list[Noted[notes.Committed]]:
        """Return the commits by leaders since the last call."""
        leaders = leaders_by_term(sim)
        return [note for note in self.take(notes.Committed) if leaders.get(note.data.term) == (note.agent,)]

    def tell_step_down(self, sim: RaftRun, step: Noted[notes.StepsDown], remark: str = "") -> StoryStop:
        """Return the stop for a step-down. `remark` follows if a higher term caused it. The story hears `NewTerm`."""
        event, message = f"{sim.names[step.agent]} stepped down", sim.trace.raw_event(step.index)
        if message and self.first(notes.NewTerm, lambda note: note.index == step.index):
            sender, term = sim.names[message[SOURCE]], f"the higher term {step.data.term:,}"
            brief = f"{event}, because {sender} had {term}."
            return StoryStop(f"{brief} {remark}".rstrip(), brief, step)
        return StoryStop(f"{event}: {step.data.why}.", note=step)

    def tell_stuck_entry(self, sim: RaftRun, leader: Server) -> StoryStop | None:
        """Return the stop for the first new entry of a `leader` without a majority, once all whom it reaches have it.

        An older entry would not do, because its acks may be in flight. The story hears `Received`.
        """
        received = self.first(notes.Received, lambda note: (note.agent, note.data.term) == (leader.id, leader.term))
        if received is None or leader.raft_state != "leader":
            return None
        index, acks, needed = received.data.entry, count_reachable(sim, leader), leader.members.quorum_size
        if not acks <= sum([leader.match_index.get(voter, 0) >= index for voter in leader.members.voters]) < needed:
            return None
        self.server = leader.id
        self.mark_entry(index, f"{leader.name} could not commit it")
        return StoryStop(
            f"{leader.name} accepted entry {index:,} in term {leader.term:,}, but could not commit it: it got only "
            f"{acks:,} of {needed:,} necessary acks.",
            f"{leader.name} could not commit entry {index:,}: it got {acks:,} of {needed:,} acks.",
        )


def conclude(sim: RaftRun, reason: str, brief: str) -> StoryStop:
    """Return the last stop: the guarantee as checked in this run, with the clause `reason` for it."""
    return violation_stop(sim) or StoryStop(f"{GUARANTEE}, because {reason}.", brief, tone="good", is_ending=True)


def conclude_with_harm(sim: RaftRun, rule: str, brief: str) -> StoryStop:
    """Return the last stop of a lasting fault: the `rule` that renews its harm."""
    return violation_stop(sim) or StoryStop(rule, brief, tone="warn", is_ending=True)


def server_of(sim: RaftRun, agent: int) -> Server:
    return one_of(Server, sim, agent)


def describe_commit(sim: RaftRun, commit: Noted[notes.Committed]) -> tuple[str, str]:
    """Return the clauses for a leader's commit, and for the servers that it had to wait for."""
    leader = server_of(sim, commit.agent)
    members = leader.members
    quorum = f"a {QUORUM}" if members.old else f"{members.quorum_size:,} of {plural(len(members.voters), 'server')}"
    return f"{leader.name} committed entry {commit.data.last:,}", f"{quorum} confirmed it"


def describe_timeouts(server: Server) -> str:
    return f"{format_span(server.min_election_timeout)} to {format_span(server.max_election_timeout)}"
