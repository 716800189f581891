"""The safety and liveness invariants that finality adds to those of proof of work."""

from collections.abc import Iterator
from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, safety
from engine.declarations.work import LONGEST_EXPONENTIAL, Work
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.hybrid import queries
from scenarios.hybrid.protocol import notes
from scenarios.hybrid.protocol.committee import CommitteeNode
from scenarios.hybrid.protocol.gadget import GadgetNode
from scenarios.hybrid.protocol.node import Node
from scenarios.hybrid.protocol.params import HybridParams
from scenarios.hybrid.queries import nodes
from scenarios.pow.checks.invariants import MAX_WAIT_BLOCKS, PowInvariants, count_harms
from scenarios.pow.protocol.notes import Adopted
from scenarios.pow.queries.cluster import total_hash_power
from scenarios.pow.queries.forks import latest_forks


def measure_work(sim: Simulation) -> Work:
    """Count the blocks that are finalized, and those that are not yet. One checkpoint takes several blocks."""
    params, node = sim.params, queries.canonical_node(sim)
    waiting = 0 if sim.scenario.is_enough(sim) else node.tree.tip.height - node.final.height or None
    gap = (LONGEST_EXPONENTIAL + 2 * (params.min_finality_lag + params.checkpoint_every)) * params.interval
    harms, forks = count_harms(sim), latest_forks(sim)
    return Work(
        "block",
        "finalized",
        node.final.height,
        waiting,
        gap,
        harms,
        delay=queries.TIME_TO_FINALITY.name,
        open_arrivals=queries.open_arrivals,
        forks=forks,
        hash_power=total_hash_power(sim),
        delay_labels=("time to finality", "to finality", "delay"),
        chart_label="blocks not final",
    )


class HybridInvariants(PowInvariants):
    """The invariants of `Hybrid`."""

    params: HybridParams

    @safety(notes.Finalised, notes.Logged)
    def agreement(self, sim: Simulation, noted: Noted[notes.Finalised | notes.Logged], memory: dict[Any, Any]) -> str:
        """no two finalized checkpoints conflict, and no two logs differ at any position"""
        note = noted.data
        if isinstance(note, notes.Logged):
            is_same = memory.setdefault((note.committee, note.seq), note.digest) == note.digest
            return "" if is_same else f"{sim.names[noted.agent]} logged a conflicting batch {note.seq}"
        pair = next(iter(queries.conflicting_checkpoints(sim)), ())
        return ", but on another branch ".join([f"{node.name} finalized height {node.final.height}" for node in pair])

    @safety(notes.Finalised)
    def accountable_safety(self, sim: Simulation, noted: Noted[notes.Finalised], memory: dict[Any, Any]) -> str:
        """gadget: if finalized checkpoints conflict, at least a third of the stake is slashable (theorem 1)"""
        if self.params.mode != "gadget" or not queries.conflicting_checkpoints(sim):
            return ""
        share = queries.slashable_share(sim)
        return (
            f"finalized checkpoints conflict, but only {share:.0%} of the stake is slashable" if share < 1 / 3 else ""
        )

    @safety(notes.Caught)
    def honest_never_slashed(self, sim: Simulation, noted: Noted[notes.Caught], memory: dict[Any, Any]) -> str:
        """a node that always followed the protocol is never slashable"""
        culprit = noted.data.culprit
        return "" if culprit in sim.lifecycle.misbehaved else f"{sim.names[culprit]} {noted.data.offence}"

    @safety(Adopted, of_correct=True)
    def final_stays(self, sim: Simulation, noted: Noted[Adopted], memory: dict[Any, Any]) -> str:
        """an honest node never reverts a block that it has finalized"""
        node = nodes(sim)[noted.agent]
        memory[node.id] = final = max(memory.get(node.id, node.final), node.final, key=lambda record: record.height)
        return (
            "" if node.tree.is_active(final) else f"{node.name} reverted the finalized block at height {final.height}"
        )

    @durability
    def state_is_durable(self, sim: Simulation, agent: Agent) -> Iterator[str]:
        """a node keeps its chain, transactions and sales, its finalized checkpoint and its last vote in a crash"""
        yield from super().state_is_durable(sim, agent)
        assert isinstance(agent, Node)
        if agent.final.height:
            yield f"its finalized checkpoint at height {agent.final.height}"
        if isinstance(agent, GadgetNode):
            yield f"its last vote, in epoch {agent.last_voted_epoch}"
        elif isinstance(agent, CommitteeNode):
            yield from [f"its transaction {transfer.id[:4]}" for transfer in agent.unpaid]

    @liveness(work=measure_work)
    def finality_follows(self, sim: Simulation) -> str:
        """eventually, every honest node's finality is at most one checkpoint behind schedule"""
        for node in nodes(sim):
            late = node.tree.tip.height - node.final.height - self.params.min_finality_lag
            if late > 2 * self.params.checkpoint_every and node.mode == "honest" and sim.is_up(node.id):
                return (
                    f"{node.name} is at height {node.tree.tip.height} but has finalized only height {node.final.height}"
                )
        return ""

    @liveness
    def paid(self, sim: Simulation) -> str:
        """eventually, every transaction of an honest node is on its chain or in a committee's log"""
        for node in [node for node in sim.alive(CommitteeNode) if node.unpaid and node.mode == "honest"]:
            if (
                waited := node.tree.tip.height - node.wallet.signed_at_height.get(node.unpaid[0].nonce, 0)
            ) > MAX_WAIT_BLOCKS:
                return f"a transaction of {node.name} is unconfirmed after {waited} blocks"
        return super().paid(sim)
