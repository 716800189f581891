"""The story of a poll that misses its quorum, because too many voters have crashed."""

from __future__ import annotations

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.voting.protocol import notes
from scenarios.voting.protocol.roles import CHAIR, Voter
from scenarios.voting.queries import VotingRun, chair_of


def choose(sim: VotingRun, trigger: Change) -> Story | None:
    """Return the story if the only faults are crashed voters, and the others are too few for a quorum."""
    poll, active = chair_of(sim).poll, sim.fault_log.spans.active()
    if not trigger.started or any(span.kind is not FaultKind.CRASH or span.target == CHAIR for span in active):
        return None
    if sim.params.loss or len(sim.present()) != len(poll.roll) + 1 or not 0 < _running_votes(sim) < poll.quorum:
        return None
    if poll.counted is None and not _has_crashed_voter_voted(sim):
        return NoQuorum(sim, poll.proposal.poll)
    return NoQuorum(sim, poll.proposal.poll + 1) if sim.params.poll_gap else None


def has_poll_just_opened(sim: VotingRun) -> bool:
    """Return whether the poll is open, and no voter has cast a ballot in it."""
    return chair_of(sim).poll.counted is None and not any(_has_voted(sim, voter) for voter in sim.alive(Voter))


def _has_crashed_voter_voted(sim: VotingRun) -> bool:
    """Return whether a voter that is down has cast a ballot in the current poll. That ballot still counts."""
    voters = [agent for agent in sim.agents if isinstance(agent, Voter)]
    return any(sim.lifecycle.is_down(voter.id) and _has_voted(sim, voter) for voter in voters)


def _has_voted(sim: VotingRun, voter: Voter) -> bool:
    return voter.ballot is not None and voter.ballot.poll == chair_of(sim).poll.proposal.poll


def _running_votes(sim: VotingRun) -> int:
    return sum([weight for voter, weight in chair_of(sim).poll.roll.items() if sim.lifecycle.is_up(voter)])


class NoQuorum(Story):
    """Follows the first poll in which none of the crashed voters takes part."""

    hears = (notes.Lapsed,)

    def __init__(self, sim: VotingRun, number: int) -> None:
        super().__init__(sim)
        self.poll = number
        self.quorum = chair_of(sim).poll.quorum
        self.votes = _running_votes(sim)

    def stage_timeout(self, sim: VotingRun) -> int:
        polls: int = 2 * round((sim.params.deadline + sim.params.poll_gap) * SECOND)
        return max(super().stage_timeout(sim), polls)

    def open(self, sim: VotingRun) -> StoryStop:
        voters = len(chair_of(sim).poll.roll)
        down = f"{voters - len(sim.alive(Voter)):,} of {plural(voters, 'voter')}"
        return StoryStop(
            f"{down} crashed. Poll {self.poll} needs a quorum of {plural(self.quorum, 'vote')}, "
            f"but the running voters have only {self.votes:,}.",
            f"{down} crashed. Poll {self.poll} needs {plural(self.quorum, 'vote')}.",
        )

    @stage("Wait for the ballots", "Not every running voter voted in poll {poll}")
    def ballots(self, sim: VotingRun) -> StoryStop | None:
        poll = chair_of(sim).poll
        if poll.proposal.poll != self.poll or any(voter.id not in poll.box for voter in sim.alive(Voter)):
            return None
        self.votes = poll.tally(poll.box).weight_present  # a vote that is delegated to a crashed voter is lost
        votes = f"{self.votes:,} of {self.quorum:,} required votes"
        return StoryStop(
            f"Every running voter has voted, and poll {self.poll} has {votes}. "
            "The chair cannot tell a crashed voter from a slow one, so it waits until the deadline.",
            f"Poll {self.poll} has {votes}, so the chair waits.",
        )

    @stage("Wait for the deadline", "Poll {poll} did not lapse")
    def deadline(self, sim: VotingRun) -> StoryStop | None:
        lapsed = self.first(notes.Lapsed, lambda note: note.data.poll == self.poll)
        if lapsed is None:
            return None
        waited = format_span(round(sim.params.deadline * SECOND))
        cost = f"The chair waited for the whole {waited}."
        return violation_stop(sim, cost) or StoryStop(
            f"Poll {self.poll} closed without a winner: with {self.votes:,} of {self.quorum:,} required votes, "
            f"the chair may not declare one. {cost}",
            f"No quorum after {waited}, so poll {self.poll} decides nothing.",
            lapsed,
            "good",
        )
