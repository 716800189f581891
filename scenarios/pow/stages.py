"""The stages of a fork, and the state of the chain in the words with which `N` tells of it and the recovery."""

from typing import Any

from engine.base.plural import plural
from engine.declarations.stages import Response, Stage, Stages
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.pow import cluster, notes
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
    """Return whether a fork starts with a withheld block, in a partition, or on lossy or slow links."""
    link_faults = sim.fault_log.spans.between(note.time, note.time, FaultKind.LOSS, FaultKind.LATENCY)
    return bool(note.data.times and (note.data.cut or note.data.hidden or link_faults))


def _ends_fork(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    """Return whether a reorg goes back as far as the fork. No reorg ends a fork while a partition lasts."""
    is_deep_enough = note.data.height - note.data.depth <= earlier[0].data.height
    return is_deep_enough and not sim.fault_log.spans.between(note.time, note.time, FaultKind.PARTITION)


def _is_public(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return not note.data.hidden


REORG = Response(
    detection=Stage(notes.Fork, "The chain forked at height {detection.height}", accepts=_is_caused_by_fault),
    response=Stage(
        notes.Reorg, "{response.who} switched branches in a reorg of depth {response.depth}", accepts=_ends_fork
    ),
    work=Stage(notes.Found, "{work.who} mined the next block, at height {work.height}", accepts=_is_public),
)

STAGES = Stages((REORG,), describe_normal)
