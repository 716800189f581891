"""The base of Raft's stories: a subject that the main view marks, and the guarantee."""

from __future__ import annotations

from engine.base.duration import MILLISECOND, format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, violation_stop
from engine.runtime.events import SOURCE
from engine.runtime.trace.trace import Noted
from engine.views.stopped import running
from scenarios.common.silence import can_exchange
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answered, Client
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import COMMITTED, leaders_by_term
from scenarios.raft.queries.run import RaftRun

GUARANTEE = "No committed entry was lost"
DISRUPTION_RULE = "Any higher term deposes a leader, even a healthy one. PreVote (prevote=yes) prevents that."
STAGE_TIMEOUTS = 10  # request timeouts that a stage may take
RETRY_TIMEOUTS = 6  # request timeouts for which a conclusion waits for the clients to find the leader
SHORTEST_SPAN_US = 10 * MILLISECOND  # that a sentence states


class RaftStory(Story):
    """Follows a server and, once there is one, an entry."""

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        self.server = self.leader = NOBODY
        self.entry = 0
        """The index of the entry that the latest stop is about, or 0."""
        self.entry_label = ""
        self.committed = COMMITTED.value(sim)
        """The highest index that was committed at the start."""

    def stage_timeout(self, sim: RaftRun) -> int:
        return max(super().stage_timeout(sim), STAGE_TIMEOUTS * sim.params.request_timeout)

    def has_waited_long(self, sim: RaftRun) -> bool:
        """Return whether the present stage has used half of its time, so that the story should end without it."""
        return sim.now - sim.fault_log.stories.stops[-1].time >= self.stage_timeout(sim) // 2

    def mark_entry(self, index: int, label: str) -> None:
        self.entry, self.entry_label = index, label

    def take_leader_commits(self, sim: RaftRun) -> list[Noted[notes.Committed]]:
        """Return the commits by leaders since the last call."""
        return [note for note in self.take(notes.Committed) if _is_by_leader(sim, note)]

    def answers_since(self, sim: RaftRun, time: int) -> list[Noted[Answered]] | None:
        """Return the answers since `time` (µs), or None while a client has yet to find the leader `self.leader`.

        A client that has timed out on the way must get its answer too. The story must hear `Answered`.
        """
        answers = [note for note in self.notes(Answered) if note.time >= time]
        clients = [client for client in running(sim, Client) if can_exchange(sim, client.id, self.leader)]
        late_before = max(time, sim.now - sim.params.request_timeout + 1)
        is_waiting = any(one.command and (one.issued_at < late_before or one.leader != self.leader) for one in clients)
        is_due = is_waiting or (clients and sim.scenario.is_endless and not answers)
        return None if is_due and sim.now < time + RETRY_TIMEOUTS * sim.params.request_timeout else answers

    def describe_step_down(self, sim: RaftRun, step: Noted[notes.StepsDown], *, is_past: bool = False) -> str:
        """Return why a leader has stepped down. The story must hear `NewTerm`."""
        reason, message = step.data.why, sim.trace.raw_event(step.index)
        if message and self.first(notes.NewTerm, lambda note: note.index == step.index):
            sender, has = sim.names[message[SOURCE]], "had" if is_past else "has"
            reason = f"a message from {sender} {has} the higher term {step.data.term:,}"
        return f"{sim.names[step.agent]} {'has stepped' if is_past else 'steps'} down: {reason}."

    def conclude(self, sim: RaftRun, reason: str, cost: str, brief_cost: str = "") -> StoryStop:
        """Return the last stop: the guarantee as checked in this run, the clause `reason` for it, and the `cost`."""
        return violation_stop(sim, cost) or StoryStop(
            fitting_text(f"{GUARANTEE}: {reason}. {cost}", f"{GUARANTEE}. {cost}"),
            fitting_brief(f"{GUARANTEE}. {brief_cost or cost}", f"{GUARANTEE}."),
            tone="good",
            is_ending=True,
        )

    def conclude_outage(self, sim: RaftRun, reason: str, last_commit: int) -> StoryStop:
        """Return the last stop of an outage that has lasted since the time `last_commit` (µs)."""
        duration = describe_span(sim.now - last_commit)
        stop = self.conclude(sim, reason, f"Nothing has been committed for {duration}.")
        return stop._replace(tone="warn", names_harm=True) if stop.tone == "good" else stop


def server_of(sim: RaftRun, agent: int) -> Server:
    return one_of(Server, sim, agent)


def _is_by_leader(sim: RaftRun, note: Noted[notes.Committed]) -> bool:
    return leaders_by_term(sim).get(note.data.term) == (note.agent,)


def last_commit_time(sim: RaftRun, before_event: int) -> int:
    """Return the time (µs) of a leader's latest commit before an event, or else that of the oldest note."""
    time = sim.now
    for note in reversed(sim.trace.notes):
        time = note.time
        if note.index < before_event and isinstance(note.data, notes.Committed) and _is_by_leader(sim, note):
            break
    return time


def count_copies(sim: RaftRun, leader: Server, index: int) -> int:
    """Return the number of voters that `leader` knows to have stored the entry `index`."""
    return sum([leader.match_index.get(voter, 0) >= index for voter in leader.members.voters])


def count_possible_acks(sim: RaftRun, leader: Server, index: int) -> int:
    """Return the number of voters that have acknowledged the entry `index`, or can still do so."""
    reachable = {member.id for member in cluster.reachable_members(sim, leader)}
    return sum([voter in reachable or leader.match_index.get(voter, 0) >= index for voter in leader.members.voters])


def awaits_acks(sim: RaftRun, leader: Server) -> bool:
    """Return whether a voter within reach of `leader` has yet to acknowledge its first uncommitted entry."""
    index = leader.commit_index + 1
    return index <= leader.log.last and count_copies(sim, leader, index) < count_possible_acks(sim, leader, index)


def describe_ack_limit(sim: RaftRun, leader: Server, index: int) -> str:
    """Return why `leader` cannot commit the entry `index`, as in `it needs 3 acks, and can get only 2`."""
    return f"it needs {leader.members.quorum_size:,} acks, and can get only {count_possible_acks(sim, leader, index):,}"


def describe_span(duration: int) -> str:
    """Format a `duration` (µs), which may be too short for `format_span`."""
    return format_span(duration) if duration >= SHORTEST_SPAN_US else f"under {format_span(SHORTEST_SPAN_US)}"


def describe_longest_wait(sim: RaftRun, answers: list[Noted[Answered]]) -> str:
    answer = max(answers, key=lambda note: note.data.waited)
    return f"{sim.names[answer.agent]} got its answer after {describe_span(answer.data.waited)}"


def describe_timeouts(server: Server) -> str:
    return f"{format_span(server.min_election_timeout)} to {format_span(server.max_election_timeout)}"
