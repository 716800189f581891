"""Queries about the miners and blocks of a run, for metrics, invariants and views."""

import math
from bisect import bisect_left, bisect_right
from collections import Counter
from operator import attrgetter

from msgspec import Struct

from engine.base.duration import SECOND
from engine.declarations.decorators import one_of
from engine.runtime.observers.fault_kinds import NORMAL_SLOWNESS
from engine.views.memoize import memoize
from engine.views.stopped import running
from scenarios.pow.protocol.block_name import block_name
from scenarios.pow.protocol.chain import BLOCK_REWARD, BlockRecord, success_probability
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import counters
from scenarios.pow.queries.run import PowRun

ATTACKER_MODES = ("selfish", "double-spender", "withholder", "invalid-blocks")


class FoundBlock(Struct, frozen=True):
    """A mined block. `time` is in µs, and `hidden` is true until its miner publishes it."""

    time: int
    id: bytes
    height: int
    miner: int
    hidden: bool


class CanonicalChain(Struct, frozen=True):
    """The best public chain among running nodes, and a miner that has it."""

    miner: Miner
    tip: BlockRecord

    def holds(self, block_id: bytes, height: int) -> bool:
        """Return whether the chain has `block_id` at `height`."""
        return height <= self.tip.height and self.miner.tree.is_active_id(block_id, height)

    def block_ids(self) -> set[bytes]:
        """Return the ids of the chain's blocks that have not been pruned."""
        tree = self.miner.tree
        return set(tree.active[: self.tip.height - tree.root.height + 1])


class BlockCounts(Struct, frozen=True):
    """Counts of canonical blocks by miner, of stale blocks, and of heights with more than one block."""

    canonical: Counter[int]
    stale: int
    height: int
    forked: int
    tip_time: int  # when the canonical tip was found, in µs


class PrunedTotals(Struct, frozen=True):
    """Totals over the pruned blocks, for the metrics and invariants."""

    mined: Counter[int]  # by miner
    canonical: Counter[int]  # by miner
    forked: int  # heights with more than one block
    rivalled: int  # blocks that count towards `rival_share`
    burned: int  # rewards and fees of canonical blocks that have no reward address


def miner(sim: PowRun, agent: int) -> Miner:
    """Return the miner with the id `agent`."""
    return one_of(Miner, sim, agent)


def name_block(sim: PowRun, record: BlockRecord) -> str:
    """Return the `block_name` of `record`, with the miner that the block names if that is an agent."""
    finder = record.body.miner
    return block_name(record.height, sim.names[finder] if 0 <= finder < len(sim.names) else "")


def _membership_key(sim: PowRun) -> object:
    """Return a key that changes when an agent joins, leaves, goes down or restarts."""
    return sim.restores, len(sim.agents), tuple(sim.lifecycle.health)


@memoize(_membership_key)
def miners(sim: PowRun) -> list[Miner]:
    """Return all miners, including those that have crashed or left."""
    return [agent for agent in sim.agents if isinstance(agent, Miner)]


@memoize(_membership_key)
def live_miners(sim: PowRun) -> list[Miner]:
    """Return the miners that are not down and have not left."""
    return sim.alive(Miner)


@memoize(_membership_key)
def running_miners(sim: PowRun) -> list[Miner]:
    """Return the live miners that are not frozen."""
    return running(sim, Miner)


@memoize()
def canonical_chain(sim: PowRun) -> CanonicalChain:
    """Return the result of `find_canonical_chain`, which is computed once for each event."""
    return find_canonical_chain(sim)


def find_canonical_chain(sim: PowRun) -> CanonicalChain:
    """Return the canonical chain, even in the middle of an event. Ties go to the tip that most nodes follow.

    Private miners, eclipsed nodes and stopped nodes count only if there are no others.
    """
    return _best_chain(running_miners(sim) or live_miners(sim) or miners(sim))


@memoize()
def chain_for_selectors(sim: PowRun) -> CanonicalChain:
    """Return the best chain including those of frozen nodes, because a freeze must not change what `state:` selects."""
    return _best_chain(live_miners(sim) or miners(sim)) if sim.lifecycle.frozen_queues else canonical_chain(sim)


def _best_chain(live: list[Miner]) -> CanonicalChain:
    candidates = (
        [node for node in live if node.public_tip is None and not node.eclipsed_by]
        or [node for node in live if node.public_tip is None]
        or live
    )
    best = _best_node(candidates)
    records = best.tree.records
    if best.public_tip and best.hidden:
        return CanonicalChain(best, records[records[best.hidden[0]].parent])
    return CanonicalChain(best, best.tree.tip)


def blocks_behind(sim: PowRun, node: Miner) -> int:
    """Return by how many blocks the tip of `node` is lower than that of the canonical chain."""
    return max(0, canonical_chain(sim).tip.height - node.tree.tip.height)


def _best_node(nodes: list[Miner]) -> Miner:
    """Return the first of `nodes` whose visible tip ranks highest. Ties go to the tip that most of them follow."""
    rule = nodes[0].fork_choice
    keys = [rule.rank_at(node, node.visible_tip()) for node in nodes]
    tips = [node.tree.tip.id for node in nodes]
    if tips.count(tips[0]) == len(tips):  # the usual case
        return nodes[keys.index(max(keys))]
    ranks = list(zip(keys, map(Counter(tips).__getitem__, tips), strict=True))
    return nodes[ranks.index(max(ranks))]


@memoize()
def found_blocks(sim: PowRun) -> list[FoundBlock]:
    """Return every valid block that was mined and has not been pruned, oldest first."""
    return collect_blocks(sim)


def collect_blocks(sim: PowRun) -> list[FoundBlock]:
    """Return `found_blocks` without caching the result, for use in the middle of an event."""
    blocks = [
        FoundBlock(time, block_id, height, node.id, block_id in node.hidden)
        for node in miners(sim)
        if node.mined_blocks
        for block_id, (time, height) in node.mined_blocks.items()
    ]
    return sorted(blocks, key=attrgetter("time", "miner"))


@memoize()
def block_counts(sim: PowRun) -> BlockCounts:
    """Count the canonical blocks, stale blocks and forked heights."""
    chain = canonical_chain(sim)
    height = chain.tip.height
    settled = _settled(found_blocks(sim), height)
    canonical_ids = chain.block_ids()
    canonical = [block for block in settled if block.id in canonical_ids]
    pruned = pruned_totals(sim)
    return BlockCounts(
        canonical=Counter([block.miner for block in canonical]) + pruned.canonical,
        stale=len(settled) - len(canonical) + pruned.mined.total() - pruned.canonical.total(),
        height=height,
        forked=_forked_heights([block for block in settled if block.height <= height]) + pruned.forked,
        tip_time=max([block.time for block in canonical], default=0),
    )


def tip_time_and_height(sim: PowRun) -> tuple[float, int]:
    """Return the time in seconds at which the canonical tip was found, and its height."""
    counts = block_counts(sim)
    return counts.tip_time / SECOND, counts.height


def recent_stale_rate(sim: PowRun) -> float | None:
    """Return the share of the blocks mined in the recent window that are stale; None if there are none."""
    chain, blocks = canonical_chain(sim), found_blocks(sim)
    first = bisect_left(blocks, sim.meters.window_start(sim.now), key=attrgetter("time"))
    settled = _settled(blocks[first:], chain.tip.height)
    return sum(not chain.holds(block.id, block.height) for block in settled) / len(settled) if settled else None


def _settled(blocks: list[FoundBlock], height: int) -> list[FoundBlock]:
    """Return `blocks` without the private ones above `height`, which can still become canonical."""
    return [block for block in blocks if not (block.hidden and block.height > height)]


def _forked_heights(blocks: list[FoundBlock]) -> int:
    return sum(count > 1 for count in Counter([block.height for block in blocks]).values())


def mined_count(sim: PowRun, node: Miner) -> int:
    """Return the number of valid blocks that `node` has mined, including pruned ones."""
    return len(node.mined_blocks) + counters.PRUNED_MINED.per(node.id).value(sim)


def rival_share(sim: PowRun, window: int) -> float | None:
    """Return the fraction of all blocks that another miner's block followed within `window` µs.

    Blocks in the final window are excluded, because their window is incomplete.
    """
    blocks = found_blocks(sim)
    complete = bisect_right(blocks, blocks[-1].time - window, key=attrgetter("time")) if blocks else 0
    pruned = pruned_totals(sim)
    counted = complete + pruned.mined.total()
    return (_count_rivalled(blocks, complete, window) + pruned.rivalled) / counted if counted else None


def _count_rivalled(blocks: list[FoundBlock], count: int, window: int) -> int:
    """Return how many of the first `count` of `blocks` another miner's block followed within `window` µs."""
    rivalled = 0
    found_time = attrgetter("time")
    for index, block in enumerate(blocks[:count]):
        end = bisect_right(blocks, block.time + window, key=found_time)
        rivalled += any(later.miner != block.miner for later in blocks[index + 1 : end])
    return rivalled


def count_pruned(sim: PowRun, blocks: list[FoundBlock], count: int, window: int) -> None:
    """Add the first `count` of `blocks` to the totals, before they are pruned. `window` is as in `rival_share`."""
    tree = miner(sim, sim.present()[0]).tree
    for block in blocks[:count]:
        counters.PRUNED_MINED.per(block.miner).add(sim)
        if tree.is_active_id(block.id, block.height):
            counters.PRUNED_CANONICAL.per(block.miner).add(sim)
            counters.PRUNED_BURNED.add(sim, burned_reward(tree.records[block.id]))
    counters.PRUNED_FORKED.add(sim, _forked_heights(blocks[:count]))
    counters.PRUNED_RIVALLED.add(sim, _count_rivalled(blocks, count, window))


def pruned_totals(sim: PowRun) -> PrunedTotals:
    """Return the totals that `count_pruned` has accumulated."""
    has_pruned = counters.PRUNED_FORKED.name in sim.meters.counters
    agents = range(len(sim.agents)) if has_pruned else ()
    return PrunedTotals(
        mined=Counter({agent: counters.PRUNED_MINED.per(agent).value(sim) for agent in agents}),
        canonical=Counter({agent: counters.PRUNED_CANONICAL.per(agent).value(sim) for agent in agents}),
        forked=counters.PRUNED_FORKED.value(sim),
        rivalled=counters.PRUNED_RIVALLED.value(sim),
        burned=counters.PRUNED_BURNED.value(sim),
    )


def burned_reward(record: BlockRecord) -> int:
    """Return the reward and fees of a block that has no reward address, or 0 for any other block."""
    if not record.height or record.body.reward_to:
        return 0
    return BLOCK_REWARD + sum(transfer.fee for transfer in record.body.transfers)


@memoize()
def attackers(sim: PowRun) -> list[int]:
    """Return the ids of the miners that use an attack strategy or started with one."""
    first = initial_attacker(sim)
    suspects = [sim.agents[agent] for agent in sorted({*sim.lifecycle.misbehaved, first} - {-1})]
    return [one.id for one in suspects if isinstance(one, Miner) and (one.mode in ATTACKER_MODES or one.id == first)]


def initial_attacker(sim: PowRun) -> int:
    """Return the id of the miner that the `attacker` parameter selects, or −1."""
    return sim.params.miners - 1 if sim.params.attacker != "none" else -1


def revenue_share(sim: PowRun, agents: list[int]) -> float:
    """Return the fraction of canonical blocks that `agents` mined."""
    counts = block_counts(sim)
    return sum(counts.canonical[agent] for agent in agents) / max(1, counts.height)


@memoize()
def hash_power_shares(sim: PowRun) -> dict[int, float]:
    """Return each running miner's share of the hash power by id, or {} if the total is zero."""
    return shares_among(running_miners(sim))


def total_hash_power(sim: PowRun) -> float:
    """Return the hash power of the running miners, as a multiple of the initial total. A slow miner has less."""
    return math.fsum([node.power * NORMAL_SLOWNESS / node.ctx.slowness for node in running_miners(sim)])


def mean_find_time(sim: PowRun) -> int | None:
    """Return the expected time (µs) between two blocks of the running miners, stale or not; None if none mines."""
    nodes = running_miners(sim)
    rate = math.fsum(
        [
            node.power * NORMAL_SLOWNESS / node.ctx.slowness * success_probability(node.tree.tip.next_target)
            for node in nodes
        ]
    )
    return round(nodes[0].rules.interval * success_probability(nodes[0].rules.target) / rate) if rate else None


def shares_among(nodes: list[Miner]) -> dict[int, float]:
    """Return each node's share of the hash power of all `nodes` by id, or {} if the total is zero."""
    powers = {node.id: node.power for node in nodes}
    total = math.fsum(powers.values())
    return {agent: power / total for agent, power in powers.items()} if total else {}
