"""The stories of a poll that misses its quorum, and of the first decision after the repair."""

from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.declarations.responses import Response, StopAt
from engine.declarations.stories import Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange, is_silent
from scenarios.common.stops import fitting_stop
from scenarios.voting.commentary.obstacles import obstacles, present_votes
from scenarios.voting.protocol import notes
from scenarios.voting.protocol.roles import CHAIR, Voter
from scenarios.voting.queries import VotingRun, chair_of, current_tally


def has_poll_just_opened(sim: VotingRun) -> bool:
    """Return whether the poll is open, and no voter has cast a ballot in it."""
    return chair_of(sim).poll.counted is None and not any(_has_voted(sim, voter) for voter in sim.alive(Voter))


def _has_voted(sim: VotingRun, voter: Voter) -> bool:
    return voter.ballot is not None and voter.ballot.poll == chair_of(sim).poll.proposal.poll


def _absent_voters(sim: VotingRun) -> list[Voter]:
    return [one for one in sim.agents if isinstance(one, Voter) and not can_exchange(sim, one.id, CHAIR)]


def _two_polls(sim: VotingRun) -> int:
    """Return the time (µs) that a story may need to follow a poll, which may first have to open."""
    return 2 * round((sim.params.deadline + sim.params.poll_gap) * SECOND)


class NoQuorum(Story):
    """Follows the first poll in which none of the absent voters takes part, or one that has just lapsed."""

    cues = hears = (notes.Lapsed,)

    def __init__(self, sim: VotingRun, number: int) -> None:
        super().__init__(sim)
        self.poll = number
        self.quorum = chair_of(sim).poll.quorum
        self.votes = 0

    @classmethod
    def at_change(cls, sim: VotingRun, change: FaultOrRepair) -> Story | None:
        poll = chair_of(sim).poll
        if not sim.is_up(CHAIR) or set(sim.present()) != {CHAIR, *poll.roll} or present_votes(sim) >= poll.quorum:
            return None
        may_count = any(_has_voted(sim, one) or not is_silent(sim, one.id, CHAIR) for one in _absent_voters(sim))
        if poll.counted is None and not may_count:
            return cls(sim, poll.proposal.poll)
        return cls(sim, poll.proposal.poll + 1) if sim.params.poll_gap else None

    @classmethod
    def at_cue(cls, sim: VotingRun, change: FaultOrRepair, cue: Noted[notes.Lapsed]) -> Story | None:
        poll = chair_of(sim).poll
        is_short = poll.counted and poll.counted.weight_present < poll.quorum and len(poll.box) < len(poll.roll)
        return cls(sim, cue.data.poll) if is_short and not change.is_repair else None

    def stage_timeout(self, sim: VotingRun) -> int:
        return max(super().stage_timeout(sim), _two_polls(sim))

    def follow(self, sim: VotingRun) -> None:
        if chair_of(sim).poll.proposal.poll == self.poll:
            self.votes = current_tally(sim).weight_present  # a vote that is delegated to an absent voter is lost

    def open(self, sim: VotingRun) -> StoryStop:
        votes, quorum = present_votes(sim), plural(self.quorum, "vote")
        supply = f"the others had only {votes:,}" if votes else "the chair could get none"
        if not votes:
            self.omit("ballots")
        absent = f"{len(_absent_voters(sim)):,} of {plural(len(chair_of(sim).poll.roll), 'voter')}"
        return fitting_stop(
            f"The chair lost {absent}. Poll {self.poll} needed a quorum of {quorum}, but {supply}.",
            f"Poll {self.poll} needed {quorum}, but the chair could get {votes:,}.",
        )

    @stage("Wait for the ballots", "Not every running voter voted in poll {poll}")
    def ballots(self, sim: VotingRun) -> StoryStop | None:
        poll, absent = chair_of(sim).poll, [one.id for one in _absent_voters(sim)]
        if self._is_closed(sim):
            return self.pass_on(sim)
        if poll.proposal.poll != self.poll or poll.roll.keys() - poll.box.keys() - set(absent):
            return None
        votes = f"{self.votes:,} of {self.quorum:,} required votes"
        return fitting_stop(
            f"Poll {self.poll} had {votes}. The chair cannot tell a missing voter from a slow one, so it waits until "
            "the deadline.",
            f"Poll {self.poll} had {votes}, so the chair waited.",
        )

    @stage("Wait for the deadline", "Poll {poll} did not lapse")
    def deadline(self, sim: VotingRun) -> StoryStop | None:
        if not self._is_closed(sim):
            return None
        if not self.first(notes.Lapsed) and chair_of(sim).poll.proposal.poll > self.poll and self.votes < self.quorum:
            return StoryStop(f"A new poll replaced poll {self.poll}.")
        if self.votes >= self.quorum:
            return StoryStop(f"Poll {self.poll} reached its quorum with ballots that were in flight.")
        return violation_stop(sim) or fitting_stop(
            f"Poll {self.poll} closed without a winner: with {self.votes:,} of {self.quorum:,} required votes at the "
            "deadline, the chair may not declare one.",
            f"Poll {self.poll} missed its quorum, so it decided nothing.",
            note=self.first(notes.Lapsed, lambda note: note.data.poll == self.poll),
            tone="warn",
        )

    def _is_closed(self, sim: VotingRun) -> bool:
        poll = chair_of(sim).poll
        return poll.proposal.poll + (poll.counted is not None) > self.poll


def _describe_supply(sim: VotingRun, change: FaultOrRepair) -> str:
    """Say that the chair had enough voters again, if `change` has brought any back."""
    poll = chair_of(sim).poll
    is_back = any(change.reconnects(CHAIR, voter) for voter in poll.roll) and sim.fault_log.periods
    if not (is_back and sim.params.poll_gap and present_votes(sim) >= poll.quorum):
        return ""
    return f"A poll could get {plural(present_votes(sim), 'vote')} again, and needed {poll.quorum:,}."


NEXT_DECISION = Response(
    StopAt(
        notes.Decided,
        "Poll {poll} reached its quorum, so “{winner}” won.",
        "Wait for a decision",
        "Poll {poll} reached its quorum, so it had a winner.",
        tone="good",
    ),
    opening=_describe_supply,
)

STORIES = Stories(
    (NoQuorum, NEXT_DECISION),
    role=lambda sim, agent: sim.agents[agent].role,
    response_time=_two_polls,
    obstacles=obstacles,
)
