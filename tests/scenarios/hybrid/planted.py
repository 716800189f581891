"""Common bugs in finality gadgets, for the fault search to find."""

from scenarios.hybrid.protocol.casper import CheckpointLink, Vote
from scenarios.hybrid.protocol.fork_choice import CheckpointFirst
from scenarios.hybrid.protocol.gadget import GadgetNode
from scenarios.hybrid.protocol.statements import GetStatements
from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.fork_choice import ForkChoice
from tests.support.planted import without


class ForgetsItsVote(GadgetNode):
    """the epoch of the last vote is not written to disk"""

    durable = without(GadgetNode, "last_voted_epoch")


class ForgetsTheTally(GadgetNode):
    """votes are written to disk, but what they have justified is not"""

    durable = without(GadgetNode, "tally")


class WithoutLighterBranches(CheckpointFirst, frozen=True):
    fetches_lighter = False


class IgnoresLighterBranches(GadgetNode):
    """blocks of a branch with less work are never fetched, though it may be the justified one"""

    @property
    def fork_choice(self) -> ForkChoice:
        return WithoutLighterBranches(self.params)


class VotesAgain(GadgetNode):
    """after a reorg, a validator votes again in the same epoch"""

    def adopt_tip(self, record: BlockRecord) -> bool:
        if record.parent != self.tree.tip.id:
            self.last_voted_epoch = 0
        return super().adopt_tip(record)


class HalfIsEnough(GadgetNode):
    """half of the stake makes a supermajority link"""

    def count_statement(self, statement: Vote) -> str:
        self.tally.add(statement, {statement.signer: 4, -1: 3 * len(self.weights) - 4})
        return self.slasher.check_vote(statement)


class WithoutPriority(ForkChoice, frozen=True):
    fetches_lighter = True


class FollowsWork(GadgetNode):
    """the most work wins, whatever is justified"""

    @property
    def fork_choice(self) -> ForkChoice:
        return WithoutPriority(self.params)


class SendsVotesOnce(GadgetNode):
    """votes that were lost are never sent again"""

    def on_get_statements(self, sender: int, asked: GetStatements) -> None:
        pass


class SkipsNoEpoch(GadgetNode):
    """only a link to the very next checkpoint justifies"""

    def is_in_tree(self, link: CheckpointLink) -> bool:
        return link.finalizes_source and super().is_in_tree(link)


FAULTY = (
    ForgetsItsVote,
    VotesAgain,
    HalfIsEnough,
    FollowsWork,
    SendsVotesOnce,
    SkipsNoEpoch,
    ForgetsTheTally,
    IgnoresLighterBranches,
)
HARD = (ForgetsItsVote, HalfIsEnough)  # these usually need more epochs than a fault-search run has
