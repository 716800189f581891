"""The stories in which a majority elects a new leader."""

from __future__ import annotations

from typing import ClassVar

from engine.base.duration import format_span
from engine.declarations.stories import StoryStop, stage
from engine.runtime.trace.trace import Noted
from scenarios.common.planned_story import fitting_brief
from scenarios.raft.commentary.stories.subject import (
    RaftStory,
    awaits_acks,
    could_win,
    count_copies,
    describe_ack_limit,
    describe_reach,
    describe_timeouts,
    server_of,
)
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY, Client
from scenarios.raft.protocol.rules import LOG_AT_LEAST, QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import leaders_by_term
from scenarios.raft.queries.run import RaftRun

STALE_REQUEST_TIMEOUTS = 3  # election timeouts for which a story waits for a client to reach the old leader


class Election(RaftStory):
    """A timer runs out, a majority votes, and the new leader commits. `cause` is the clause that opens the story."""

    hears = (notes.Stands, notes.Elected, notes.Committed)
    usual_plan: ClassVar[tuple[str, ...]] = ("timeout", "vote", "commit", "outcome")

    def __init__(self, sim: RaftRun, cause: str) -> None:
        super().__init__(sim)
        self.cause = cause
        self.timers: dict[int, tuple[int, int]] = {}  # by server: the duration and the end of its election timeout
        self.term = 0  # of the latest stop
        self.first_commit: Noted[notes.Committed] | None = None  # by a leader that was elected since the start
        self._read_timers(sim)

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
        server = next(server for server in cluster.servers(sim) if could_win(sim, server))
        reach = describe_reach(sim, server)
        return StoryStop(
            f"{self.cause}. No leader can commit, but {reach} can reach each other, and an election needs "
            f"{server.members.quorum_size:,} votes.",
            fitting_brief(f"{self.cause}. {reach} can elect a leader.", f"{reach} can elect a leader."),
        )

    @stage("Wait for a timeout", "No server started an election")
    def timeout(self, sim: RaftRun) -> StoryStop | None:
        stands = self.first(notes.Stands, lambda note: could_win(sim, server_of(sim, note.agent)))
        if stands is None:
            self._read_timers(sim)
            return self.pass_on(sim) if self.notes(notes.Elected) else None
        candidate, self.term = server_of(sim, stands.agent), stands.data.term
        self.server = candidate.id
        action = f"{'starts a pre-vote' if stands.data.tentative else 'asks for votes'} for term {self.term:,}"
        duration, end = self.timers.get(candidate.id, (0, 0))
        if not duration or end > sim.now:  # the `campaign` command, or a fast clock
            return StoryStop(f"{candidate.name} {action}.", note=stands)
        return StoryStop(
            f"{candidate.name} heard from no leader for {format_span(duration)}, so it {action}. Each timeout is "
            f"random, from {describe_timeouts(candidate)}, so that one server usually starts first.",
            f"{candidate.name}'s timer ran out after {format_span(duration)}, so it {action}.",
            stands,
        )

    @stage("Wait for the vote", f"No candidate won a {QUORUM}")
    def vote(self, sim: RaftRun) -> StoryStop | None:
        elected = self.first(notes.Elected)
        if elected is None:
            return None
        won, earlier = elected.data, self.term
        rivalry = ""
        if 0 < earlier < won.term and leaders_by_term(sim).get(earlier) == (NOBODY,):
            rivalry = f"Term {earlier:,} had no winner. "
        elif earlier and elected.agent != self.server:
            rivalry = f"{sim.names[elected.agent]} became a candidate too. "
        self.server, self.term = elected.agent, won.term
        brief = f"{sim.names[elected.agent]} wins term {won.term:,} with {won.votes:,} of {won.voters:,} votes"
        return StoryStop(
            f"{rivalry}{brief}. A server votes once per term, and "
            f"only for a candidate whose log is {LOG_AT_LEAST} its own.",
            f"{brief}, a {QUORUM}.",
            elected,
        )

    @stage("Wait for a commit", "The new leader committed nothing")
    def commit(self, sim: RaftRun) -> StoryStop | None:
        commit = self.first_commit
        if commit is None:
            return None
        leader, term, index = server_of(sim, commit.agent), commit.data.term, commit.data.last
        who = leader.name if term == self.term else f"{leader.name}, which has since won term {term:,},"
        self.server, self.term = leader.id, term
        self.mark_entry(index, f"first commit of term {term:,}")
        acks = f"{count_copies(sim, leader, index):,} of {len(leader.members.voters):,} servers acknowledged it"
        return StoryStop(
            f"{who} commits entry {index:,}: {acks}. An entry of the leader's own term also commits all entries "
            "before it.",
            f"{leader.name} commits entry {index:,}: {acks}.",
            commit,
        )

    @stage("Check the outcome", "The election did not end")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        assert self.first_commit is not None
        delay = format_span(self.first_commit.time - self.start)
        return self.conclude(
            sim,
            f"the {QUORUM} that votes overlaps every {QUORUM} that stored an entry",
            f"It took {delay} until a new leader committed.",
            f"Commits resumed after {delay}.",
        )


class LeaderCrash(Election):
    """The followers replace a leader that has crashed."""

    def __init__(self, sim: RaftRun, leader: Server) -> None:
        super().__init__(sim, f"{leader.name}, the leader of term {leader.term:,}, crashed")
        self.server = leader.id

    def open(self, sim: RaftRun) -> StoryStop:
        return StoryStop(
            f"{self.cause}. Its heartbeats no longer reset the followers' election timers, and nothing can be "
            "committed without a leader.",
            f"The leader {sim.names[self.server]} crashed. No heartbeat resets the election timers now.",
        )


class LeaderCutOff(Election):
    """The majority replaces a leader that still runs, and whose new entries stay uncommitted."""

    usual_plan = ("timeout", "vote", "commit", "old_leader", "outcome")

    def __init__(self, sim: RaftRun, leader: Server) -> None:
        super().__init__(sim, f"The leader {leader.name} is cut off")
        self.server = self.old = leader.id

    def open(self, sim: RaftRun) -> StoryStop:
        leader = server_of(sim, self.old)
        reach, needed = describe_reach(sim, leader), leader.members.quorum_size
        return StoryStop(
            f"{self.cause}: its side has {reach}, and a commit needs {needed:,}. On the other side, no heartbeat "
            "resets the election timers.",
            f"{self.cause} with {reach}. A commit needs {needed:,}.",
        )

    @stage("Look at the old leader", "The old leader did not respond")
    def old_leader(self, sim: RaftRun) -> StoryStop | None:
        old = server_of(sim, self.old)
        if old.raft_state != "leader":
            self.server = old.id
            return StoryStop(f"The old leader {old.name} has already stepped down.")
        has_uncommitted = old.log.last > old.commit_index
        has_clients = any(not sim.network.blocks(client.id, old.id) for client in sim.alive(Client))
        is_early = sim.now < self.start + STALE_REQUEST_TIMEOUTS * old.max_election_timeout
        if not has_uncommitted and has_clients and is_early:
            return None
        if awaits_acks(sim, old) and sim.now < self.start + (STALE_REQUEST_TIMEOUTS + 1) * old.max_election_timeout:
            return None
        self.server = old.id
        unaware = f"{old.name} has not heard of term {self.term:,}, and still acts as the leader of term {old.term:,}."
        if not has_uncommitted:
            return StoryStop(
                f"{unaware} That is harmless: without a {QUORUM}, it cannot commit.",
                f"{old.name} still acts as a leader, but cannot commit without a {QUORUM}.",
            )
        index = old.commit_index + 1
        self.mark_entry(index, f"{old.name} cannot commit it")
        failure = f"cannot commit entry {index:,}: {describe_ack_limit(sim, old, index)}."
        return StoryStop(f"{unaware} It {failure}", f"{old.name} {failure}")
