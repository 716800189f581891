"""Common bugs in Paxos implementations."""

from typing import Any

from msgspec.structs import asdict

from engine.declarations.agent import Agent
from scenarios.paxos.protocol import messages as m
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.protocol.params import PaxosParams
from scenarios.paxos.protocol.proposer import Proposer
from tests.support.planted import Planted, Reproduction, without


class ForgetsPromises(Acceptor):
    """promises are not written to disk"""

    durable = ("accepted",)


class ForgetsWhatItAccepted(Acceptor):
    """accepted proposals are not written to disk"""

    durable = ("promised", "promised_all_slots")


class AcceptsBelow(Acceptor):
    """an acceptor checks its promise in phase 1 but not in phase 2"""

    def on_accept(self, sender: int, accept: m.Accept) -> None:
        self.promised.pop(accept.slot, None)
        super().on_accept(sender, accept)


class SmallQuorumParams(PaxosParams, frozen=True, kw_only=True):
    @property
    def phase1_quorum(self) -> int:
        return self.majority - 1


class WaitsForTooFew(Proposer):
    """a proposer needs one promise less than a majority"""

    def is_planted(self) -> None:
        self.params = SmallQuorumParams(**asdict(self.params))


class ProposesItsOwn(Proposer):
    """a proposer ignores the proposals that promises report"""

    def on_promise(self, sender: int, promise: m.Promise) -> None:
        super().on_promise(sender, promise.but(accepted=()))


class AdoptsLowestProposal(Proposer):
    """a proposer adopts the lowest accepted proposal instead of the highest"""

    def on_promise(self, sender: int, promise: m.Promise) -> None:
        inverted = [(slot, m.Ballot(-ballot.round, ballot.owner), value) for slot, ballot, value in promise.accepted]
        super().on_promise(sender, promise.but(accepted=tuple(inverted)))


class ForgetsPromiseToLeader(Acceptor):
    """the promise that covers all future slots is not written to disk"""

    durable = without(Acceptor, "promised_all_slots")


class CountsAcrossBallots(Learner):
    """a learner adds up the acceptances of a value in different ballots"""

    def on_accepted(self, acceptor: int, accepted: m.Accepted) -> None:
        super().on_accepted(acceptor, accepted)
        tallies = self.votes.get(accepted.slot, {})
        acceptors = {voter for (_, value), voters in tallies.items() if value == accepted.value for voter in voters}
        if len(acceptors) >= self.params.quorum_to_choose(accepted.ballot):
            self.learn(accepted.slot, accepted.value)


FAULTY = (
    ForgetsPromises,
    ForgetsWhatItAccepted,
    AcceptsBelow,
    WaitsForTooFew,
    ProposesItsOwn,
    AdoptsLowestProposal,
    ForgetsPromiseToLeader,
    CountsAcrossBallots,
)
HARD = (ForgetsPromiseToLeader, CountsAcrossBallots)


def _reproduction(agent: type[Agent], invariant: str, script: str, seed: int = 0, **params: Any) -> Reproduction:
    """Describe a run that shows a bug. Each proposer has one value of its own, and the script submits the others."""
    params = {"acceptors": 3, "proposers": 3, "latency_model": "constant", "requests": 0, "rate": 0.001, **params}
    return Reproduction(Planted("paxos", agent), invariant, params, seed, script)


REPRODUCTIONS = (
    _reproduction(
        ForgetsPromiseToLeader,
        "agreement",
        """at 500ms partition p-1 | *
        at 500ms propose p-2 x
        at 1500ms crash a-*
        at 1510ms restart a-*
        at 1600ms heal
        at 1600ms partition p-2 | *
        at 1600ms propose p-1 y
        at 1600ms propose p-1 z
        at 1650ms heal
        at 1650ms propose p-2 w""",
        proposers=2,
        variant="multi",
    ),
    _reproduction(
        CountsAcrossBallots,
        "agreement",
        """at 0s partition p-2 | a-1,p-1,p-3,l-1
        at 0s partition p-3 | a-2
        at 0s propose p-1 v
        at 12ms propose p-2 w
        at 15ms partition p-1 > a-2,a-3
        at 25ms propose p-3 u
        at 27ms partition p-2 > a-3
        at 40ms partition p-3 > a-1
        at 70ms crash p-1,p-3,a-3
        at 70ms heal
        at 70ms partition p-2 | l-1""",
        seed=1,
        latency=0.01,
    ),
)
