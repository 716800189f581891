"""The stories of a miner that hides its blocks, or sends invalid blocks or transactions."""

from typing import Any, ClassVar

from engine.base.plural import plural
from engine.declarations.stories import Effect, Story, StoryStop, stage, violation_stop
from engine.runtime.events import SOURCE
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.pow.checks import faults
from scenarios.pow.checks.formulas import selfish_revenue
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.why.hash_power import format_share
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.strategy import Strategy
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import sides

LONG_LEAD = 6  # private blocks, at which the story stops waiting for the race to end


class _Attack(MiningStory):
    """Follows one miner that has begun to use one of the `strategies`, and has hash power and a peer."""

    strategies: ClassVar[tuple[type[Strategy], ...]]

    def __init__(self, sim: PowRun, attacker: int) -> None:
        super().__init__(sim)
        self.attacker, self.name = attacker, sim.names[attacker]

    @classmethod
    def at_change(cls, sim: PowRun, change: FaultOrRepair) -> Story | None:
        for node in [cluster.miner(sim, agent) for agent in change.agents if change.effect is Effect.LIES]:
            has_peer = any(node.id in side and len(side) > 1 for side in sides(sim))
            if isinstance(node.strategy, cls.strategies) and node.power and has_peer:
                return cls(sim, node.id)
        return None


class FutileAttack(_Attack):
    """The attacker withholds or spoils what it makes, and the chain grows without that."""

    strategies = (faults.Withholder, faults.InvalidBlocks, faults.InvalidTransactions)
    hears = (notes.Mined, notes.RefusedBlock, notes.RefusedTransfer)

    def _is_from_attacker(self, sim: PowRun, note: Noted[Any]) -> bool:
        event = sim.trace.raw_event(note.index)
        return event is not None and event[SOURCE] == self.attacker and self.attacker not in sim.lifecycle.yet_to_act

    @stage("Wait for the attack", "{name} did not attack")
    def acts(self, sim: PowRun) -> StoryStop | None:
        mined = [one for one in self.take(notes.Mined) if one.agent == self.attacker and one.data.hidden]
        if mined:
            withheld = f"{self.name} withheld its block {block_name(mined[0].data.height)}"
            return StoryStop(
                f"{withheld}. A block counts only if other miners receive it and build on it.",
                f"{withheld}, so nobody could build on it.",
            )
        refusals: list[Noted[Any]] = [*self.take(notes.RefusedBlock), *self.take(notes.RefusedTransfer)]
        note = next((one for one in refusals if self._is_from_attacker(sim, one)), None)
        if note is None:
            return None
        noun = "block" if isinstance(note.data, notes.RefusedBlock) else "transaction"
        rejected = f"{sim.names[note.agent]} rejected"
        return StoryStop(
            f"{rejected} a {noun} of {self.name}: {note.data.why}.",
            f"{rejected} a {noun}, because it failed a check.",
        )

    @stage("Check the chain", "No other miner found a block")
    def concludes(self, sim: PowRun) -> StoryStop | None:
        mined = self.first(notes.Mined, lambda one: not one.data.hidden and one.agent != self.attacker)
        if mined is None:
            return None
        if isinstance(cluster.miner(sim, self.attacker).strategy, faults.InvalidTransactions):
            text = (
                "No honest chain took an invalid transaction, because each miner checks signatures, nonces and funds."
            )
            brief = "Miners check each transaction, so no invalid one was mined."
        else:
            share = format_share(sim, [self.attacker])
            text = f"The chain grew without {self.name}, so its {share} of the hash power earned nothing."
            brief = f"The chain grew without {self.name}, whose blocks earn nothing."
        return violation_stop(sim) or StoryStop(text, brief, tone="good")


class SelfishMining(_Attack):
    """The attacker hides a block, and the fork choice later decides between that and the honest rival."""

    strategies = (faults.Selfish,)

    @stage("Wait for a private block", "{name} found no block")
    def hides(self, sim: PowRun) -> StoryStop | None:
        node = cluster.miner(sim, self.attacker)
        if not node.hidden:
            return None
        self.block = node.tree.records[node.hidden[0]]
        kept = f"{self.name} kept its block {block_name(self.block.height)} private"
        return StoryStop(
            f"{kept}, so that the others would waste their work on a rival block.",
            f"{kept}, to waste the others' work.",
        )

    @stage("Wait for the race", "The race did not end")
    def races(self, sim: PowRun) -> StoryStop | None:
        node, chain, height = cluster.miner(sim, self.attacker), cluster.canonical_chain(sim), self.block.height
        has_won = chain.holds(self.block.id, height)
        if chain.tip.height > height and has_won == node.tree.is_active(self.block):
            outcome, winner = ("won", "its") if has_won else ("lost", "the honest")
            reason = f"because {winner} branch had {sim.params.fork_choice.words.more}"
            return StoryStop(
                f"{self.name} published its private block {block_name(height)}, which {outcome}, {reason}.",
                f"Block {block_name(height)} {outcome}, {reason}.",
                tone="warn" if has_won else "plain",
            )
        if len(node.hidden) < LONG_LEAD:
            return None
        hid = f"{self.name} hid {plural(len(node.hidden), 'block')}"
        return StoryStop(
            f"{hid}, because it publishes a block only when the honest miners find a rival.",
            f"{hid}, because it was ahead of the others.",
        )

    @stage("Check whether the attack pays", "The attack had no outcome")
    def concludes(self, sim: PowRun) -> StoryStop:
        share, percent = cluster.hash_power_shares(sim)[self.attacker], format_share(sim, [self.attacker])
        revenue = selfish_revenue(share, sim.params.gamma)
        theory = f"In theory, {percent} of the hash power earns {revenue:.0%} of the blocks"
        text = f"{theory}, so selfish mining {'pays' if revenue > share else 'does not pay'}."
        return violation_stop(sim) or StoryStop(text, f"{theory}.", tone="warn" if revenue > share else "plain")
