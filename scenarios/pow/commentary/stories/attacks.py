"""The stories of a miner that hides its blocks, or sends invalid blocks or transactions."""

from __future__ import annotations

from typing import Any, ClassVar

from engine.base.plural import plural
from engine.declarations.stories import Effect, Story, StoryStop, fitting_text, stage, violation_stop
from engine.runtime.events import SOURCE
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.pow.checks import faults
from scenarios.pow.checks.formulas import selfish_revenue
from scenarios.pow.commentary.stories.base import MiningStory
from scenarios.pow.commentary.why.attacks import BLOCK_CHECK, TRANSACTION_CHECK
from scenarios.pow.commentary.why.hash_power import format_share
from scenarios.pow.protocol import notes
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
            brief = f"{self.name} found block #{mined[0].data.height}, and withholds it."
            return StoryStop(f"{brief} A block counts only if other miners receive it and build on it.", brief)
        refusals: list[Noted[Any]] = [*self.take(notes.RefusedBlock), *self.take(notes.RefusedTransfer)]
        note = next((one for one in refusals if self._is_from_attacker(sim, one)), None)
        if note is None:
            return None
        is_block = isinstance(note.data, notes.RefusedBlock)
        noun, rule = ("block", BLOCK_CHECK) if is_block else ("transaction", TRANSACTION_CHECK)
        brief = f"{sim.names[note.agent]} rejects a {noun} of {self.name}"
        reason = f"{brief}: {note.data.why}."
        texts = f"{reason} {rule}", f"{reason} A node checks each {noun} before it relays it.", reason
        return StoryStop(fitting_text(*texts), f"{brief}.")

    @stage("Check the chain", "No other miner found a block")
    def concludes(self, sim: PowRun) -> StoryStop | None:
        mined = self.first(notes.Mined, lambda one: not one.data.hidden and one.agent != self.attacker)
        if mined is None:
            return None
        if isinstance(cluster.miner(sim, self.attacker).strategy, faults.InvalidTransactions):
            brief = "No honest chain has an invalid transaction."
            text = f"{brief} Of two transactions with the same payer and nonce, a chain can include only one."
        else:
            brief = f"The chain grows without the new blocks of {self.name}."
            share = format_share(sim, [self.attacker])
            text = f"{brief} They earn nothing, and its {share} of the hash power is wasted, so the chain grows slower."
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
        brief = f"{self.name} keeps its block #{self.block.height} private"
        rule = "The others do not know it, so they spend their work on a rival at the same height."
        return StoryStop(f"{brief}, and mines on top of it. {rule}", f"{brief}, and mines on top of it.")

    @stage("Wait for the race", "The race did not end")
    def concludes(self, sim: PowRun) -> StoryStop | None:
        node, chain, height = cluster.miner(sim, self.attacker), cluster.canonical_chain(sim), self.block.height
        has_won = chain.holds(self.block.id, height)
        if chain.tip.height > height and has_won == node.tree.is_active(self.block):
            outcome = "beats any honest rival" if has_won else "loses to an honest rival"
            brief = f"{self.name} published its private #{height}, which {outcome}."
        elif len(node.hidden) >= LONG_LEAD:
            brief = f"{self.name} still hides {plural(len(node.hidden), 'block')}."
        else:
            return None
        share = cluster.hash_power_shares(sim)[self.attacker]
        revenue = selfish_revenue(share, sim.params.gamma)
        pays = "pays" if revenue > share else "does not pay"
        theory = f"{format_share(sim, [self.attacker])} of the hash power earns {revenue:.0%} of the blocks"
        text = f"{brief} In theory, {theory}, so the attack {pays}."
        return violation_stop(sim) or StoryStop(text, brief, tone="warn" if has_won or revenue > share else "plain")
