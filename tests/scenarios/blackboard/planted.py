"""Planted bugs in the board, the controller and the sources, for `hunt` to find."""

from scenarios.blackboard.protocol.board import Board
from scenarios.blackboard.protocol.controller import Controller
from scenarios.blackboard.protocol.messages import Change
from scenarios.blackboard.protocol.source import Source


class AcceptsStaleContributions(Board):
    """a contribution is applied although the board has changed since its source read it"""

    def on_contribution(self, sender, contribution):
        super().on_contribution(sender, contribution.but(position=self.topic.end))


class KeepsDependents(Board):
    """a retraction leaves the entries that rest on the retracted one"""

    def cascade(self, number):
        return super().cascade(number)[:1]


class ForgetsNextProblem(Board):
    """a restart between two problems does not pose the next one"""

    def on_restart(self):
        pass


class WaitsForever(Controller):
    """an activation has no deadline"""

    def time_out(self):
        pass


class NeverOffersAgain(Source):
    """a lost offer is not resent"""

    def retransmit(self):
        pass


class IgnoresRetractions(Source):
    """a replica keeps retracted entries"""

    def apply(self, record):
        super().apply(record.but(retracted=()) if isinstance(record, Change) else record)


FAULTY = (
    AcceptsStaleContributions,
    KeepsDependents,
    ForgetsNextProblem,
    WaitsForever,
    NeverOffersAgain,
    IgnoresRetractions,
)
