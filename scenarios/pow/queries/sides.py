"""Finds the sides of the network: the groups of running miners that can exchange blocks."""

from collections.abc import Callable

from engine.views.memoize import memoize
from scenarios.common.silence import can_exchange
from scenarios.pow.queries.cluster import miner, running_miners
from scenarios.pow.queries.run import PowRun

Sides = tuple[tuple[int, ...], ...]
"""The ids of the miners on each side."""


@memoize(lambda sim: (sim.restores, sim.fault_log.spans.changes, len(sim.agents), len(sim.commands)))
def sides(sim: PowRun) -> Sides:
    """Return the sides, the largest first. A download needs both directions of a link, and blocks can take a detour."""
    return sides_without(sim, lambda one, other: False)


def sides_without(sim: PowRun, is_left_out: Callable[[int, int], bool]) -> Sides:
    """Return what the sides would be without the links for which `is_left_out` is true."""
    unseen, found = {node.id for node in running_miners(sim)}, []
    is_mesh = sim.params.relay == "direct" or sim.topology.kind == "mesh"
    while unseen:
        side = [min(unseen)]
        unseen -= {side[0]}
        for agent in side:
            peers = unseen if is_mesh else unseen.intersection(sim.topology.neighbours(agent))
            reached = {peer for peer in peers if _is_linked(sim, agent, peer) and not is_left_out(agent, peer)}
            unseen -= reached
            side += reached
        found.append(tuple(sorted(side)))
    return tuple(sorted(found, key=len, reverse=True))


def _is_linked(sim: PowRun, one: int, other: int) -> bool:
    return can_exchange(sim, one, other) and miner(sim, one).may_contact(other) and miner(sim, other).may_contact(one)


def is_open_one_way(sim: PowRun, two: Sides) -> bool:
    """Return whether messages pass in one direction between `two` sides."""
    one, other = (side[0] for side in two)
    return sim.network.is_open(one, other) != sim.network.is_open(other, one)
