"""The stories in which a majority elects a new leader."""

from __future__ import annotations

from typing import ClassVar

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.notes import Note
from engine.declarations.stories import Effect, StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.events import MESSAGE
from engine.runtime.observers.work_trail import pause_start
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import absence_of, can_exchange
from scenarios.raft.checks.invariants import measure_work
from scenarios.raft.commentary.obstacles import describe_reach
from scenarios.raft.commentary.stories.subject import (
    DISRUPTION_RULE,
    RaftStory,
    awaits_acks,
    count_copies,
    describe_ack_limit,
    describe_longest_wait,
    describe_span,
    describe_timeouts,
    last_commit_time,
    server_of,
)
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Answered, Client
from scenarios.raft.protocol.messages import TimeoutNow
from scenarios.raft.protocol.rules import LOG_AT_LEAST, QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import leaders_by_term
from scenarios.raft.queries.electorate import could_win, disruptors, is_election_due, running_voters
from scenarios.raft.queries.run import RaftRun

STALE_REQUEST_TIMEOUTS = 3  # election timeouts for which a story waits for a client to reach the old leader


class Election(RaftStory):
    """A timer runs out, a majority votes, the new leader commits, and the clients find it."""

    cues: ClassVar[tuple[type[Note], ...]] = (notes.Stands,)
    hears = (notes.Stands, notes.NewTerm, notes.StepsDown, notes.Elected, notes.Committed, Answered)
    usual_plan: ClassVar[tuple[str, ...]] = ("timeout", "vote", "commit", "outcome")

    def __init__(self, sim: RaftRun, leader: Server | None = None) -> None:
        super().__init__(sim)
        self.server = self.old = leader.id if leader else NOBODY
        self.disruptors = [server.id for server in disruptors(sim, leader)] if leader else []
        self.paused_since = sim.now  # µs; the start of the outage, as the verdict counts it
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
        del story.timers[candidate.id]  # it has drawn its next timeout
        return story

    def follow(self, sim: RaftRun) -> None:
        terms = {elected.data.term for elected in self.notes(notes.Elected)}
        commits = [note for note in self.take_leader_commits(sim) if note.data.term in terms]
        self.first_commit = commit = self.first_commit or next(iter(commits), None)
        if commit is None or all(note.time < commit.time for note in self.notes(Answered)):
            self.paused_since = pause_start(sim, measure_work(sim))

    def _read_timers(self, sim: RaftRun) -> None:
        """Keep the timers, because a server draws a new timeout when it becomes a candidate."""
        for server in sim.alive(Server):
            remaining = server.election_timer_start + server.election_timeout - server.ctx.steady
            self.timers[server.id] = server.election_timeout, sim.now + remaining

    def open(self, sim: RaftRun) -> StoryStop:
        server = next(server for server in running_voters(sim) if could_win(sim, server))
        cause, reach = self.change.cause, describe_reach(sim, server)
        if len(server.members.voters) == 1:
            brief = f"{server.name} is the only voter, so it can elect itself."
            return StoryStop(fitting_text(f"{cause}. {brief}", brief), brief)
        outlook = (
            f"No leader can commit, but {reach} can reach each other, and an election needs "
            f"{server.members.quorum_size:,} votes."
        )
        return StoryStop(
            fitting_text(f"{cause}. {outlook}", outlook),
            fitting_brief(f"{cause}. {reach} can elect a leader.", f"{reach} can elect a leader."),
        )

    @stage("Wait for a timeout", "No server started an election")
    def timeout(self, sim: RaftRun) -> StoryStop | None:
        stands = self.first(
            notes.Stands, lambda note: note.agent in self.disruptors or could_win(sim, server_of(sim, note.agent))
        )
        if stands is None:
            self._read_timers(sim)
            return self.pass_on(sim) if self.notes(notes.Elected) else None
        candidate, self.term = server_of(sim, stands.agent), stands.data.term
        self.server = candidate.id
        action = f"{'starts a pre-vote' if stands.data.tentative else 'asks for votes'} for term {self.term:,}"
        if sim.trace.is_command(stands.index):
            return StoryStop(f"{candidate.name} {action}.", note=stands)
        duration, end = self.timers.get(candidate.id, (0, 0))
        silence, after = "within its election timeout", ""
        reason = "It cannot tell lost or late heartbeats from a crashed leader."
        if duration and end <= sim.now:
            silence, after = f"during its {format_span(duration)} timeout", f" after {format_span(duration)}"
            reason = f"Each timeout is random ({describe_timeouts(candidate)}), so one server usually starts first."
        elif candidate.ctx.drift > 0:
            reason = "Its clock runs fast, which shortens that timeout."
        event = f"{candidate.name} heard from no leader {silence}, so it {action}."
        text = fitting_text(f"{event} {reason}", event)
        return StoryStop(text, f"{candidate.name}'s timer ran out{after}, so it {action}.", stands)

    @stage("Wait for the step-down", "No leader stepped down")
    def step_down(self, sim: RaftRun) -> StoryStop | None:
        step = self.first(notes.StepsDown)
        if step is None:
            return self.pass_on(sim) if self.notes(notes.Elected) or self.has_waited_long(sim) else None
        self.server, brief = step.agent, self.describe_step_down(sim, step)
        rule = DISRUPTION_RULE if self.disruptors else "With CheckQuorum, a leader that cannot commit makes way."
        return StoryStop(f"{brief} {rule}", brief, step)

    @stage("Wait for the vote", f"No candidate won a {QUORUM}")
    def vote(self, sim: RaftRun) -> StoryStop | None:
        elected = self.first(notes.Elected)
        if elected is None:
            return self._give_up(sim, f"no candidate has got the votes of a {QUORUM} before its next timeout")
        won, earlier = elected.data, self.term
        rivalry = ""
        if 0 < earlier < won.term and leaders_by_term(sim).get(earlier) == (NOBODY,):
            terms = f"Term {earlier:,}" if earlier + 1 == won.term else f"Terms {earlier:,} to {won.term - 1:,}"
            rivalry = f"{terms} had no winner. "
        elif earlier and elected.agent != self.server and not self.disruptors:
            rivalry = f"{sim.names[elected.agent]} became a candidate too. "
        self.server, self.term = elected.agent, won.term
        brief = f"{sim.names[elected.agent]} wins term {won.term:,} with {won.votes:,} of {plural(won.voters, 'vote')}"
        rule = f"A server votes once per term, and only for a candidate whose log is {LOG_AT_LEAST} its own."
        for old in running_voters(sim):
            if old.raft_state == "leader" and old.term < won.term:
                rule = f"{old.name} still leads the old term {old.term:,}, so two servers act as leaders."
                rule += " No term has two, because a server votes once per term."
        text = f"{brief}. {rule}"
        return StoryStop(fitting_text(rivalry + text, text), f"{brief}, a {QUORUM}.", elected)

    @stage("Wait for a commit", "The new leader committed nothing")
    def commit(self, sim: RaftRun) -> StoryStop | None:
        commit = self.first_commit
        if commit is None:
            return self._give_up(sim, f"no new leader has got the acks of a {QUORUM}")
        leader, term, index = server_of(sim, commit.agent), commit.data.term, commit.data.last
        who = leader.name if term == self.term else f"{leader.name}, which has since won term {term:,},"
        self.server, self.leader, self.term = leader.id, leader.id, term
        self.mark_entry(index, f"first commit of term {term:,}")
        acks = f"{count_copies(sim, leader, index):,} of {plural(len(leader.members.voters), 'server')} acknowledged it"
        text = f"{who} commits entry {index:,}: {acks}. That also commits all entries before it."
        search = f"Clients find {leader.name} by retrying at random servers."
        brief = f"{leader.name} commits entry {index:,}: {acks}."
        return StoryStop(fitting_text(f"{text} {search}", text), brief, commit)

    @stage("Wait for the clients", "The election did not end")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        commit = self.first_commit
        assert commit is not None
        answers = self.answers_since(sim, commit.time)
        if answers is None:
            return None
        reason = f"the {QUORUM} that votes overlaps every {QUORUM} that stored an entry"
        if not answers:
            delay = describe_span(commit.time - last_commit_time(sim, commit.index))
            return self.conclude(sim, reason, f"Commits resumed after {delay}.")
        outage = describe_span(answers[0].time - self.paused_since)
        is_same = describe_span(max([answer.data.waited for answer in answers])) == outage
        wait = "" if is_same else f", and {describe_longest_wait(sim, answers)}"
        cost = f"The outage lasted {outage}{wait}."
        return self.conclude(sim, reason, cost, f"Recovered after an outage of {outage}.")

    def _give_up(self, sim: RaftRun, reason: str) -> StoryStop | None:
        """Return the conclusion if the elections keep failing."""
        if not self.has_waited_long(sim):
            return None
        return self.conclude_outage(sim, f"Raft keeps trying, but {reason}", last_commit_time(sim, sim.events + 1))


class LeaderStops(Election):
    """The followers replace a leader that no longer runs."""

    cues = ()

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Election | None:
        leader = _leader_to_replace(sim)
        is_stopped = leader and not sim.lifecycle.is_up(leader.id) and change.separates(leader.id, leader.id)
        return cls(sim, leader) if is_stopped else None

    def open(self, sim: RaftRun) -> StoryStop:
        leader, absence = server_of(sim, self.server), absence_of(sim, self.server, self.server)
        return StoryStop(
            f"{leader.name}, the leader of term {leader.term:,}, {absence}. Its heartbeats no longer reset the "
            "followers' election timers, and nothing can be committed without a leader.",
            f"The leader {leader.name} {absence}. No heartbeat resets the election timers.",
            names_harm=True,
        )


class LeaderCutOff(Election):
    """The majority replaces a leader that still runs, and whose new entries stay uncommitted."""

    cues = ()
    usual_plan = ("timeout", "vote", "commit", "old_leader", "outcome")

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Election | None:
        leader = _leader_to_replace(sim)
        if leader is None or not sim.lifecycle.is_up(leader.id) or could_win(sim, leader):
            return None
        return cls(sim, leader) if any(change.separates(leader.id, voter) for voter in leader.members.voters) else None

    def open(self, sim: RaftRun) -> StoryStop:
        leader = server_of(sim, self.old)
        reach, needed = describe_reach(sim, leader), f"commit needs {leader.members.quorum_size:,}."
        cause, reached = f"The leader {leader.name} is cut off", cluster.reached_members(sim, leader)
        unreached = [server for server in running_voters(sim) if server.id not in reached]
        if not unreached or any(sim.network.is_open(server.id, leader.id) for server in unreached):
            cause += " in one direction"
        elif not all(sim.network.blocks(leader.id, server.id) for server in unreached):
            cause = f"The leader {leader.name} has lost its {QUORUM}"
        elif len(reached) == len(cluster.reachable_members(sim, leader)):
            return StoryStop(
                f"{cause}: its side has {reach}, and a {needed} On the other side, no heartbeat resets the election "
                "timers.",
                f"The side of the leader {leader.name} has {reach}. A {needed}",
            )
        effect = f"Its heartbeats no longer reach {plural(len(unreached), 'follower')}."
        if sim.params.check_quorum and leader.members.is_quorum(reached):
            effect, self.plan = "Its heartbeats still arrive.", ["step_down", *Election.usual_plan]
        return StoryStop(
            f"{cause}: it gets acks from {reach}, including itself, and a {needed} {effect}", f"{cause}. A {needed}"
        )

    @stage("Look at the old leader", "The old leader did not respond")
    def old_leader(self, sim: RaftRun) -> StoryStop | None:
        old = server_of(sim, self.old)
        if old.raft_state != "leader":
            self.server = old.id
            step = self.first(notes.StepsDown, lambda note: note.agent == old.id)
            brief = self.describe_step_down(sim, step, is_past=True) if step else f"{old.name} no longer leads."
            return StoryStop(f"The old leader {brief}", brief)
        has_uncommitted = old.log.last > old.commit_index
        has_clients = any(sim.network.is_open(client.id, old.id) for client in sim.alive(Client))
        is_early = sim.now < self.start + STALE_REQUEST_TIMEOUTS * old.max_election_timeout
        if not has_uncommitted and has_clients and is_early:
            return None
        if awaits_acks(sim, old) and sim.now < self.start + (STALE_REQUEST_TIMEOUTS + 1) * old.max_election_timeout:
            return None
        self.server = old.id
        unaware = f"{old.name} still acts as the leader of term {old.term:,}, although term {self.term:,} has begun."
        if not has_uncommitted:
            brief = f"{old.name} still acts as a leader, but cannot commit without a {QUORUM}."
            return StoryStop(f"{unaware} Without a {QUORUM}, it cannot commit.", brief)
        index = old.commit_index + 1
        self.mark_entry(index, f"{old.name} cannot commit it")
        failure = f"cannot commit its entry {index:,}: {describe_ack_limit(sim, old, index)}."
        return StoryStop(f"{unaware} It {failure}", f"{old.name} {failure}")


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
        brief = f"{sim.names[self.server]} cannot hear the leader {leader.name}, but can still reach other servers."
        margin = f"{leader.name} still has {describe_reach(sim, leader)}"
        return StoryStop(f"{brief} {margin}, but no heartbeat resets the timer of {sim.names[self.server]}.", brief)


def _leader_to_replace(sim: RaftRun) -> Server | None:
    """Return the winner of the latest election, if it has not stepped down and the next election is due."""
    term, winner = max([(term, one) for term, (one,) in leaders_by_term(sim).items() if one != NOBODY], default=(0, 0))
    leader = server_of(sim, winner)
    return leader if (leader.raft_state, leader.term) == ("leader", term) and is_election_due(sim) else None
