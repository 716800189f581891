"""Says why nodes follow different branches, and why a node has switched to another."""

from collections.abc import Sequence
from itertools import combinations

from engine.base.duration import NEVER, brief_duration, format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.common.reason_facts import faults_of
from scenarios.pow.commentary.why import delays
from scenarios.pow.commentary.why.hash_power import describe_sides, partition_sides
from scenarios.pow.protocol.chain import BlockRecord, short_id
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.relay import PastReorg
from scenarios.pow.protocol.tree import BlockTree
from scenarios.pow.queries.cluster import miner, running_miners
from scenarios.pow.queries.forks import competing_trees, fork_height_of, found_at
from scenarios.pow.queries.run import PowEvidence

BUILD_RULE = "A miner builds on the best block that it has."


def explain_fork(evidence: PowEvidence, trees: Sequence[BlockTree]) -> Points:
    """Yield why the competing branches of `trees` have not merged."""
    sim = evidence.sim
    nodes = [node for node in running_miners(sim) if any(node.tree is tree for tree in trees)]
    leader, *rivals = nodes = sorted(nodes, key=lambda node: node.fork_choice.rank(node.tree.tip), reverse=True)
    side_of = {agent: side[0] for side in partition_sides(sim) for agent in side}
    if cut_off := [rival for rival in rivals if side_of.get(rival.id) != side_of.get(leader.id)]:
        yield from describe_sides(evidence, [leader.id, cut_off[0].id])
        pairs = [(one, other) for one, other in combinations(nodes, 2) if side_of[one.id] == side_of[other.id]]
        for ahead, behind in pairs[:1]:
            lag, side = describe_lag(behind, ahead.tree, ahead.tree.tip), sim.names[side_of[ahead.id]]
            yield by_rule(lag.rule, f"The side of {side} has more than one branch: {lag.facts}")
            yield from explain_lag(evidence, behind, ahead.tree, ahead.tree.tip)
        return
    rival = min(rivals, key=lambda node: fork_height_of([node.tree, leader.tree]))
    spans = delays.delaying_faults(sim, leader.id, rival.id, sim.now, sim.now)
    if links := [span for span in spans if span.agent is None and span.end is None]:
        yield from delays.describe_pace(evidence, links[-1], sim.now)
        yield by_rule(delays.relay_rule(sim), delays.describe_delaying_fault(evidence, links))
    else:
        yield describe_lag(rival, leader.tree, leader.tree.tip)
        yield from explain_lag(evidence, rival, leader.tree, leader.tree.tip)


def explain_divergence(evidence: PowEvidence, nodes: Sequence[Miner]) -> Points:
    """Yield why the `nodes` are on different tips: their branches compete, or some of them lag."""
    if len(trees := competing_trees(evidence.sim)) > 1:
        yield from explain_fork(evidence, trees)
    else:
        last = min(nodes, key=lambda node: node.tree.tip.height)
        yield from explain_lag(evidence, last, trees[0], trees[0].tip)


def describe_lag(node: Miner, tree: BlockTree, tip: BlockRecord) -> Statement:
    """Compare the branch of `node` with that of `tip` in `tree`, which ranks at least as high."""
    rule, own, other = node.fork_choice, node.tree.tip, short_id(tip.id)
    if rule.rank(own) == rule.rank(tip):
        had_own_first = node.arrivals.get(own.id, 0) <= node.arrivals.get(tip.id, NEVER)
        return by_rule(
            rule.describe_tie() if had_own_first == rule.keeps_first_in_tie else "",
            f"{node.name} stays on {short_id(own.id)}, which has {rule.words.as_much} as {other}.",
        )
    first = first_missing_block(node, tree, tip)
    position = f"{node.name} is at height {own.height:,}{'' if tree.is_active(own) else ' on another branch'}"
    if first is None:
        return Statement(f"{position}, although it has {other} (height {tip.height:,}).")
    reason = rule.describe_tie() if rule.is_tie(own, tip) else rule.describe()
    if first.id == tip.id:
        return by_rule(reason, f"{position}, and lacks {other} (height {tip.height:,}).")
    blocks = f"{short_id(first.id)} (height {first.height:,}), which leads to {other} (height {tip.height:,})"
    return by_rule(reason, f"{position}, and lacks {blocks}.")


def first_missing_block(node: Miner, tree: BlockTree, tip: BlockRecord) -> BlockRecord | None:
    """Return the oldest of the blocks up to `tip` in `tree` that `node` has not stored."""
    missing = [block for block in tree.ancestors(tip) if block.id not in node.tree.records]
    return missing[-1] if missing else None


def explain_lag(evidence: PowEvidence, node: Miner, tree: BlockTree, tip: BlockRecord) -> Points:
    """Yield how a tie has begun, or else why `node` lacks a block of the better branch."""
    if node.fork_choice.rank(tip) == node.fork_choice.rank(node.tree.tip):
        height = fork_height_of([node.tree, tree]) + 1
        yield from _explain_split(evidence, node.tree.block_at(height), tree.block_at(height))
    elif block := first_missing_block(node, tree, tip):
        yield from delays.explain_delay(evidence, node, block, evidence.sim.now)


def _explain_split(evidence: PowEvidence, *blocks: BlockRecord) -> Points:
    """Yield why the later of two `blocks` with the same parent was not built on the earlier one."""
    sim = evidence.sim
    earlier, later = sorted(blocks, key=lambda block: found_at(sim, block))
    finder, time = miner(sim, later.body.miner), found_at(sim, later)
    if delays.published_at(evidence, later) != time:
        yield delays.describe_secrecy(evidence, later)
        return
    yield by_rule(
        BUILD_RULE,
        f"When {finder.name} found {short_id(later.id)} at {format_moment(time)}, it lacked "
        f"{describe_origin(evidence, earlier, time)}.",
    )
    yield from delays.explain_delay(evidence, finder, earlier, time)


def describe_origin(evidence: PowEvidence, block: BlockRecord, time: int) -> str:
    """Return a phrase such as `9b4d (height 2), which miner-4 had found 2s earlier`, as seen from `time` (µs)."""
    finder, age = evidence.sim.names[block.body.miner], brief_duration(time - found_at(evidence.sim, block))
    return f"{short_id(block.id)} (height {block.height:,}), which {finder} had found {age} earlier"


def explain_reorg(evidence: PowEvidence, node: Miner, reorg: PastReorg) -> Points:
    """Yield why `node` has switched its branch in `reorg`, and why it had followed the other one."""
    sim, tree, rule = evidence.sim, node.tree, node.fork_choice
    if reorg.left not in tree.records or reorg.joined not in tree.records:
        return
    left, joined = tree.records[reorg.left], tree.records[reorg.joined]
    height = left.height - reorg.depth
    if not rule.outweighs(joined, left):
        yield _describe_switch_without_gain(evidence, node, left, joined, reorg.time)
        return
    easier = "" if joined.height > left.height else f" with {rule.words.less}"
    yield by_rule(
        f"A node switches to a branch that has {rule.words.more}.",
        f"At {format_moment(reorg.time)}, {node.name} switched to the branch of {short_id(joined.id)}, which had "
        f"{plural(joined.height - height, 'block')} since height {height:,}. Its own had {reorg.depth:,}{easier}.",
    )
    branch = list(tree.ancestors(joined, joined.height - height))
    received = [block for block in branch if block.id in node.arrivals and block.body.miner != node.id]
    received.sort(key=lambda block: found_at(sim, block) - node.arrivals[block.id])
    if slowest := next((block for block in received if delays.was_kept_from(evidence, node, block)), None):
        yield from delays.explain_delay(evidence, node, slowest, node.arrivals[slowest.id])
    elif branch:
        *_, first_reverted = tree.ancestors(left, reorg.depth)
        yield from _explain_split(evidence, first_reverted, branch[-1])


def _describe_switch_without_gain(
    evidence: PowEvidence, node: Miner, left: BlockRecord, joined: BlockRecord, time: int
) -> Statement:
    """Say why `node` has switched at `time` (µs) from `left` to `joined`, which does not outweigh it."""
    rule, words = node.fork_choice, node.fork_choice.words
    if has_ended_attack(evidence, node.id, time):
        return by_rule(
            f"An attacker that turns honest keeps its branch only if it has {words.more}.",
            f"The branch of {node.name} had no {words.more} than the public one.",
        )
    finder, gamma = evidence.sim.agents[joined.body.miner], evidence.sim.params.gamma
    attacks = faults_of(evidence, finder.id, time, FaultKind.BYZANTINE)
    was_selfish = any(span.value == "selfish" and span.start.time <= time for span in attacks)
    is_tie, has_won_tie = rule.is_tie(joined, left), rule.beats(joined, left)
    if gamma and was_selfish and is_tie and not has_won_tie and node.arrivals.get(joined.id) == time:
        return by_rule(
            f"In a tie, a node switches to a selfish miner's block with the probability gamma={gamma:g}.",
            f"{node.name} switched to {short_id(joined.id)} of {finder.name}.",
        )
    return by_rule(
        rule.describe_tie() if has_won_tie else "",
        f"At {format_moment(time)}, {node.name} switched from {short_id(left.id)} to {short_id(joined.id)}, which had "
        f"{words.as_much if is_tie else words.less}.",
    )


def has_ended_attack(evidence: PowEvidence, agent: int, time: int) -> bool:
    """Return whether a Byzantine mode of `agent` has ended at exactly `time` (µs)."""
    return any(span.end and span.end_time == time for span in faults_of(evidence, agent, time - 1, FaultKind.BYZANTINE))
