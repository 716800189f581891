"""The states in which no block is mined or the miners cannot agree, and the responses that a lasting fault repeats."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from engine.base.duration import SECOND, brief_duration
from engine.base.plural import plural
from engine.declarations.obstacles import Obstacle, Pattern, Reach
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.pow.commentary.miner_names import name_miners
from scenarios.pow.commentary.why.attacks import explain_eclipse
from scenarios.pow.commentary.why.branches import explain_divergence
from scenarios.pow.commentary.why.delays import relay_rule, timestamp_rule
from scenarios.pow.commentary.why.hash_power import RATE_RULE, describe_sides
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.relay import max_timestamp_lead
from scenarios.pow.protocol.tree import BlockTree
from scenarios.pow.queries import counters
from scenarios.pow.queries.cluster import blocks_behind, running_miners
from scenarios.pow.queries.forks import branch_lengths, competing_trees, fork_height_of, found_at
from scenarios.pow.queries.run import PowRun
from scenarios.pow.queries.sides import is_open_one_way, sides

DIVERGED_BLOCKS = 2  # on the longest chain since the last block that all miners have; a tie has only one
DIVERGED_INTERVALS = 5  # block intervals since the first of those; a routine fork ends sooner
RELAY_FAULTS = (FaultKind.LOSS, FaultKind.LATENCY, FaultKind.BANDWIDTH, FaultKind.SLOWDOWN, FaultKind.PARTITION)

PATTERNS = (Pattern("The chain keeps forking", "fork", counters.FORKS.value),)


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
    if public and sim.fault_log.spans.active(*RELAY_FAULTS) and _have_diverged(sim, public):
        yield Obstacle(Reach.SLOWS, partial(_describe_tips, public), partial(explain_divergence, nodes=public))


def _have_diverged(sim: PowRun, nodes: list[Miner]) -> bool:
    """Return whether the last block that all `nodes` share is too deep and too old for a routine fork."""
    trees = list({node.tree.tip.id: node.tree for node in nodes}.values())
    longest, common = max(trees, key=lambda tree: tree.tip.height), fork_height_of(trees)
    if longest.tip.height - common < DIVERGED_BLOCKS:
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
