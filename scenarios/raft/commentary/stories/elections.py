"""The stories in which a majority elects a new leader."""

from __future__ import annotations

from typing import ClassVar

from engine.base.duration import format_span
from engine.declarations.stories import StoryStop, fitting_brief, stage
from engine.runtime.stories.change import Change
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import absence_of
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
    """A timer runs out, a majority votes, and the new leader commits."""

    cues = (notes.Stands,)
    hears = (notes.Stands, notes.Elected, notes.Committed)
    usual_plan: ClassVar[tuple[str, ...]] = ("timeout", "vote", "commit", "outcome")

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        self.timers: dict[int, tuple[int, int]] = {}  # by server: the duration and the end of its election timeout
        self.term = 0  # of the latest stop
        self.first_commit: Noted[notes.Committed] | None = None  # by a leader that was elected since the start
        self._read_timers(sim)

    @classmethod
    def at_change(cls, sim: RaftRun, change: Change) -> Election | None:
        return cls(sim) if _needs_election(sim) else None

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
        cause, reach = self.change.cause, describe_reach(sim, server)
        return StoryStop(
            f"{cause}. No leader can commit, but {reach} can reach each other, and an election needs "
            f"{server.members.quorum_size:,} votes.",
            fitting_brief(f"{cause}. {reach} can elect a leader.", f"{reach} can elect a leader."),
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


class LeaderStops(Election):
    """The followers replace a leader that no longer runs."""

    cues = ()

    def __init__(self, sim: RaftRun, leader: Server) -> None:
        super().__init__(sim)
        self.server = leader.id

    @classmethod
    def at_change(cls, sim: RaftRun, change: Change) -> Election | None:
        leader = _lost_leader(sim, change)
        return cls(sim, leader) if leader and not sim.lifecycle.is_up(leader.id) else None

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

    def __init__(self, sim: RaftRun, leader: Server) -> None:
        super().__init__(sim)
        self.server = self.old = leader.id

    @classmethod
    def at_change(cls, sim: RaftRun, change: Change) -> Election | None:
        leader = _lost_leader(sim, change)
        return cls(sim, leader) if leader and sim.lifecycle.is_up(leader.id) and not could_win(sim, leader) else None

    def open(self, sim: RaftRun) -> StoryStop:
        leader = server_of(sim, self.old)
        cause, reach, needed = (
            f"The leader {leader.name} is cut off",
            describe_reach(sim, leader),
            leader.members.quorum_size,
        )
        return StoryStop(
            f"{cause}: its side has {reach}, and a commit needs {needed:,}. On the other side, no heartbeat "
            "resets the election timers.",
            f"{cause} with {reach}. A commit needs {needed:,}.",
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


def _needs_election(sim: RaftRun) -> bool:
    """Return whether no leader can commit, and a majority that can elect one will time out."""
    leader = cluster.current_leader(sim)
    if not any(could_win(sim, server) for server in cluster.servers(sim)):
        return False
    if leader is None or not sim.lifecycle.is_up(leader.id):
        return True
    reached = cluster.reached_members(sim, leader)  # its heartbeats keep these from timing out
    running = [server for server in cluster.servers(sim) if sim.lifecycle.is_up(server.id)]
    unled = {one.id for one in running if one.id not in reached or one.term > leader.term}
    return not cluster.can_commit(sim, leader) and leader.members.is_quorum(unled)


def _lost_leader(sim: RaftRun, change: Change) -> Server | None:
    """Return the latest leader, if `change` has separated it from a server, so that it must be replaced."""
    elected = [(term, winner) for term, (winner,) in leaders_by_term(sim).items() if winner >= 0]
    if not elected or not _needs_election(sim):
        return None
    term, winner = max(elected)
    leader = server_of(sim, winner)
    is_lost = any(change.separates(winner, other) for other in leader.members.voters)
    return (
        leader
        if is_lost
        and leader.term == term
        and leader.raft_state == "leader"
        and (winner in change.agents or sim.lifecycle.is_up(winner))
        else None
    )
