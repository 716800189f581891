"""Assign the blocks of the block tree to the sides of a partition."""

from collections.abc import Sequence

from msgspec.structs import replace

from engine.base.viewdata.main_view import Chain, ChainBlock, ChainSide
from engine.runtime.topology.connectivity import reachability
from engine.views.faults import side_labels
from engine.views.partitions import PartitionPeriod, partition_periods
from scenarios.pow.queries import cluster
from scenarios.pow.queries.run import PowRun


def with_sides(sim: PowRun, chain: Chain, times: Sequence[int]) -> Chain:
    """Add the sides of the latest partition to `chain`, whose blocks were mined at `times` (µs).

    After a heal, the sides remain until their fork has ended and its reorg is no longer recent.
    """
    periods = partition_periods(sim)
    sides = _sides_of(sim, periods[-1]) if periods else []
    if len(sides) < 2:
        return chain
    side_of = _block_sides(sim, periods[-1], sides, chain.blocks, times)
    is_healed = not sim.network.cuts
    if is_healed and not _has_recent_fork(sim, chain, side_of):
        return chain
    labels = side_labels(sim)
    return replace(
        chain,
        blocks=tuple([replace(block, side=side_of[block.id]) for block in chain.blocks]),
        sides=tuple([ChainSide(side, labels.get(side[0], "")) for side in sides]),
        is_healed=is_healed,
    )


def _sides_of(sim: PowRun, period: PartitionPeriod) -> list[tuple[int, ...]]:
    """Return the agents on each side of `period`. Sides that a later partition split apart are adjacent."""
    members: dict[tuple[tuple[int, ...], ...], list[int]] = {}
    for agent in sim.present():
        key = tuple([tuple([min(part) for part in cut.parts if agent in part]) for cut in period.cuts])
        members.setdefault(key, []).append(agent)
    groups = [tuple(members[key]) for key in sorted(members)]

    def are_separated(one: int, other: int) -> bool:
        return any(cut.blocks(one, other) or cut.blocks(other, one) for cut in period.cuts)

    return [group for group in groups if any(are_separated(group[0], other[-1]) for other in groups)]


def _lasts_until(period: PartitionPeriod, time: int) -> bool:
    return period.end < 0 or time < period.end


def _block_sides(
    sim: PowRun,
    period: PartitionPeriod,
    sides: Sequence[tuple[int, ...]],
    blocks: Sequence[ChainBlock],
    times: Sequence[int],
) -> dict[str, int]:
    """Return the side of each block by id: its miner's if it was mined during `period`, or else its parent's.

    If several partitions began at different times, a block may have crossed a later one. It belongs to no side.
    """
    miner_side = {agent: index for index, side in enumerate(sides) for agent in side}
    reach = reachability(sim.present(), sim.topology, period.cuts)
    beyond = [[cluster.miner(sim, agent) for agent in reach.cut_from(side[0]) if agent not in side] for side in sides]

    def has_crossed(block: ChainBlock) -> bool:
        block_id = bytes.fromhex(block.id)
        holders = (node for node in beyond[miner_side[block.maker]] if block_id in node.tree.records)
        return any(_lasts_until(period, node.arrivals.get(block_id, 0)) for node in holders)

    side_of: dict[str, int] = {}
    for block, time in zip(blocks, times, strict=True):
        is_during = period.cuts_start <= time and _lasts_until(period, time)
        if is_during and block.maker in miner_side and not (len(period.cuts) > 1 and has_crossed(block)):
            side_of[block.id] = miner_side[block.maker]
        else:
            side_of[block.id] = side_of.get(block.parent, -1)
    return side_of


def _has_recent_fork(sim: PowRun, chain: Chain, side_of: dict[str, int]) -> bool:
    """Return whether a running node follows the branch of a losing side, or has recently left it."""
    winner = side_of.get(cluster.canonical_chain(sim).tip.id.hex(), -1)
    tips = [tip.block for tip in chain.tips if any(map(sim.is_up, tip.agents))]
    left = [reorg.left for reorg in chain.reorganisations if reorg.is_recent]
    return any(side_of.get(block, -1) not in (-1, winner) for block in (*tips, *left))
