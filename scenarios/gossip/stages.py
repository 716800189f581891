"""The stages of an update's spread during a fault, and its state in the words with which `N` tells the story."""

from itertools import takewhile
from typing import Any

from engine.base.duration import SECOND
from engine.declarations.notes import Note
from engine.declarations.stages import Response, Stage, Stages
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.views.partitions import reachability_at
from engine.views.responses import stopped_agents
from scenarios.gossip import cluster, notes, propagation
from scenarios.gossip.tally import Tracked

MAX_AGENTS_FOR_SIDES = 100  # the test for a side reads all earlier receipts of the update at each receipt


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


def _is_during_fault(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return bool(sim.fault_log.spans.between(note.time, note.time))


def _is_same_version(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return (note.data.key, note.data.version) == (earlier[0].data.key, earlier[0].data.version)


def _is_during_partition(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    spans = sim.fault_log.spans
    return len(sim.agents) <= MAX_AGENTS_FOR_SIDES and bool(spans.between(note.time, note.time, FaultKind.PARTITION))


def _completes_side(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    """Return whether the update has reached every running agent on its publisher's side, and no other agent."""
    publication = earlier[0]
    if publication.agent is None or not (_is_same_version(sim, note, earlier) and _is_during_partition(sim, note, ())):
        return False
    later = sim.trace.notes.after_serial(publication.serial, unless=lambda kind: kind is not notes.Heard)
    receipts = takewhile(lambda other: other.serial <= note.serial, later)
    holders = {publication.agent, *[other.agent for other in receipts if _is_same_version(sim, other, earlier)]}
    reach, stopped = reachability_at(sim, note.time), stopped_agents(sim, note.time)
    running = set(sim.present()) - stopped
    side = {agent for agent in running if reach.reaches(publication.agent, agent)}
    return side != running and holders - stopped == side


# Gossip detects no fault. Its story is what becomes of an update that is published during one.
_PUBLICATION = Stage(
    notes.Rumour, "{detection.who} published update {detection.key} v{detection.version}", accepts=_is_during_fault
)
_ENDS_OF_SPREAD: dict[type[Note], str] = {
    notes.Agreed: "Update {work.key} v{work.version} reached all live agents",
    notes.AllHaveVersion: "All live agents have {work.key} v{work.version} or later after {work.after}",
    notes.Cold: "{work.key} v{work.version} died out; {work.left} of {work.of} agents missed it",
}
_CONVERGENCE = Stage(notes.Agreed, "All live agents converged on {detection.key} v{detection.version}")
SPREADS = tuple(
    [
        Response(_PUBLICATION, None, Stage(note, sentence, accepts=_is_same_version), recovery=_CONVERGENCE)
        for note, sentence in _ENDS_OF_SPREAD.items()
    ]
)
SPREAD_IN_PARTITION = Response(
    detection=_PUBLICATION._replace(accepts=_is_during_partition),
    response=None,
    work=Stage(
        notes.Heard,
        "Update {work.key} v{work.version} reached all of {detection.who}'s side of the partition",
        accepts=_completes_side,
    ),
)

STAGES = Stages((*SPREADS, SPREAD_IN_PARTITION), describe_normal)
