"""Planted bugs in the chair and the voters, for `hunt` to find."""

from collections.abc import Hashable

from scenarios.voting.protocol import messages as m
from scenarios.voting.protocol.roles import Chair, Voter


class CountsRepeats(Chair):
    """a duplicate ballot adds a vote"""

    def on_ballot(self, sender: int, ballot: m.Ballot) -> None:
        if sender in self.poll.box:
            self.poll.roll[sender] += 1
        super().on_ballot(sender, ballot)


class ForgetsBallots(Chair):
    """ballots are not written to disk"""

    def on_restart(self) -> None:
        self.poll.box = {}
        super().on_restart()


class TakesOldBallots(Chair):
    """the poll number of a ballot is not checked"""

    def on_ballot(self, sender: int, ballot: m.Ballot) -> None:
        super().on_ballot(sender, ballot.but(poll=self.poll.proposal.poll))


class RestartsTheClock(Chair):
    """a restart resets the deadline"""

    def on_restart(self) -> None:
        self.poll.opened = self.ctx.steady
        super().on_restart()


class CountsLostDelegations(Chair):
    """lost delegations count towards the quorum"""

    def close_poll(self) -> None:
        if sum([self.poll.roll[voter] for voter in self.poll.box]) >= self.poll.quorum:
            self.poll.quorum = 0
        super().close_poll()


class NeverAsksAgain(Voter):
    """a voter never resends its ballot to get a lost result"""

    def on_timer(self, name: Hashable) -> None:
        super().on_timer(name)
        self.ctx.cancel_timer("repeat")


FAULTY = (CountsRepeats, ForgetsBallots, TakesOldBallots, RestartsTheClock, CountsLostDelegations, NeverAsksAgain)
