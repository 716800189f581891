"""The stories in which Raft cannot make progress: it has no majority, or its network is too slow."""

from itertools import pairwise

from engine.base.duration import format_span
from engine.declarations.stories import Effect, Story, StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.raft.commentary.obstacles import describe_reach
from scenarios.raft.commentary.stories.subject import (
    GUARANTEE,
    RaftStory,
    conclude,
    conclude_with_harm,
    describe_timeouts,
    server_of,
)
from scenarios.raft.commentary.stories.timeouts import describe_candidacy, silence_of, tell_timeout
from scenarios.raft.protocol import notes
from scenarios.raft.protocol.client import NOBODY
from scenarios.raft.protocol.rules import QUORUM, QUORUMS
from scenarios.raft.queries import cluster
from scenarios.raft.queries.electorate import (
    are_votes_late,
    best_connected_loser,
    count_reachable,
    is_election_due,
    quorum_round_trip,
    running_voters,
)
from scenarios.raft.queries.run import RaftRun

ATTEMPT_TIMEOUTS = 3  # request timeouts for which a story waits for a server to try to commit or to be elected


class NoMajority(RaftStory):
    """No server reaches a majority, so none can commit or be elected."""

    hears = (notes.Stands, notes.Received)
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
        shortage = f"At most {describe_reach(sim, best)} could work together"
        needed = f"two {QUORUMS}" if best.members.old else f"a {QUORUM} of {best.members.quorum_size:,}"
        if not running_voters(sim):
            shortage = "No server was running"
            self.omit("attempt")
        return StoryStop(
            f"{shortage}, but every election and every commit needs {needed}.",
            f"{shortage}: no {QUORUM}.",
            tone="warn",
        )

    @stage("Watch the servers try", "No server tried to commit or to be elected")
    def attempt(self, sim: RaftRun) -> StoryStop | None:
        leader = cluster.current_leader(sim)
        if leader and (stop := self.tell_stuck_entry(sim, leader)):
            return stop
        stands = self.first(notes.Stands)
        if stands is None:
            return self.pass_on(sim) if self.has_waited(sim, ATTEMPT_TIMEOUTS) else None
        candidate, event = server_of(sim, stands.agent), describe_candidacy(sim, stands)
        votes, needed = count_reachable(sim, candidate), candidate.members.quorum_size
        self.server = candidate.id
        return StoryStop(
            f"{event} for term {stands.data.term:,}, but could get at most {votes:,} of {needed:,} necessary votes.",
            f"{event}, but could get only {votes:,} of {needed:,} votes.",
            stands,
        )

    @stage("Check the guarantee", "The servers did not respond")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        rule = f"a {QUORUM}, Raft stops rather than let logs diverge"
        return conclude(sim, f"without {rule}", f"Without {rule}.")


class SlowNetwork(RaftStory):
    """A round trip takes longer than the election timeout, so candidates time out before their votes arrive."""

    cues = (notes.Stands,)
    hears = (notes.Stands,)
    usual_plan = ("timeout", "second_timeout", "outcome")

    def __init__(self, sim: RaftRun) -> None:
        super().__init__(sim)
        self.round_trip = min([quorum_round_trip(sim, server) for server in running_voters(sim)])
        leader = cluster.current_leader(sim)
        self.old = leader.id if leader else NOBODY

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
        event = f"A round trip needed {format_span(self.round_trip)}"
        timeouts = describe_timeouts(running_voters(sim)[0])
        return StoryStop(
            f"{event}, but it must be far shorter than the election timeout ({timeouts}).",
            f"{event}, longer than any election timeout.",
        )

    @stage("Wait for a timeout", "No server started an election")
    def timeout(self, sim: RaftRun) -> StoryStop | None:
        stands = self.first(notes.Stands, lambda note: not note.data.tentative)
        if stands is None:
            return self.pass_on(sim) if self.has_waited(sim) else None
        self.server = stands.agent
        leader = None if self.old == NOBODY else server_of(sim, self.old)
        return tell_timeout(sim, stands, silence_of(sim, server_of(sim, stands.agent), leader))

    @stage("Wait for the votes", "No candidate timed out")
    def second_timeout(self, sim: RaftRun) -> StoryStop | None:
        own = [note for note in self.notes(notes.Stands) if note.agent == self.server]
        for first, second in pairwise(own):
            waited, term = second.time - first.time, first.data.term
            if not first.data.tentative and second.data.term == term + 1 and waited < self.round_trip:
                name, round_trip = sim.names[self.server], format_span(self.round_trip)
                return StoryStop(
                    f"{name} gave up on term {term:,} after {format_span(waited)}, because the votes needed "
                    f"{round_trip}. Late votes do not count.",
                    f"{name} timed out after {format_span(waited)}, but its votes needed {round_trip}.",
                    second,
                )
        return self.pass_on(sim) if self.has_waited(sim) or not own else None

    @stage("Check the guarantee", "The servers did not respond")
    def outcome(self, sim: RaftRun) -> StoryStop | None:
        if self.server == NOBODY:
            return conclude(
                sim, "the log's safety never depends on timing", f"{GUARANTEE}: delays cannot harm the log."
            )
        round_trip = format_span(self.round_trip)
        longest = format_span(server_of(sim, self.server).max_election_timeout)
        return conclude_with_harm(
            sim,
            f"Elections repeat, because votes take {round_trip}, and a candidate waits at most {longest}.",
            f"Elections repeat: votes take {round_trip}, but the timeout is {longest}.",
        )
