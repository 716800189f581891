"""Says why nodes follow different branches now."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from scenarios.pow import notes
from scenarios.pow.chain import BlockRecord, short_id
from scenarios.pow.cluster import running_miners
from scenarios.pow.forks import fork_height_of
from scenarios.pow.miner import Miner
from scenarios.pow.tree import BlockTree
from scenarios.pow.why.delays import describe_pace, describe_relay_time, explain_delay
from scenarios.pow.why.hash_power import describe_sides, partition_sides

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def explain_note(evidence: RunEvidence, noted: Noted[Any]) -> Points:
    """Yield the note that a headline quotes, which stands for its rule."""
    yield noted


def explain_fork(evidence: RunEvidence, trees: Sequence[BlockTree]) -> Points:
    """Yield why the competing branches of `trees` have not merged."""
    sim = evidence.sim
    nodes = [node for node in running_miners(sim) if any(node.tree is tree for tree in trees)]
    leader, *rivals = sorted(nodes, key=lambda node: -node.tree.tip.work)
    side = next((side for side in partition_sides(sim) if leader.id in side), None)
    if cut_off := [rival for rival in rivals if side is not None and rival.id not in side]:
        yield from describe_sides(evidence, [leader.id, cut_off[0].id])
        yield "The branches can merge only after a heal. Then every node switches to the one with the most work."
        return
    rival = min(rivals, key=lambda node: fork_height_of([node.tree, leader.tree]))
    if slow_links := list(explain_slow_links(evidence, leader, rival)):
        yield from slow_links
        yield describe_lag(evidence, rival, leader.tree, leader.tree.tip)
        return
    yield from explain_other_branch(evidence, rival, leader.tree, leader.tree.tip)


def explain_slow_links(evidence: RunEvidence, sender: Miner, node: Miner) -> Points:
    """Yield how long a block needs from `sender` to `node` and how often one is found, if a latency fault slows it."""
    sim = evidence.sim
    spans = sim.fault_log.spans.active(FaultKind.LATENCY)
    spans = [span for span in spans if span.has_link(sender.id, node.id) or span.has_link(node.id, sender.id)]
    if spans:
        yield describe_relay_time(sim, sender.id, node, sim.now)
        yield from describe_pace(evidence, spans[-1], sim.now)


def explain_other_branch(evidence: RunEvidence, node: Miner, tree: BlockTree, tip: BlockRecord) -> Points:
    """Yield why `node` has not switched to `tip`, the end of a branch in `tree` that has at least as much work."""
    yield describe_lag(evidence, node, tree, tip)
    if tip.work > node.tree.tip.work:
        yield from explain_first_missing_block(evidence, node, tree, tip)
        return
    tips = {short_id(tip.id), short_id(node.tree.tip.id)}
    yield from [one for one in evidence.notes(notes.Fork) if one.data.block in tips][-1:]


def explain_first_missing_block(evidence: RunEvidence, node: Miner, tree: BlockTree, tip: BlockRecord) -> Points:
    """Yield why `node` lacks the oldest of the blocks up to `tip` in `tree` that it has not stored."""
    for block in _missing_blocks(node, tree, tip)[:1]:
        yield from explain_delay(evidence, node, block)


def describe_lag(evidence: RunEvidence, node: Miner, tree: BlockTree, tip: BlockRecord) -> str:
    """Compare the branch of `node` with that of `tip` in `tree`, which has at least as much work."""
    own, height = node.tree.tip, min(tip.height, fork_height_of([node.tree, tree]))
    if own.work == tip.work:
        return (
            f"In a tie, a node keeps the branch that it had first. The branches of {short_id(own.id)} and "
            f"{short_id(tip.id)} have equal work, so {node.name} stays on {short_id(own.id)} until a new block "
            "breaks the tie."
        )
    missing = sum([block.id not in node.orphans for block in _missing_blocks(node, tree, tip)])
    length = tip.height - height
    lacking = f"{missing:,} of the {length:,}" if missing < length else f"the {length:,}"
    if own.height == height:
        blocks = plural(length, "block") if missing == length else f"{lacking} blocks"
        return (
            f"A node mines on the best block that it has received. {node.name} is at height {own.height:,}, and lacks "
            f"{blocks} up to {short_id(tip.id)} at height {tip.height:,}."
        )
    return (
        f"A node switches to a branch with more work only when it has the blocks. Since height {height:,}, "
        f"{node.name} has {plural(own.height - height, 'block')} on its own branch, and lacks {lacking} "
        f"on that of {short_id(tip.id)}."
    )


def _missing_blocks(node: Miner, tree: BlockTree, tip: BlockRecord) -> list[BlockRecord]:
    """Return the blocks up to `tip` in `tree` that `node` has not stored, oldest first."""
    return [block for block in tree.ancestors(tip) if block.id not in node.tree.records][::-1]
