"""The stories in which Raft cannot make progress: it has no majority, or its network is too slow."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.declarations.stories import Story, StoryStop, stage
from engine.runtime.stories.change import Change
from scenarios.raft.commentary.stories.subject import (
    RaftStory,
    awaits_acks,
    could_win,
    count_reachable,
    describe_ack_limit,
    describe_reach,
    describe_timeouts,
    server_of,
)
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries import cluster
from scenarios.raft.queries.counters import COMMITTED, outage_start
from scenarios.raft.queries.run import RaftRun

OBSERVED_TIMEOUTS = 2  # election timeouts for which a story watches an outage before its last stop


def _running_voters(sim: RaftRun) -> list[Server]:
    return [server for server in cluster.servers(sim) if sim.lifecycle.is_up(server.id) and server.can_campaign]


class Outage(RaftStory):
    """A story whose last stop stays, and counts the time since the last commit, for as long as nothing is committed."""

    hears = (notes.Stands, notes.Elected)

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        self.stalled_since = sim.now  # µs; messages in flight can still commit an entry after the fault
        self.observed_time = OBSERVED_TIMEOUTS * cluster.servers(sim)[0].max_election_timeout

    def follow(self, sim: RaftRun) -> None:
        if not self.is_stalled(sim):
            self.committed, self.stalled_since = COMMITTED.value(sim), sim.now

    def is_stalled(self, sim: RaftRun) -> bool:
        return COMMITTED.value(sim) == self.committed

    def conclude_outage(self, sim: RaftRun, reason: str) -> StoryStop:
        duration = format_span(sim.now - self.stalled_since)
        return self.conclude(
            sim, reason, f"Nothing has been committed for {duration}.", f"Nothing new committed for {duration}."
        )


class NoMajority(Outage):
    """No server reaches a majority, so none can commit or be elected."""

    usual_plan = ("attempt", "outcome")

    @classmethod
    def at_change(cls, sim: RaftRun, change: Change) -> Story | None:
        """Return the story only if the servers agree on one set of voters, so that a count explains the outage."""
        servers = cluster.servers(sim)
        if any(could_win(sim, server) or server.members.old for server in servers):
            return None
        return cls(sim) if len({server.members.voters for server in _running_voters(sim)}) <= 1 else None

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        running = _running_voters(sim)
        if not running:
            self.omit("attempt")
        largest = max(running or cluster.servers(sim), key=lambda server: count_reachable(sim, server))
        reach, needed = describe_reach(sim, largest), f"A {QUORUM} needs {largest.members.quorum_size:,}."
        if not running:
            self.shortage = f"No server runs. {needed}"
        elif count_reachable(sim, largest) == len(running):
            self.shortage = f"Only {reach} {'runs' if len(running) == 1 else 'run'}. {needed}"
        else:
            self.shortage = f"At most {reach} can reach each other. {needed}"

    def open(self, sim: RaftRun) -> StoryStop:
        rule = "Without one, no leader can be elected, and no new entry can be committed."
        return StoryStop(f"{self.shortage} {rule}", self.shortage, tone="warn")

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
            return StoryStop(f"The leader {failure}", failure)
        if stands := self.first(notes.Stands):
            candidate = server_of(sim, stands.agent)
            self.server = candidate.id
            votes = f"{count_reachable(sim, candidate):,} of the {candidate.members.quorum_size:,} votes that it needs"
            text = f"{candidate.name} asks for votes for term {stands.data.term:,}, but can get at most {votes}."
            return StoryStop(text, f"The candidate {candidate.name} can get at most {votes}.", stands)
        return self.pass_on(sim) if sim.now >= self.start + 2 * self.observed_time else None

    @stage("Check the outcome", "The outage did not last")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        return self._ending(sim) if sim.now >= self.stalled_since + self.observed_time else None

    def _ending(self, sim: RaftRun) -> StoryStop:
        return self.conclude_outage(sim, f"without a {QUORUM}, Raft stops rather than let the logs diverge")

    def restate(self, sim: RaftRun) -> StoryStop | None:
        return self._ending(sim) if self.is_over and self.lasts(sim) else None

    def lasts(self, sim: RaftRun) -> bool:
        return self.is_stalled(sim) and outage_start(sim) is not None


class SlowNetwork(Outage):
    """Messages take longer than the election timeout, so candidates time out before their votes arrive."""

    usual_plan = ("timeout", "second_timeout", "outcome")

    @classmethod
    def at_change(cls, sim: RaftRun, change: Change) -> Story | None:
        """Return the story if every message outlasts the longest election timeout. PreVote would protect the leader."""
        running = _running_voters(sim)
        if len(running) < 2 or sim.params.prevote or not cluster.slow_network_advice(sim):
            return None
        is_slow = cluster.typical_delay(sim, running[0].id, running[1].id) > running[0].max_election_timeout
        return cls(sim) if is_slow else None

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        first, second, *_ = _running_voters(sim)
        self.delay = cluster.typical_delay(sim, first.id, second.id)
        self.timeouts = describe_timeouts(first)

    def open(self, sim: RaftRun) -> StoryStop:
        brief = f"A message takes {format_span(self.delay)}, but an election timeout only {self.timeouts}."
        return StoryStop(f"{brief} Raft needs a round trip to be much shorter than that timeout.", brief)

    @stage("Wait for a timeout", "No server started an election")
    def timeout(self, sim: RaftRun) -> StoryStop | None:
        stands = self.first(notes.Stands)
        if stands is None:
            return None
        self.server, name = stands.agent, sim.names[stands.agent]
        brief = f"{name} hears from no leader in time, and asks for votes for term {stands.data.term:,}."
        return StoryStop(f"{brief} It cannot tell a slow network from a crashed leader.", brief, stands)

    @stage("Wait for the votes", "No candidate timed out")
    def second_timeout(self, sim: RaftRun) -> StoryStop | None:
        own = [note for note in self.notes(notes.Stands) if note.agent == self.server]
        if len(own) < 2:
            return None
        name, waited = sim.names[self.server], format_span(own[1].time - own[0].time)
        round_trip = format_span(2 * self.delay)
        return StoryStop(
            f"A vote takes a round trip of {round_trip}, but {name} times out after {waited} and starts term "
            f"{own[1].data.term:,}. Votes for the earlier term no longer count.",
            f"A vote takes {round_trip}, but {name} gives up after {waited}, and starts term {own[1].data.term:,}.",
            own[1],
        )

    @stage("Check the outcome", "The elections did not keep failing")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        return self._ending(sim) if sim.now >= self.stalled_since + 2 * self.delay + self.observed_time else None

    def _ending(self, sim: RaftRun) -> StoryStop:
        return self.conclude_outage(sim, "Raft depends on timing only to make progress, and never for safety")

    def restate(self, sim: RaftRun) -> StoryStop | None:
        return self._ending(sim) if self.is_over and self.stops > len(self.plan) and self.is_stalled(sim) else None
