"""The state of the chain, in the words with which `N` tells of a fork and the recovery."""

from engine.base.plural import plural
from engine.declarations.stages import Stages
from engine.simulation import Simulation
from scenarios.pow import cluster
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


STAGES = Stages(describe_normal=describe_normal)
