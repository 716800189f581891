"""The rule behind each line of Events. Each function sees the run just after its note."""

from collections.abc import Mapping
from typing import Any

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.notes import Note
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.hooks import Points, Rule
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.pow.checks import faults
from scenarios.pow.commentary.why import attacks, branches, hash_power
from scenarios.pow.commentary.why.delays import ECLIPSE_RULE, announcement_rule, explain_delay
from scenarios.pow.commentary.why.hash_power import format_share
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import BlockRecord, expected_hashes, short_id
from scenarios.pow.protocol.confirmations import describe_confirmation
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import miner, running_miners
from scenarios.pow.queries.run import PowEvidence

# Blocks


def _found(evidence: PowEvidence, noted: Noted[notes.Found]) -> Points:
    sim, node = evidence.sim, miner(evidence.sim, noted.agent)
    if noted.data.hidden:
        yield _describe_private_block(node)
        return
    target = _latest_block(node).body.header.target
    yield by_rule(
        f"One in {expected_hashes(target):,} hashes meets the target.",
        f"{node.name} had {format_share(sim, [node.id])} of the hash power when it found one.",
    )


def _fork(evidence: PowEvidence, noted: Noted[notes.Fork]) -> Points:
    sim, node, fork = evidence.sim, miner(evidence.sim, noted.agent), noted.data
    if fork.hidden:
        yield _describe_private_block(node)
        return
    trees = [
        other.tree for other in running_miners(sim) if short_id(other.tree.id_at(fork.height) or b"") == fork.rival
    ]
    for tree in trees[:1]:
        if first := branches.first_missing_block(node, tree, tree.block_at(fork.height)):
            lack = f"At {format_moment(noted.time)}, {node.name} still lacked"
            is_ancestor = first.height < fork.height and not fork.behind  # the line then names only the rival
            yield by_rule(
                branches.BUILD_RULE,
                f"{lack} {branches.describe_origin(evidence, first, noted.time)}.",
                f"{fork.rival} builds on that block." if is_ancestor else "",
            )
            yield from explain_delay(evidence, node, first, noted.time)


def _describe_private_block(node: Miner) -> Statement:
    if isinstance(node.strategy, faults.Withholder):
        return by_rule(attacks.WITHHOLDER_RULE, f"{node.name} then had {plural(len(node.hidden), 'withheld block')}.")
    if isinstance(node.strategy, faults.Selfish):
        return by_rule(attacks.SELFISH_RULE)
    if isinstance(node.strategy, faults.DoubleSpender):
        return by_rule(attacks.PRIVATE_BRANCH_RULE)
    return Statement(f"{node.name} then had {plural(len(node.hidden), 'private block')}.")


def _reorg(evidence: PowEvidence, noted: Noted[notes.Reorg]) -> Points:
    node = miner(evidence.sim, noted.agent)
    for reorg in [one for one in node.reorgs if short_id(one.left) == noted.data.left][-1:]:
        yield from branches.explain_reorg(evidence, node, reorg)


def _retarget(evidence: PowEvidence, noted: Noted[notes.Retarget]) -> Points:
    node = miner(evidence.sim, noted.agent)
    block = _latest_block(node)
    took = node.rules.measure_period(node.tree.records[block.parent], block.body.header)
    yield by_rule(
        node.rules.describe_retarget(), f"By their timestamps, the last period took {brief_duration(max(0, took))}."
    )


def _refusal(evidence: PowEvidence, noted: Noted[notes.Refusal]) -> Points:
    rejections = evidence.notes((notes.RefusedBlock, notes.RefusedTransfer), noted.time)
    for rejection in [one.data for one in rejections if one.serial < noted.serial][-1:]:
        yield by_rule(attacks.BLOCK_CHECK if isinstance(rejection, notes.RefusedBlock) else attacks.TRANSACTION_CHECK)


def _latest_block(node: Miner) -> BlockRecord:
    return node.tree.records[next(reversed(node.mined_blocks))]


# Attacks


def _revealed(evidence: PowEvidence, noted: Noted[notes.Revealed]) -> Points:
    node = miner(evidence.sim, noted.agent)
    wins = [one for one in evidence.notes(notes.DoubleSpendWins, noted.time) if one.index == noted.index]
    progress = f"{node.name} had reached height {noted.data.height:,} at {format_moment(noted.time)}."
    if wins:
        yield wins[-1]
    elif branches.has_ended_attack(evidence, node.id, noted.time):
        yield by_rule(
            f"When an attack ends, its miner publishes a private branch that has {node.fork_choice.words.more}."
        )
    elif not isinstance(node.strategy, faults.Selfish):
        yield progress
    elif node.hidden:
        yield by_rule(
            "While a selfish miner is well ahead, it answers each public block with a rival, and keeps its lead.",
            f"{node.name} kept {plural(len(node.hidden), 'block')} private at {format_moment(noted.time)}.",
        )
    elif _has_stale_block(node, noted.data.height):
        yield by_rule(
            "When the others catch up with a selfish miner, it publishes its branch and starts a race.",
            f"They reached height {noted.data.height:,}, and {node.name} learned of it at {format_moment(noted.time)}.",
        )
    elif _has_stale_block(node, noted.data.height - 1):
        rule = "A selfish miner publishes its whole branch when that leads a rival by one block, and so wins."
        yield by_rule(rule, progress)
    else:
        yield progress


def _has_stale_block(node: Miner, height: int) -> bool:
    """Return whether `node` has stored a block at `height` that is not on its own branch."""
    return any(block.height == height and not node.tree.is_active(block) for block in node.tree.records.values())


def _double_spend(evidence: PowEvidence, noted: Noted[notes.DoubleSpend]) -> Points:
    node = miner(evidence.sim, noted.agent)
    yield by_rule(attacks.PRIVATE_BRANCH_RULE)
    yield by_rule(attacks.publication_rule(node, noted.data.confirmations))
    yield by_rule(attacks.endurance_rule(node, noted.data.confirmations))


def _double_spend_wins(evidence: PowEvidence, noted: Noted[notes.DoubleSpendWins]) -> Points:
    sim, race, start = evidence.sim, noted.data, _start_of_attempt(evidence, noted)
    node = miner(sim, noted.agent)
    yield by_rule(
        attacks.publication_rule(node, start.data.confirmations) if start else attacks.PRIVATE_BRANCH_RULE,
        f"With {format_share(sim, [noted.agent])} of the hash power, it had {plural(race.blocks, 'block')} against "
        f"{race.against:,} at {format_moment(noted.time)}.",
    )
    yield by_rule("That branch spends the coins of the payment again, so a switch to it reverts the payment.")


def _double_spend_ends(evidence: PowEvidence, noted: Noted[notes.DoubleSpendEnds]) -> Points:
    node, start = miner(evidence.sim, noted.agent), _start_of_attempt(evidence, noted)
    rule = attacks.endurance_rule(node, start.data.confirmations) if start else ""
    yield by_rule(rule or "A double spender gives up when it is too far behind.")


def _start_of_attempt(evidence: PowEvidence, end: Noted[Any]) -> Noted[notes.DoubleSpend] | None:
    starts = [one for one in evidence.notes(notes.DoubleSpend) if one.agent == end.agent and one.serial < end.serial]
    return starts[-1] if starts else None


def _shipped(evidence: PowEvidence, noted: Noted[notes.Shipped]) -> Points:
    node = miner(evidence.sim, noted.agent)
    if sale := node.merchant.shipped.get(noted.data.transfer):
        yield by_rule(
            f"A merchant ships when the payment has {plural(sale.confirmations, 'confirmation')} on its own chain.",
            f"The payment was at height {sale.height:,}, and {node.name} had reached height {node.tree.tip.height:,}.",
        )


def _defrauded(evidence: PowEvidence, noted: Noted[notes.Defrauded]) -> Points:
    name, fraud = evidence.sim.names[noted.agent], noted.data
    shipments = [one for one in evidence.notes(notes.Shipped) if one.data.transfer == fraud.transfer]
    shipped = "had shipped"
    for one in shipments[-1:]:
        shipped = f"shipped at {format_moment(one.time)}, after {plural(one.data.confirmations, 'confirmation')}"
    yield by_rule(
        f"A node follows the {evidence.sim.params.fork_choice.words.most}, even if that reverts a confirmed payment.",
        f"{name} {shipped}. At {format_moment(noted.time)}, it switched to a branch without the payment.",
    )
    yield from [one for one in evidence.notes(notes.DoubleSpendWins) if one.data.payment == fraud.payment][-1:]


# Commands


def _eclipsed(evidence: PowEvidence, noted: Noted[notes.Eclipsed]) -> Points:
    share = format_share(evidence.sim, [noted.agent])
    yield by_rule(ECLIPSE_RULE, f"So it receives no blocks, and mines alone with {share} of the hash power.")


def _released(evidence: PowEvidence, noted: Noted[notes.Released]) -> Points:
    yield by_rule(announcement_rule(evidence.sim))


def _hashpower(evidence: PowEvidence, noted: Noted[notes.Hashpower]) -> Points:
    if evidence.sim.is_up(noted.agent):
        yield from hash_power.explain_revenue(evidence, miner(evidence.sim, noted.agent))


def _pays(evidence: PowEvidence, noted: Noted[notes.Pays]) -> Points:
    confirmation = describe_confirmation(evidence.sim.params.confirmations)
    yield by_rule(f"A payment waits in the mempools until a miner includes it in a block. {confirmation}")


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
