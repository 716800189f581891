"""The stories in which a majority elects a new leader."""

from typing import ClassVar

from engine.base.plural import plural
from engine.declarations.notes import Note
from engine.declarations.responses import MAX_STOPS
from engine.declarations.stories import Effect, StoryStop, stage
from engine.runtime.events import MESSAGE
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange, stop_verb
from scenarios.raft.commentary.obstacles import REPEATED_FAILURES, describe_reach
from scenarios.raft.commentary.stories.subject import (
    GUARANTEE,
    RaftStory,
    conclude,
    conclude_with_harm,
    describe_commit,
    server_of,
)
from scenarios.raft.commentary.stories.timeouts import Silence, describe_loss, silence_of, tell_repetition, tell_timeout
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.messages import TimeoutNow
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import leaders_by_term
from scenarios.raft.queries.electorate import (
    could_win,
    count_failed_elections,
    count_reachable,
    disruptors,
    is_election_due,
    latest_winner,
    running_voters,
)
from scenarios.raft.queries.run import RaftRun

STALE_REQUEST_TIMEOUTS = 2  # request timeouts for which a story waits for a client to reach the old leader


class Election(RaftStory):
    """A timer runs out, a majority votes, and the new leader commits."""

    cues: ClassVar[tuple[type[Note], ...]] = (notes.Stands,)
    hears = (notes.Stands, notes.NewTerm, notes.StepsDown, notes.Elected, notes.Committed, notes.Received)
    usual_plan: ClassVar[tuple[str, ...]] = ("timeout", "vote", "commit", "outcome")

    def __init__(self, sim: RaftRun, leader: Server | None = None) -> None:
        super().__init__(sim)
        self.server = self.old = leader.id if leader else NOBODY
        self.disruptors = [server.id for server in disruptors(sim, leader)] if leader else []
        self.candidate, self.silence = NOBODY, Silence.NO_LEADER  # the first server to time out, and why it did
        self.timers: dict[int, tuple[int, int]] = {}  # by server: the duration and the end of its election timeout
        self.term = 0  # of the latest stop
        self.first_commit: Noted[notes.Committed] | None = None  # by a leader that was elected since the start
        self._read_timers(sim)

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Election | None:
        return cls(sim) if is_election_due(sim) else None

    @classmethod
    def at_cue(cls, sim: RaftRun, change: FaultOrRepair, cue: Noted[notes.Stands]) -> Election | None:
        """Return the story if a server has timed out, and `change` can be the reason."""
        event, candidate = sim.trace.raw_event(cue.index), server_of(sim, cue.agent)
        is_asked_for = sim.trace.is_command(cue.index) or (event and isinstance(event[MESSAGE], TimeoutNow))
        has_server = not change.agents or any(isinstance(sim.agents[agent], Server) for agent in change.agents)
        if is_asked_for or cue.data.tentative or change.effect is Effect.DUPLICATES or not has_server:
            return None
        leader = cluster.current_leader(sim)
        is_apart = leader and cluster.can_commit(sim, leader) and not can_exchange(sim, leader.id, candidate.id)
        if is_apart or not could_win(sim, candidate):
            return None
        story = cls(sim)
        story.silence = silence_of(sim, candidate, leader)
        del story.timers[candidate.id]  # it has drawn its next timeout
        return story

    def follow(self, sim: RaftRun) -> None:
        terms = {elected.data.term for elected in self.notes(notes.Elected)}
        commits = [note for note in self.take_leader_commits(sim) if note.data.term in terms]
        self.first_commit = self.first_commit or next(iter(commits), None)

    def _read_timers(self, sim: RaftRun) -> None:
        """Keep the timers, because a server draws a new timeout when it becomes a candidate."""
        for server in sim.alive(Server):
            remaining = server.election_timer_start + server.election_timeout - server.ctx.steady
            self.timers[server.id] = server.election_timeout, sim.now + remaining

    def open(self, sim: RaftRun) -> StoryStop:
        server = next(server for server in running_voters(sim) if could_win(sim, server))
        reach, votes = describe_reach(sim, server), plural(server.members.quorum_size, "vote")
        brief = f"{reach} could vote, and a leader needs {votes}."
        if len(server.members.voters) == 1:
            brief = f"{server.name} was the only voter, so it could elect itself."
        return StoryStop(f"{self.change.cause if self.change.is_repair else 'No leader could commit'}. {brief}", brief)

    @stage("Wait for a timeout", "No server started an election")
    def timeout(self, sim: RaftRun) -> StoryStop | None:
        stands = self.first(
            notes.Stands, lambda note: note.agent in self.disruptors or could_win(sim, server_of(sim, note.agent))
        )
        if stands is None:
            self._read_timers(sim)
            return self.pass_on(sim) if self.notes(notes.Elected) else None
        self.server = self.candidate = stands.agent
        self.term = stands.data.term
        if self.silence is Silence.NO_LEADER:
            candidate = server_of(sim, stands.agent)
            if self.old != NOBODY and (candidate.ctx.drift > 0 or not sim.network.is_open(self.old, candidate.id)):
                self.silence = silence_of(sim, candidate, server_of(sim, self.old))
        duration, end = self.timers.get(stands.agent, (0, 0))
        return tell_timeout(sim, stands, self.silence, duration if end <= sim.now else 0)

    @stage("Wait for the step-down", "No leader stepped down")
    def step_down(self, sim: RaftRun) -> StoryStop | None:
        step = self.first(notes.StepsDown)
        if step is None:
            return self.pass_on(sim) if self.notes(notes.Elected) or self.has_waited(sim) else None
        self.server = step.agent
        return self.tell_step_down(sim, step, "That deposes even a healthy leader.")

    @stage("Wait for the vote", f"No candidate won a {QUORUM}")
    def vote(self, sim: RaftRun) -> StoryStop | None:
        elected = self.first(notes.Elected)
        if elected is None:
            return self._tell_failures(sim) or self._give_up(sim, "No candidate had won", "votes")
        won, name = elected.data, sim.names[elected.agent]
        votes, circumstance = f"{won.votes:,} of {plural(won.voters, 'vote')}", self._describe_rivals(sim, elected)
        rule = "A server votes once per term" + ("" if circumstance else ", and never for a log behind its own")
        self.server, self.term = elected.agent, won.term
        text = f"{name} won term {won.term:,} with {votes}{circumstance}. {rule}."
        return StoryStop(text, f"{name} won term {won.term:,} with a {QUORUM}: {votes}.", elected)

    def _tell_failures(self, sim: RaftRun) -> StoryStop | None:
        """Return the conclusion if several elections in a row have failed while the network loses messages."""
        if self.candidate == NOBODY or (count := count_failed_elections(sim)) < REPEATED_FAILURES:
            return None
        candidate = server_of(sim, self.candidate)
        if not (loss := describe_loss(sim, candidate)):
            return None
        needed = candidate.members.quorum_size
        votes = f"{'all ' if count_reachable(sim, candidate) == needed else ''}{needed:,} votes"
        return conclude_with_harm(
            sim,
            f"{count:,} elections failed at {loss}: a candidate needs {votes}, and each takes a request and a reply.",
            f"{count:,} elections failed: a winner needs {votes} at {loss}.",
        )

    def _describe_rivals(self, sim: RaftRun, elected: Noted[notes.Elected]) -> str:
        """Return a clause on an old leader or an earlier candidate, which follows a comma, or an empty string."""
        term, earlier = elected.data.term, self.term
        for old in running_voters(sim):
            if old.raft_state == "leader" and old.term < term:
                return f", while {old.name} led the old term {old.term:,}"
        if 0 < earlier < term and leaders_by_term(sim).get(earlier) == (NOBODY,):
            terms = f"term {earlier:,}" if earlier + 1 == term else f"terms {earlier:,} to {term - 1:,}"
            return f", after {terms} had no winner"
        is_overtaken = earlier and elected.agent != self.candidate
        return f", although {sim.names[self.candidate]} had started first" if is_overtaken else ""

    @stage("Wait for a commit", "The new leader committed nothing")
    def commit(self, sim: RaftRun) -> StoryStop | None:
        commit = self.first_commit
        if stop := self._tell_deposed_winner(sim):
            return stop
        if commit is None:
            return self._give_up(sim, "No leader had committed", "acks")
        event, acks = describe_commit(sim, commit)
        text = f"{event}: {acks}. That also commits all earlier entries."
        brief = f"{event}, because {acks}."
        if commit.data.term != self.term:
            won = f"{sim.names[commit.agent]} won the later term {commit.data.term:,}"
            brief = f"{won}, and committed entry {commit.data.last:,}."
            text = f"{brief.removesuffix('.')} once {acks}."
        self.server, self.term = commit.agent, commit.data.term
        self.mark_entry(commit.data.last, f"first commit of term {self.term:,}")
        return StoryStop(text, brief, commit)

    def _tell_deposed_winner(self, sim: RaftRun) -> StoryStop | None:
        """Return an extra stop if a higher term has deposed the winner before its first commit, and one more fits."""
        step = self.first(notes.StepsDown, lambda note: note.agent == self.server and note.data.term > self.term)
        has_committed = self.first_commit and self.first_commit.data.term == self.term
        if step is None or has_committed or self.plan.count("commit") > 1 or 1 + len(self.plan) >= MAX_STOPS:
            return None
        self.plan.insert(self.stops, "commit")
        return self.tell_step_down(sim, step, "A higher term deposes even a new leader.")

    @stage("Check the guarantee", "The election did not end")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        assert self.first_commit is not None
        leader = server_of(sim, self.first_commit.agent)
        candidate = leader if self.candidate == NOBODY else server_of(sim, self.candidate)
        return tell_repetition(sim, candidate, self.silence, leader) or conclude(
            sim,
            f"every voting {QUORUM} overlaps every {QUORUM} that stored one",
            f"{GUARANTEE}: the new leader had them all.",
        )

    def _give_up(self, sim: RaftRun, failure: str, replies: str) -> StoryStop | None:
        """Return the conclusion if the elections keep failing for lack of these `replies`."""
        if not self.has_waited(sim):
            return None
        rule = f"Elections repeat until the {replies} come in time."
        cause = ""
        if cluster.slow_network_advice(sim):
            cause = ": the round trip was too long"
        elif self.silence is Silence.LOST or sim.network.default_link.loss:
            cause = ": too many messages were lost"
        return conclude_with_harm(sim, f"{failure}{cause}. {rule}", rule)


class LeaderStops(Election):
    """The followers replace a leader that no longer runs."""

    cues = ()

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Election | None:
        leader = _leader_to_replace(sim)
        is_stopped = leader and not sim.is_up(leader.id) and change.separates(leader.id, leader.id)
        return cls(sim, leader) if is_stopped else None

    def open(self, sim: RaftRun) -> StoryStop:
        event = f"The leader {sim.names[self.server]} {stop_verb(sim, self.server)}"
        return StoryStop(
            f"{event}. Only a leader can commit, and only its heartbeats reset the election timers.",
            f"{event}, and nothing commits without a leader.",
        )


class LeaderCutOff(Election):
    """The majority replaces a leader that still runs, and whose new entries stay uncommitted."""

    cues = ()
    usual_plan = ("timeout", "vote", "commit", "old_leader", "outcome")

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Election | None:
        leader = _leader_to_replace(sim)
        if leader is None or not sim.is_up(leader.id) or could_win(sim, leader):
            return None
        return cls(sim, leader) if any(change.separates(leader.id, voter) for voter in leader.members.voters) else None

    def open(self, sim: RaftRun) -> StoryStop:
        leader = server_of(sim, self.old)
        if sim.params.check_quorum and leader.members.is_quorum(cluster.reached_members(sim, leader)):
            self.plan = ["step_down", *Election.usual_plan]  # its heartbeats prevent a timeout until then
        reach, needed = describe_reach(sim, leader), f"a commit needs {leader.members.quorum_size:,}"
        return StoryStop(
            f"The leader {leader.name} lost its {QUORUM}: it kept {reach}, including itself, and {needed}.",
            f"The leader {leader.name} kept {reach}, but {needed}.",
        )

    @stage("Look at the old leader", "The old leader did not respond")
    def old_leader(self, sim: RaftRun) -> StoryStop | None:
        old = server_of(sim, self.old)
        if step := self.first(notes.StepsDown, lambda note: note.agent == old.id):
            self.server, self.entry = old.id, 0
            return self.tell_step_down(sim, step)
        if stop := self.tell_stuck_entry(sim, old):
            return stop
        has_clients = any(sim.network.is_open(client.id, old.id) for client in sim.alive(Client))
        if has_clients and not self.has_waited(sim, STALE_REQUEST_TIMEOUTS):
            return None
        self.server, self.entry = old.id, 0
        return StoryStop(
            f"{old.name} acted as the leader of term {old.term:,}, unaware of term {self.term:,}. Without a {QUORUM}, "
            "a leader commits nothing.",
            f"{old.name} acted as a leader, because it had not heard of term {self.term:,}.",
        )


class Disruption(Election):
    """A follower that cannot hear the leader deposes it, although the leader has a majority."""

    cues = ()
    usual_plan = ("timeout", "step_down", "vote", "commit", "outcome")

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Election | None:
        leader = cluster.current_leader(sim)
        if leader is None or not cluster.can_commit(sim, leader):
            return None
        is_new = any(change.separates(leader.id, server.id) for server in disruptors(sim, leader))
        return cls(sim, leader) if is_new else None

    def open(self, sim: RaftRun) -> StoryStop:
        self.server, leader = self.disruptors[0], server_of(sim, self.old)
        event = f"{sim.names[self.server]} stopped hearing {leader.name}, so no heartbeat reset its timer."
        return StoryStop(f"{event} Its own messages could reach other servers.", event)


def _leader_to_replace(sim: RaftRun) -> Server | None:
    """Return the winner of the latest election, if it has not stepped down and the next election is due."""
    leader = latest_winner(sim)
    return leader if leader and leader.raft_state == "leader" and is_election_due(sim) else None
