"""The stories of silent validators, which stall finality while the chain grows, and of their return."""

from __future__ import annotations

from engine.base.duration import SECOND, format_span
from engine.base.plural import list_names, plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from engine.simulation import Simulation
from scenarios.hybrid.protocol import notes
from scenarios.hybrid.protocol.casper import is_supermajority
from scenarios.hybrid.protocol.gadget import GadgetNode
from scenarios.hybrid.queries import canonical_node, nodes

STALLED_EPOCHS = 2  # by which the chain grows after the first checkpoint without a quorum
TIMEOUT_EPOCHS = 20


def choose(sim: Simulation, trigger: Change) -> Story | None:
    """Return a story if the only faults are silent validators that stall finality, or if those have all ended."""
    stakes, active = sim.params.stakes, sim.fault_log.spans.active()
    if not stakes or not stakes.keys() <= set(sim.present()):
        return None
    if not active:
        stall = trigger.previous
        return Resumption(sim, stall) if isinstance(stall, Stall) and not trigger.started else None
    silent = [span.target for span in active if span.kind is FaultKind.BYZANTINE and span.value == "silent"]
    if len(silent) < len(active) or is_supermajority(len(stakes) - len(silent), len(stakes)):
        return None
    return Stall(sim, silent) if trigger.started and canonical_node(sim).final.height else None


def is_finality_current(sim: Simulation) -> bool:
    """Return whether every node has a finalized block, and has justified the newest checkpoint."""
    epoch = max([node.epoch_of(node.tree.tip) for node in nodes(sim)])
    return all(node.final.height and node.epoch_of(node.justified) == epoch for node in nodes(sim))


class FinalityStory(Story):
    """Follows the last finalized block. The block tree draws a line after it."""

    def stage_timeout(self, sim: Simulation) -> int:
        epoch_s: float = sim.params.checkpoint_every * sim.params.interval
        return round(TIMEOUT_EPOCHS * epoch_s * SECOND)


class Stall(FinalityStory):
    """Too few validators vote, so the chain grows beyond its last finalized block."""

    usual_plan = ("vote", "growth")

    def __init__(self, sim: Simulation, silent: list[int]) -> None:
        super().__init__(sim)
        self.validators = len(sim.params.stakes)
        self.voters = self.validators - len(silent)
        self.epoch = 1 + max([one_of(GadgetNode, sim, agent).last_voted_epoch for agent in sim.params.stakes])
        """The first epoch in which no silent validator has voted."""
        self.tip = canonical_node(sim).tree.tip.height
        self.silent = list_names([sim.names[agent] for agent in sorted(silent)])

    def open(self, sim: Simulation) -> StoryStop:
        final, voters = canonical_node(sim).final.height, f"{self.voters:,} of {self.validators:,}"
        return StoryStop(
            f"The chain is final up to height {final}. With {self.silent} silent, only {voters} validators "
            "vote, but a checkpoint needs two thirds of the stake.",
            f"Height {final} is final. Now only {voters} validators vote.",
        )

    @stage("Wait for a checkpoint", "The validators voted on no further checkpoint")
    def vote(self, sim: Simulation) -> StoryStop | None:
        node = canonical_node(sim)
        votes = node.statements.from_epoch(self.epoch)
        for epoch in range(self.epoch, node.epoch_of(node.tree.tip) + 1):
            if len({vote.signer for vote in votes if vote.epoch == epoch}) == self.voters:
                self.epoch = epoch
                height, share = epoch * sim.params.checkpoint_every, f"{self.voters:,} of {self.validators:,} votes"
                return StoryStop(
                    f"The checkpoint at height {height} got {share}. That is less than two thirds, so it is not "
                    f"justified, and finality stays at height {node.final.height}.",
                    f"Checkpoint {height} got {share}, under two thirds.",
                )
        return None

    @stage("Let the chain grow", "The chain did not grow further")
    def growth(self, sim: Simulation) -> StoryStop | None:
        node = canonical_node(sim)
        if node.epoch_of(node.tree.tip) < self.epoch + STALLED_EPOCHS:
            return None
        tip, final = node.tree.tip.height, node.final.height
        cost = f"The {plural(tip - final, 'block')} above it are not final."
        return violation_stop(sim, cost) or StoryStop(
            f"Mining needs no votes, so the chain grew from height {self.tip} to {tip}. "
            f"Finality stays at height {final}, which no node has reverted. {cost}",
            f"The chain grew to height {tip}; finality stays at {final}.",
        )


class Resumption(FinalityStory):
    """All validators vote again, and two adjacent checkpoints are justified."""

    hears = (notes.Justified, notes.Finalised)
    usual_plan = ("justification", "finalization")

    def __init__(self, sim: Simulation, stall: Stall) -> None:
        super().__init__(sim)
        self.stalled_since = stall.start
        self.final = max([node.final.height for node in nodes(sim)])

    def open(self, sim: Simulation) -> StoryStop:
        lag = plural(canonical_node(sim).tree.tip.height - self.final, "block")
        return StoryStop(
            f"All {len(sim.params.stakes):,} validators can vote again. "
            f"Finality is at height {self.final}, {lag} behind the tip.",
            f"All validators can vote again. Height {self.final} is final.",
        )

    @stage("Wait for the votes", "No checkpoint was justified")
    def justification(self, sim: Simulation) -> StoryStop | None:
        if self.notes(notes.Finalised):
            return self.pass_on(sim)
        justified = self.first(notes.Justified)
        if justified is None or canonical_node(sim).justified.height < justified.data.height:
            return None
        height = justified.data.height
        return StoryStop(
            f"Two thirds of the stake justified the checkpoint at height {height}. Finality stays at height "
            f"{self.final} until two checkpoints in a row are justified.",
            f"Checkpoint {height} is justified; finality needs two in a row.",
            justified,
        )

    @stage("Wait for finality", "No checkpoint was finalized")
    def finalization(self, sim: Simulation) -> StoryStop | None:
        finalized, final = self.first(notes.Finalised), canonical_node(sim).final.height
        if finalized is None or final <= self.final:
            return None
        stalled = format_span(finalized.time - self.stalled_since)
        cost = f"Finality resumed {stalled} after the fault."
        return violation_stop(sim, cost) or StoryStop(
            f"Two checkpoints in a row are justified, so finality moves from height {self.final} to {final}. "
            f"No final block was reverted. {cost}",
            f"Final up to {final} after {stalled}; no final block was reverted.",
            finalized,
            "good",
        )
