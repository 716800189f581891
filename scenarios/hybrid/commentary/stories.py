"""The stories of missing votes, which stall finality while the chain grows, and of their return."""

from engine.base.duration import SECOND
from engine.base.plural import list_names
from engine.declarations.decorators import one_of
from engine.declarations.stories import (
    Effect,
    Stories,
    Story,
    StoryStop,
    stage,
    violation_stop,
)
from engine.runtime.stories.change import FaultOrRepair
from engine.simulation import Simulation
from scenarios.common.stops import fitting_stop
from scenarios.hybrid.commentary.headlines import count_voters, most_voters, obstacles
from scenarios.hybrid.protocol import notes
from scenarios.hybrid.protocol.casper import is_supermajority
from scenarios.hybrid.protocol.gadget import GadgetNode
from scenarios.hybrid.queries import canonical_node, nodes

STALLED_EPOCHS = 2  # by which the chain grows after the first checkpoint without a quorum
TIMEOUT_EPOCHS = 20


def is_finality_current(sim: Simulation) -> bool:
    """Return whether every node has a finalized block, and has justified the newest checkpoint."""
    epoch = max([node.epoch_of(node.tree.tip) for node in nodes(sim)])
    return all(node.final.height and node.epoch_of(node.justified) == epoch for node in nodes(sim))


def _is_mining(sim: Simulation) -> bool:
    return any(node.power and sim.is_up(node.id) for node in nodes(sim))


class FinalityStory(Story):
    """Follows the last finalized block. The block tree draws a line after it."""

    def stage_timeout(self, sim: Simulation) -> int:
        epoch_s: float = sim.params.checkpoint_every * sim.params.interval
        return round(TIMEOUT_EPOCHS * epoch_s * SECOND)


class Stall(FinalityStory):
    """Too few validators vote, so the chain grows beyond its last finalized block."""

    def __init__(self, sim: Simulation) -> None:
        super().__init__(sim)
        self.validators = len(sim.params.stakes)
        self.epoch = 1 + max([one_of(GadgetNode, sim, agent).last_voted_epoch for agent in sim.params.stakes])
        """The first epoch in which no validator has voted."""
        self.tip = canonical_node(sim).tree.tip.height

    @classmethod
    def at_change(cls, sim: Simulation, change: FaultOrRepair) -> Story | None:
        if is_supermajority(most_voters(sim), len(sim.params.stakes)) or not _is_mining(sim):
            return None
        return cls(sim)

    def open(self, sim: Simulation) -> StoryStop:
        final, count = canonical_node(sim).final.height, most_voters(sim)
        silent = [sim.names[one] for one in sim.params.stakes if sim.agents[one].mode == "silent"]
        voters, rule = f"{count:,} of {self.validators:,} validators", "finality needs two thirds of the stake"
        brief = f"Only {voters} could vote; finality needs 2/3."
        if count + len(silent) == self.validators and self.change.effect is Effect.LIES:
            fact = f"{list_names(silent)} went silent when height {final} was final. Only {voters} could vote"
        else:
            fact = f"{self.change.cause}. At most {voters} could vote on a block"
        return fitting_stop(f"{fact}, but {rule}.", f"Only {voters} could vote, but {rule}.", brief)

    @stage("Wait for a checkpoint", "The validators voted on no further checkpoint")
    def vote(self, sim: Simulation) -> StoryStop | None:
        node = canonical_node(sim)
        votes, newest = node.statements.from_epoch(self.epoch), node.epoch_of(node.tree.tip)
        for epoch in range(self.epoch, newest + 1):
            count = len({vote.signer for vote in votes if vote.epoch == epoch})
            is_complete = count >= count_voters(sim, node.id) or epoch + STALLED_EPOCHS <= newest
            if is_complete and not is_supermajority(count, self.validators):
                self.epoch = epoch
                height, share = epoch * sim.params.checkpoint_every, f"{count:,} of {self.validators:,} votes"
                return fitting_stop(
                    f"The checkpoint at height {height} failed: it got {share}, and needs two thirds to be "
                    "“justified”, the step before final.",
                    f"Checkpoint {height} got {share}, under two thirds, and failed.",
                    f"Checkpoint {height} got under two thirds of the votes.",
                )
        return None

    @stage("Let the chain grow", "The chain did not grow further")
    def growth(self, sim: Simulation) -> StoryStop | None:
        node = canonical_node(sim)
        if node.epoch_of(node.tree.tip) < self.epoch + STALLED_EPOCHS:
            return None
        tip, final = node.tree.tip.height, node.final.height
        return violation_stop(sim) or fitting_stop(
            f"Mining needs no votes, so the chain grew from height {self.tip} to {tip}. Finality stayed at height "
            f"{final}, which no node reverted.",
            f"Mining needs no votes: the tip reached {tip}, finality {final}.",
        )


class Resumption(FinalityStory):
    """Enough validators vote again, and link a justified checkpoint to its direct child (§2)."""

    hears = (notes.Justified, notes.Finalised)

    def __init__(self, sim: Simulation) -> None:
        super().__init__(sim)
        self.final = max([node.final.height for node in nodes(sim)])

    @classmethod
    def at_change(cls, sim: Simulation, change: FaultOrRepair) -> Story | None:
        previous = change.previous if _is_mining(sim) else None
        if isinstance(previous, Stall):
            return cls(sim)
        return previous if isinstance(previous, cls) and not previous.is_over else None

    def open(self, sim: Simulation) -> StoryStop:
        count, total = most_voters(sim), len(sim.params.stakes)
        fact = f"{'All' if count == total else f'{count:,} of'} {total:,} validators could vote again"
        return fitting_stop(
            f"{fact}, with height {self.final} final. Two thirds of the stake are enough to finalize.",
            f"{fact}; two thirds suffice.",
        )

    @stage("Wait for the votes", "No checkpoint was justified")
    def justification(self, sim: Simulation) -> StoryStop | None:
        if self.notes(notes.Finalised):
            return self.pass_on(sim)
        justified = self.first(notes.Justified)
        if justified is None or canonical_node(sim).justified.height < justified.data.height:
            return None
        height = justified.data.height
        return fitting_stop(
            f"Two thirds voted for checkpoint {height}, so it became justified. A checkpoint is final only when two "
            "thirds also link it to its direct child.",
            f"Two thirds voted, so checkpoint {height} became justified.",
            note=justified,
        )

    @stage("Wait for finality", "No checkpoint was finalized")
    def finalization(self, sim: Simulation) -> StoryStop | None:
        finalized, final = self.first(notes.Finalised), canonical_node(sim).final.height
        if finalized is None or final <= self.final:
            return None
        return violation_stop(sim) or fitting_stop(
            f"Two thirds linked checkpoint {final} to its direct child, so finality moved from height {self.final} to "
            f"{final}. No final block was reverted.",
            f"Two thirds linked checkpoint {final} to its child, finalizing it.",
            note=finalized,
            tone="good",
        )


STORIES = Stories(responses=(Stall, Resumption), obstacles=obstacles)
