"""The stories in which Raft cannot make progress: it has no majority, or its network is too slow."""

from __future__ import annotations

from itertools import pairwise

from engine.base.duration import format_span
from engine.declarations.stories import Effect, Story, StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.raft.commentary.obstacles import describe_shortage
from scenarios.raft.commentary.stories.subject import (
    RaftStory,
    awaits_acks,
    describe_ack_limit,
    describe_timeouts,
    last_commit_time,
    server_of,
)
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import COMMITTED, outage_start
from scenarios.raft.queries.electorate import (
    are_votes_late,
    best_connected_loser,
    count_reachable,
    is_election_due,
    quorum_round_trip,
    running_voters,
)
from scenarios.raft.queries.run import RaftRun

OBSERVED_TIMEOUTS = 2  # election timeouts for which a story watches an outage before its last stop


class Outage(RaftStory):
    """A story whose last stop stays, and counts the time since the last commit, for as long as nothing is committed."""

    hears = (notes.Stands, notes.Elected)

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        self.stalled_since = sim.now  # µs; messages in flight can still commit an entry after the fault
        self.last_commit = last_commit_time(sim, sim.events + 1)
        self.observed_time = OBSERVED_TIMEOUTS * cluster.servers_ever(sim)[0].max_election_timeout

    def follow(self, sim: RaftRun) -> None:
        if not self.is_stalled(sim):
            self.committed, self.stalled_since = COMMITTED.value(sim), sim.now
            self.last_commit = sim.now

    def is_stalled(self, sim: RaftRun) -> bool:
        return COMMITTED.value(sim) == self.committed


class NoMajority(Outage):
    """No server reaches a majority, so none can commit or be elected."""

    usual_plan = ("attempt", "outcome")

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Story | None:
        """Return the story only if the servers agree on one set of voters, so that a count explains the outage."""
        servers = [server.id for server in cluster.servers(sim)]
        if not best_connected_loser(sim) or len({server.members.voters for server in running_voters(sim)}) > 1:
            return None
        pairs = ((one, other) for one in servers for other in servers)
        return cls(sim) if any(change.separates(*pair) or change.reconnects(*pair) for pair in pairs) else None

    def open(self, sim: RaftRun) -> StoryStop:
        best = best_connected_loser(sim)
        assert best is not None
        if not running_voters(sim):
            self.omit("attempt")
        shortage = " ".join([f"{clause.capitalize()}." for clause in describe_shortage(sim, best)])
        text = f"{shortage} Without one, no leader can be elected, and no new entry can be committed."
        return StoryStop(
            fitting_text(f"{self.change.cause}. {text}", text, shortage),
            fitting_brief(f"{shortage} Nothing can commit.", shortage, f"No server reaches a {QUORUM}."),
            tone="warn",
            names_harm=True,
        )

    @stage("Watch the servers try", "No server tried to commit or to be elected")
    def attempt(self, sim: RaftRun) -> StoryStop | None:
        leader = cluster.current_leader(sim)
        has_waited = sim.now >= self.stalled_since + self.observed_time // OBSERVED_TIMEOUTS
        if leader and sim.lifecycle.is_up(leader.id) and leader.log.last > leader.commit_index and has_waited:
            if awaits_acks(sim, leader) and sim.now < self.stalled_since + 2 * self.observed_time:
                return None
            index, self.server = leader.commit_index + 1, leader.id
            self.mark_entry(index, "cannot be committed")
            failure = f"{leader.name} cannot commit entry {index:,}: {describe_ack_limit(sim, leader, index)}."
            return StoryStop(f"The leader {failure}", failure, names_harm=True)
        if stands := self.first(notes.Stands):
            candidate = server_of(sim, stands.agent)
            self.server = candidate.id
            votes = f"{count_reachable(sim, candidate):,} of the {candidate.members.quorum_size:,} votes that it needs"
            text = f"{candidate.name} asks for votes for term {stands.data.term:,}, but can get at most {votes}."
            return StoryStop(text, f"The candidate {candidate.name} can get at most {votes}.", stands, names_harm=True)
        return self.pass_on(sim) if sim.now >= self.start + 2 * self.observed_time else None

    @stage("Check the outcome", "The outage did not last")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        return self._ending(sim) if sim.now >= self.stalled_since + self.observed_time else None

    def _ending(self, sim: RaftRun) -> StoryStop:
        return self.conclude_outage(
            sim, f"without a {QUORUM}, Raft stops rather than let the logs diverge", self.last_commit
        )

    def restate(self, sim: RaftRun) -> StoryStop | None:
        return self._ending(sim) if self.is_over and self.lasts(sim) else None

    def lasts(self, sim: RaftRun) -> bool:
        return self.is_stalled(sim) and outage_start(sim) is not None


class SlowNetwork(Outage):
    """A round trip takes longer than the election timeout, so candidates time out before their votes arrive."""

    cues = (notes.Stands,)
    usual_plan = ("timeout", "second_timeout", "outcome")

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        self.round_trip = min([quorum_round_trip(sim, server) for server in running_voters(sim)])

    @classmethod
    def at_change(cls, sim: RaftRun, change: FaultOrRepair) -> Story | None:
        """Return the story if an election is due, or the next heartbeat outlasts every timeout without PreVote."""
        if not are_votes_late(sim):
            return None
        story = cls(sim)
        is_heartbeat_late = story.round_trip > 2 * running_voters(sim)[0].max_election_timeout
        is_certain = is_heartbeat_late and change.effect is Effect.DELAY and not sim.params.prevote
        return story if is_certain or is_election_due(sim) else None

    @classmethod
    def at_cue(cls, sim: RaftRun, change: FaultOrRepair, cue: Noted[notes.Stands]) -> Story | None:
        return cls(sim) if are_votes_late(sim) and not cue.data.tentative else None

    def open(self, sim: RaftRun) -> StoryStop:
        timeouts = describe_timeouts(running_voters(sim)[0])
        brief = f"A message takes {format_span(self.round_trip // 2)}, but an election timeout only {timeouts}."
        text = f"{brief} Raft needs a round trip to be much shorter than that timeout."
        if self.change.effect is not Effect.DELAY:
            text = fitting_text(f"{self.change.cause}. {text}", text)
        return StoryStop(text, brief)

    @stage("Wait for a timeout", "No server started an election")
    def timeout(self, sim: RaftRun) -> StoryStop | None:
        stands = self.first(notes.Stands, lambda note: not note.data.tentative)
        if stands is None:
            return self.pass_on(sim) if self.has_waited_long(sim) else None
        self.server, name = stands.agent, sim.names[stands.agent]
        brief = f"{name} hears from no leader in time, and asks for votes for term {stands.data.term:,}."
        return StoryStop(f"{brief} It cannot tell a slow network from a crashed leader.", brief, stands)

    @stage("Wait for the votes", "No candidate timed out")
    def second_timeout(self, sim: RaftRun) -> StoryStop | None:
        own = [note for note in self.notes(notes.Stands) if note.agent == self.server]
        for first, second in pairwise(own):
            waited, term = second.time - first.time, second.data.term
            if not first.data.tentative and term == first.data.term + 1 and waited < self.round_trip:
                name, round_trip = sim.names[self.server], format_span(self.round_trip)
                action = f"starts {'a pre-vote for ' if second.data.tentative else ''}term {term:,}"
                return StoryStop(
                    f"A vote takes a round trip of {round_trip}, but {name} times out after {format_span(waited)} and "
                    f"{action}. Votes for the earlier term no longer count, so no leader is elected.",
                    f"A vote takes {round_trip}, but {name} gives up after {format_span(waited)}. No server wins.",
                    second,
                    names_harm=True,
                )
        return self.pass_on(sim) if self.has_waited_long(sim) or not own else None

    @stage("Check the outcome", "The elections did not keep failing")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        if sim.now >= self.stalled_since + self.round_trip + self.observed_time:
            return self._ending(sim)
        cost = f"A commit takes about {format_span(self.round_trip)}."
        return self.conclude(sim, "a leader has lasted despite the delay", cost) if self.has_waited_long(sim) else None

    def _ending(self, sim: RaftRun) -> StoryStop:
        reason = "Raft depends on timing only to make progress, and never for safety"
        if sim.params.reads == "lease":
            reason = "the log's safety never depends on timing, although that of lease reads does"
        return self.conclude_outage(sim, reason, self.last_commit)

    def restate(self, sim: RaftRun) -> StoryStop | None:
        is_waiting = sim.now >= self.stalled_since + self.round_trip + self.observed_time
        return self._ending(sim) if self.is_over and is_waiting and self.is_stalled(sim) else None
