"""The stages of a fork, and the state of the chain in the words with which `N` tells of it and the recovery."""

from typing import Any

from engine.base.plural import plural
from engine.declarations.stages import Response, Stage, Stages
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.views.partitions import reachability_at
from engine.views.responses import stopped_agents
from scenarios.pow import cluster, notes
from scenarios.pow.chain import short_id
from scenarios.pow.forks import competing_trees, fork_height_of, fork_length


def describe_branches(sim: Simulation) -> str:
    """Return the branches that the miners follow."""
    trees = competing_trees(sim)
    if len(trees) < 2:
        return "The miners follow one chain at the moment"
    if len(trees) > 2:
        return f"The miners follow {len(trees)} branches"
    longer, shorter = sorted([tree.tip.height - fork_height_of(trees) for tree in trees], reverse=True)
    return f"The two branches have {longer} and {plural(shorter, 'block')}"


def describe_normal(sim: Simulation) -> str:
    """Return that the miners agree, if none is on a fork."""
    return "" if fork_length(sim) else f"all {len(cluster.running_miners(sim))} miners follow one chain"


def _is_caused_by_fault(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    """Return whether a fork is between the sides of a partition, or starts with a withheld block or on bad links."""
    if note.data.cut and not note.data.hidden:
        return _has_rival_on_other_side(sim, note)
    link_faults = sim.fault_log.spans.between(note.time, note.time, FaultKind.LOSS, FaultKind.LATENCY)
    return bool(note.data.times and (note.data.hidden or link_faults))


def _has_rival_on_other_side(sim: Simulation, fork: Noted[Any]) -> bool:
    """Return whether a partition has kept the rival block from the miner of `fork`, ever since that block was mined."""
    for node in cluster.miners(sim):
        for block, (time, height) in node.mined_blocks.items():
            if height == fork.data.height and short_id(block) == fork.data.rival:
                reaches = [reachability_at(sim, moment) for moment in (time, fork.time)]
                return fork.agent is not None and not any(one.reaches(node.id, fork.agent) for one in reaches)
    return False


def _ends_fork(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    """Return whether a reorg goes back as far as the fork. No reorg ends a fork while a partition lasts."""
    is_deep_enough = note.data.height - note.data.depth <= earlier[0].data.height
    return is_deep_enough and not sim.fault_log.spans.between(note.time, note.time, FaultKind.PARTITION)


def _is_tip_of_all(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    """Return whether every running miner had the block of `note` as its tip when the note was made."""
    unknown = {node.id for node in cluster.miners(sim)} - stopped_agents(sim, note.time)
    log = sim.trace.notes
    for position in reversed(range(note.serial - (log.total - len(log)))):
        other = log[position]
        if isinstance(other.data, notes.Adopted) and other.agent in unknown:
            if other.data.block != note.data.block:
                return False
            unknown.remove(other.agent)
            if not unknown:
                return True
    return False


REORG = Response(
    detection=Stage(notes.Fork, "Two blocks compete at height {detection.height}", accepts=_is_caused_by_fault),
    response=Stage(notes.Reorg, "A reorg of depth {response.depth} reverted the losing branch", accepts=_ends_fork),
    work=Stage(
        notes.Adopted, "All running miners follow one chain again, at height {work.height}", accepts=_is_tip_of_all
    ),
)

STAGES = Stages((REORG,), describe_normal)
