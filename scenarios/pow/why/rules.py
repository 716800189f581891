"""The rule behind each line of Events. Each function sees the run just after its note."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.notes import Note
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.pow import faults, notes
from scenarios.pow.chain import MAX_RETARGET_FACTOR, BlockRecord, expected_hashes, short_id
from scenarios.pow.cluster import miner, running_miners
from scenarios.pow.forks import found_at
from scenarios.pow.miner import Miner
from scenarios.pow.tree import BlockTree
from scenarios.pow.why import attacks
from scenarios.pow.why.delays import ECLIPSE_RULE, announcement_rule, explain_delay, was_kept_from
from scenarios.pow.why.hash_power import describe_block_rate, describe_retargeting, describe_search, format_share

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points, Rule

# Blocks


def _found(evidence: RunEvidence, noted: Noted[notes.Found]) -> Points:
    sim, node = evidence.sim, miner(evidence.sim, noted.agent)
    if noted.data.hidden:
        yield _describe_private_block(node, noted)
        return
    block = _block_named(node.tree, noted.data.block, noted.data.height)
    parent = node.tree.records[block.parent]
    after = f", {brief_duration(noted.time - found_at(sim, parent))} after its parent" if parent.height else ""
    yield (
        f"One in {expected_hashes(block.body.header.target):,} hashes meets the target. {node.name} had "
        f"{format_share(sim, [node.id])} of the hash power, and found one at {format_moment(noted.time)}{after}."
    )


def _fork(evidence: RunEvidence, noted: Noted[notes.Fork]) -> Points:
    sim, node, fork = evidence.sim, miner(evidence.sim, noted.agent), noted.data
    if fork.hidden:
        yield _describe_private_block(node, noted)
        return
    for tree in [other.tree for other in running_miners(sim)]:
        if short_id(tree.id_at(fork.height) or b"") != fork.rival:
            continue
        rival = tree.block_at(fork.height)
        missing = [block for block in tree.ancestors(rival) if block.id not in node.tree.records]
        if missing:
            first = missing[-1]
            age = brief_duration(noted.time - found_at(sim, first))
            yield (
                f"A miner builds on the best block that it has. At {format_moment(noted.time)}, {node.name} still "
                f"lacked {short_id(first.id)} (height {first.height:,}), which {sim.names[first.body.miner]} had "
                f"found {age} earlier."
            )
            yield from explain_delay(evidence, node, first)
        return


def _describe_private_block(node: Miner, noted: Noted[Any]) -> str:
    if isinstance(node.strategy, faults.Withholder):
        return f"{attacks.WITHHOLDER_RULE} {node.name} then had {plural(len(node.hidden), 'withheld block')}."
    rule = attacks.SELFISH_RULE if isinstance(node.strategy, faults.Selfish) else attacks.PRIVATE_BRANCH_RULE
    return f"{rule} The branch of {node.name} reached height {noted.data.height:,} at {format_moment(noted.time)}."


def _reorg(evidence: RunEvidence, noted: Noted[notes.Reorg]) -> Points:
    sim, node, reorg = evidence.sim, miner(evidence.sim, noted.agent), noted.data
    tree = node.tree
    past = next((one for one in reversed(node.reorgs) if short_id(one.left) == reorg.left), None)
    if past is None or past.left not in tree.records or past.joined not in tree.records:
        return
    left, joined = tree.records[past.left], tree.records[past.joined]
    height = left.height - reorg.depth
    if not reorg.has_more_work:
        yield _describe_switch_in_tie(sim, node, joined)
        return
    easier = "" if joined.height > left.height else " with less work"
    yield (
        f"A node switches to the branch with more work. With {reorg.joined}, found at "
        f"{format_moment(found_at(sim, joined))}, the other branch had {plural(joined.height - height, 'block')} since "
        f"height {height:,}. {node.name} had {reorg.depth:,}{easier}, and switched at {format_moment(noted.time)}."
    )
    received = [
        block
        for block in tree.ancestors(joined, joined.height - height)
        if block.id in node.arrivals and block.body.miner != node.id
    ]
    forks = [one for one in evidence.notes(notes.Fork) if one.data.height == height + 1]
    if forks and not any(was_kept_from(evidence, node, block) for block in received):
        yield forks[-1]
    elif received:
        slowest = max(received, key=lambda block: node.arrivals[block.id] - found_at(sim, block))
        arrived = node.arrivals[slowest.id]
        yield (
            f"{node.name} received {short_id(slowest.id)} (height {slowest.height:,}) of that branch at "
            f"{format_moment(arrived)}, {brief_duration(arrived - found_at(sim, slowest))} after "
            f"{sim.names[slowest.body.miner]} had found it."
        )
        yield from explain_delay(evidence, node, slowest)


def _describe_switch_in_tie(sim: Simulation, node: Miner, joined: BlockRecord) -> str:
    finder = sim.agents[joined.body.miner]
    if sim.params.gamma and finder.mode == "selfish":
        return (
            f"In a tie, a node switches to a selfish miner's block with the probability gamma={sim.params.gamma:g}. "
            f"{node.name} drew that for {short_id(joined.id)} of {finder.name}."
        )
    return f"An attacker that turns honest keeps its branch only if it has more work. That of {node.name} was tied."


def _retarget(evidence: RunEvidence, noted: Noted[notes.Retarget]) -> Points:
    node = miner(evidence.sim, noted.agent)
    block = node.tree.records[next(reversed(node.mined_blocks))]
    period, took = node.rules.retarget, block.body.header.time - node.tree.records[block.parent].anchor
    yield (
        f"Every {plural(period, 'block')}, the difficulty adjusts so that they take "
        f"{brief_duration(period * node.rules.interval)}, by a factor of at most {MAX_RETARGET_FACTOR}. By their "
        f"timestamps, the last period took {brief_duration(max(0, took))}."
    )


def _refusal(evidence: RunEvidence, noted: Noted[notes.Refusal]) -> Points:
    rejections = evidence.notes((notes.RefusedBlock, notes.RefusedTransfer), noted.time)
    for rejection in [one.data for one in rejections if one.serial < noted.serial][-1:]:
        is_block = isinstance(rejection, notes.RefusedBlock)
        check = attacks.BLOCK_CHECK if is_block else attacks.TRANSACTION_CHECK
        yield f"{check} {evidence.sim.names[noted.agent]} was the first to reject this one."


def _block_named(tree: BlockTree, name: str, height: int) -> BlockRecord:
    return next(one for one in reversed(tree.records.values()) if one.height == height and short_id(one.id) == name)


# Attacks


def _revealed(evidence: RunEvidence, noted: Noted[notes.Revealed]) -> Points:
    node = miner(evidence.sim, noted.agent)
    wins = [one for one in evidence.notes(notes.DoubleSpendWins, noted.time) if one.index == noted.index]
    if wins:
        yield wins[-1]
    elif not isinstance(node.strategy, faults.Selfish) or not node.strategy.reveals:
        yield f"When an attack ends, its miner publishes a private branch that has more work, as {node.name} did."
    elif node.hidden:
        yield (
            "While a selfish miner is well ahead, it answers each public block with a rival, and keeps its lead. "
            f"{node.name} kept {plural(len(node.hidden), 'block')} private at {format_moment(noted.time)}."
        )
    elif _has_rival(node, noted.data.height):
        yield (
            "When the others catch up with a selfish miner, it publishes its branch and starts a race. They reached "
            f"height {noted.data.height:,}, and {node.name} learned of it at {format_moment(noted.time)}."
        )
    else:
        yield (
            "A selfish miner publishes its whole branch when that leads a rival by one block, which makes the rival "
            f"stale. At {format_moment(noted.time)}, {node.name} had height {noted.data.height:,} against "
            f"{noted.data.height - 1:,}."
        )


def _has_rival(node: Miner, height: int) -> bool:
    """Return whether the public tip that `node` knows is another miner's block at `height`."""
    public = node.visible_tip()
    return public.height >= height and public.id != node.tree.tip.id


def _double_spend(evidence: RunEvidence, noted: Noted[notes.DoubleSpend]) -> Points:
    sim, node = evidence.sim, miner(evidence.sim, noted.agent)
    first = " It paid as soon as it had the first block of that branch." if sim.params.premined else ""
    yield attacks.PRIVATE_BRANCH_RULE + first
    yield attacks.publication_rule(node.name, noted.data.confirmations)
    yield attacks.describe_endurance(node, noted.data.confirmations)


def _double_spend_wins(evidence: RunEvidence, noted: Noted[notes.DoubleSpendWins]) -> Points:
    sim, name, race = evidence.sim, evidence.sim.names[noted.agent], noted.data
    score = (
        f"With {format_share(sim, [noted.agent])} of the hash power, it had {plural(race.blocks, 'block')} against "
        f"{race.against:,} at {format_moment(noted.time)}."
    )
    start = _start_of_attempt(evidence, noted)
    rule = attacks.publication_rule(name, start.data.confirmations) if start else attacks.PRIVATE_BRANCH_RULE
    yield f"{rule} {score}"
    yield "That branch spends the coins of the payment again, so a node that switches to it reverts the payment."


def _double_spend_ends(evidence: RunEvidence, noted: Noted[notes.DoubleSpendEnds]) -> Points:
    node, race = miner(evidence.sim, noted.agent), noted.data
    start = _start_of_attempt(evidence, noted)
    rule = attacks.describe_endurance(node, start.data.confirmations) if start else ""
    yield (
        f"{rule or 'A double spender gives up when it is too far behind.'} At {format_moment(noted.time)}, it had "
        f"{plural(race.blocks, 'block')} against {race.against:,} of the others."
    )


def _start_of_attempt(evidence: RunEvidence, end: Noted[Any]) -> Noted[notes.DoubleSpend] | None:
    starts = [one for one in evidence.notes(notes.DoubleSpend) if one.agent == end.agent and one.serial < end.serial]
    return starts[-1] if starts else None


def _shipped(evidence: RunEvidence, noted: Noted[notes.Shipped]) -> Points:
    node = miner(evidence.sim, noted.agent)
    if sale := node.merchant.shipped.get(noted.data.transfer):
        yield (
            f"A merchant ships when the payment has {plural(sale.confirmations, 'confirmation')} on its own chain. "
            f"The payment was at height {sale.height:,}, and {node.name} reached height "
            f"{sale.height + noted.data.confirmations - 1:,} at {format_moment(noted.time)}."
        )


def _defrauded(evidence: RunEvidence, noted: Noted[notes.Defrauded]) -> Points:
    name, fraud = evidence.sim.names[noted.agent], noted.data
    shipments = [one for one in evidence.notes(notes.Shipped) if one.data.transfer == fraud.transfer]
    shipped = "had shipped"
    for one in shipments[-1:]:
        shipped = f"shipped at {format_moment(one.time)}, after {plural(one.data.confirmations, 'confirmation')}"
    yield (
        f"A node follows the most work, even if that reverts a confirmed payment. {name} {shipped}. At "
        f"{format_moment(noted.time)}, it switched to a branch without the payment."
    )
    yield from [one for one in evidence.notes(notes.DoubleSpendWins) if one.data.payment == fraud.payment][-1:]


# Commands


def _eclipsed(evidence: RunEvidence, noted: Noted[notes.Eclipsed]) -> Points:
    share = format_share(evidence.sim, [noted.agent])
    yield f"{ECLIPSE_RULE} So it receives no blocks, and mines alone with {share} of the hash power."


def _released(evidence: RunEvidence, noted: Noted[notes.Released]) -> Points:
    yield f"The node catches up when it hears of a better tip. {announcement_rule(evidence.sim)}"


def _hashpower(evidence: RunEvidence, noted: Noted[notes.Hashpower]) -> Points:
    if evidence.sim.lifecycle.is_up(noted.agent):
        yield describe_search(evidence, miner(evidence.sim, noted.agent))
    yield describe_block_rate(evidence)
    yield describe_retargeting(evidence.sim)


def _pays(evidence: RunEvidence, noted: Noted[notes.Pays]) -> Points:
    confirmations = plural(evidence.sim.params.confirmations, "block")
    yield (
        "A payment waits in the mempools until a miner includes it in a block. It counts as confirmed after "
        f"{confirmations}, counting that one."
    )


RULES: Mapping[type[Note], Rule] = {
    notes.Found: _found,
    notes.Fork: _fork,
    notes.Reorg: _reorg,
    notes.Retarget: _retarget,
    notes.Refusal: _refusal,
    notes.Revealed: _revealed,
    notes.DoubleSpend: _double_spend,
    notes.DoubleSpendWins: _double_spend_wins,
    notes.DoubleSpendEnds: _double_spend_ends,
    notes.Shipped: _shipped,
    notes.Defrauded: _defrauded,
    notes.Eclipsed: _eclipsed,
    notes.Released: _released,
    notes.Hashpower: _hashpower,
    notes.Pays: _pays,
}
