"""The states in which no block is mined or the miners cannot agree, and the responses that a lasting fault repeats."""

from collections.abc import Iterator, Sequence
from functools import partial

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, brief_duration
from engine.base.plural import plural
from engine.declarations.obstacles import Obstacle, Reach, Repetition
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.pow.commentary.miner_names import name_miners
from scenarios.pow.commentary.why.attacks import explain_eclipse
from scenarios.pow.commentary.why.branches import explain_divergence
from scenarios.pow.commentary.why.delays import relay_rule, timestamp_rule
from scenarios.pow.commentary.why.hash_power import RATE_RULE, describe_sides, describe_total_power
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.relay import max_timestamp_lead
from scenarios.pow.protocol.tree import BlockTree
from scenarios.pow.queries.cluster import (
    block_counts,
    blocks_behind,
    canonical_chain,
    mean_find_time,
    running_miners,
    total_hash_power,
)
from scenarios.pow.queries.forks import branch_lengths, competing_trees, fork_height_of, found_at
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import is_open_one_way, sides

DIVERGED_BLOCKS = 2  # on the longest chain since the last block that all miners have; a tie has only one
DIVERGED_INTERVALS = 5  # block intervals since the first of those; a routine fork ends sooner
MILD_LOSS = MILLION // 5  # of the messages; with less, a fork of a few blocks still ends by itself
DEEPLY_DIVERGED_BLOCKS = 6  # instead of `DIVERGED_BLOCKS`, under such a loss
LARGE_SHARE = 1 / 3  # of the hash power
RELAY_FAULTS = (FaultKind.LOSS, FaultKind.LATENCY, FaultKind.BANDWIDTH, FaultKind.SLOWDOWN, FaultKind.PARTITION)

PATTERNS = (Repetition("Forks keep wasting blocks", "stale block", lambda sim: block_counts(sim).stale),)


def obstacles(sim: PowRun) -> Iterator[Obstacle]:
    """Yield the obstacles, each before those that it can cause."""
    if not sim.disturbed:
        return
    nodes = running_miners(sim)
    if not any(node.power for node in nodes):
        text = "No running miner has hash power" if nodes else "No miner is running"
        yield Obstacle(Reach.ALL, lambda: (text,), lambda _: [by_rule(RATE_RULE)])
        return
    for node in nodes:
        if node.eclipsed_by:
            yield Obstacle(
                Reach.SOME, partial(_describe_eclipse, sim, node), partial(explain_eclipse, node=node), (node.id,)
            )
    if len(sides(sim)) > 1:
        yield Obstacle(
            Reach.SOME,
            partial(_describe_split, sim),
            lambda run: [*describe_sides(run)] or [by_rule(relay_rule(sim))],
            answer="heal" if sim.network.cuts else "",
        )
    late = min(nodes, key=lambda node: node.ctx.now)
    early = max([node for node in nodes if node.power], key=lambda node: node.ctx.now)
    if early.ctx.now - late.ctx.now > max_timestamp_lead(late):
        texts = partial(_describe_skew, late, early)
        yield Obstacle(Reach.SOME, texts, lambda _: [by_rule(timestamp_rule(late))], (late.id,))
    public = [node for node in nodes if node.public_tip is None]
    faults = sim.fault_log.spans.active(*RELAY_FAULTS)
    if public and faults and _have_diverged(sim, public, faults):
        yield Obstacle(Reach.SLOWS, partial(_describe_tips, public), partial(explain_divergence, nodes=public))
    if _lacks_hash_power(sim):
        texts = partial(_describe_lost_power, sim)
        yield Obstacle(Reach.SLOWS, texts, lambda run: [by_rule(RATE_RULE, describe_total_power(run))])


def _lacks_hash_power(sim: PowRun) -> bool:
    """Return whether blocks are much rarer for a loss of hash power to which the difficulty has yet to adjust."""
    usual, period = sim.params.interval * SECOND, sim.params.retarget
    if total_hash_power(sim) > 1 - LARGE_SHARE or usual > (1 - LARGE_SHARE) * (mean_find_time(sim) or 0):
        return False
    if not period:
        return True
    # Once a retarget has timed a whole period since the fault, only luck makes the difficulty too high.
    chain = canonical_chain(sim)
    first_timed = max(chain.miner.tree.root.height, (chain.tip.height // period - 1) * period)
    fault_time = max([span.start.time for span in sim.fault_log.spans.active()], default=0)
    return found_at(sim, chain.miner.tree.block_at(first_timed)) <= fault_time


def _describe_lost_power(sim: PowRun) -> tuple[str, ...]:
    lost = f"down {100 * (1 - total_hash_power(sim)):.3g}%"
    effect = "Blocks are rarer until a retarget" if sim.params.retarget else "Blocks stay rarer"
    return f"{effect}: hash power {lost}", f"Hash power {lost}"


def _have_diverged(sim: PowRun, nodes: list[Miner], faults: Sequence[FaultSpan]) -> bool:
    """Return whether the last block that all `nodes` share is too deep and too old for a fork that will soon end."""
    trees = list({node.tree.tip.id: node.tree for node in nodes}.values())
    longest, common = max(trees, key=lambda tree: tree.tip.height), fork_height_of(trees)
    is_mild = all(span.kind is FaultKind.LOSS and span.value < MILD_LOSS for span in faults)
    if longest.tip.height - common < (DEEPLY_DIVERGED_BLOCKS if is_mild else DIVERGED_BLOCKS):
        return False
    return sim.now - found_at(sim, longest.block_at(common + 1)) > DIVERGED_INTERVALS * sim.params.interval * SECOND


def _describe_tips(nodes: list[Miner]) -> tuple[str, ...]:
    brief = f"{len(nodes):,} miners are on {len({node.tree.tip.id for node in nodes}):,} tips"
    return f"The miners no longer converge: {brief}", brief


def _describe_eclipse(sim: PowRun, node: Miner) -> tuple[str, ...]:
    brief = f"{node.name} gets no blocks"
    behind = blocks_behind(sim, node)
    return (f"{brief}, and is {plural(behind, 'block')} behind the chain", brief) if behind else (brief,)


def _describe_skew(late: Miner, early: Miner) -> tuple[str, ...]:
    brief = f"{late.name} ignores the new blocks of {early.name}"
    limit = brief_duration(max_timestamp_lead(late))
    return f"{brief}, which are dated more than {limit} ahead of its clock", brief, f"{late.name} ignores new blocks"


def _describe_split(sim: PowRun) -> tuple[str, ...]:
    found = sides(sim)
    brief = f"The miners are split into {len(found):,} sides"
    if len(found) > 2:
        return (brief,)
    between = " and ".join([name_miners(sim, side) for side in sorted(found)])
    if sim.params.relay == "direct" and is_open_one_way(sim, found):
        return f"Blocks cross in only one direction between {between}", brief
    full = f"No block can cross between {between}"
    if len(trees := competing_trees(sim)) != 2:
        return full, brief
    return f"{full}: {describe_branches(trees)}", f"Split network: {describe_branches(trees)}", brief


def describe_branches(trees: list[BlockTree]) -> str:
    """Return a clause with the lengths of two or more competing branches."""
    first, second, *others = branch_lengths(trees)
    if others:  # the two longest may share blocks
        return f"the longest branch has {plural(first, 'block')}"
    return f"one branch has {plural(first, 'block')}, the other {second:,}"
