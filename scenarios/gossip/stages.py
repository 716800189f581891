"""The state of the update in the main view, in the words with which `N` tells of a fault and the recovery."""

from engine.base.duration import SECOND
from engine.declarations.stages import Stages
from engine.simulation import Simulation
from scenarios.gossip import cluster, propagation
from scenarios.gossip.tally import Tracked


def _name(update: Tracked) -> str:
    """Return the name that Agents has for `update`. A later version counts once it has replaced this one."""
    key, version, _ = update.version
    if update.is_superseded:
        return f"{key} v{version} or later"
    return key if version == 1 else f"{key} v{version}"


def describe_spread(sim: Simulation) -> str:
    """Return how many agents have the update in the main view, and whether it has replaced one since the fault."""
    update = propagation.followed(sim)
    if update is None:
        return "No update has been published"
    counts = f"{propagation.count_informed(sim):,} of {cluster.live_count(sim):,}"
    key, version, _ = update.version
    interval = round(sim.params.update_interval * SECOND)
    start = sim.fault_log.periods[-1].start.time if sim.fault_log.periods else sim.now
    if (
        key == propagation.PERIODIC_KEY
        and interval
        and propagation.publication_time(update.receipts) - interval > start
    ):
        return f"{key} v{version} replaced v{version - 1}; {counts} have it"
    return f"{counts} agents have {_name(update)}"


def describe_normal(sim: Simulation) -> str:
    """Return the update in the main view, if every agent has it."""
    update, live = propagation.followed(sim), cluster.live_count(sim)
    if update is None or propagation.count_informed(sim) < live:
        return ""
    return f"all {live:,} have {_name(update)}" if update.is_superseded else f"all {live:,} agents have {_name(update)}"


STAGES = Stages(describe_normal=describe_normal)
