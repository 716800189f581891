"""Compares the load with the work that the pool has done, and explains load shedding."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import SECOND, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from scenarios.scaling import cluster, messages, notes
from scenarios.scaling.coordinator import SHED_NORMAL_FACTOR
from scenarios.scaling.manager import RECOVERY_SHARE, Manager
from scenarios.scaling.views import SPIKE_FACTOR

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.simulation import Simulation
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points

RECENT_TASK_TIMES = 5  # mean run times over which the present arrivals and completions are counted
TEAM_RULE = "The coordinator sheds tasks only while every team is saturated."


def spike_factor(sim: Simulation, time: int) -> float | None:
    """Return the load at `time` (µs) as a multiple of the usual one, or None unless it is a spike.

    `time` must not precede the latest `spike` command.
    """
    clients, usual = cluster.clients(sim), sim.params.arrival_rate
    if not usual or sim.params.loop == "closed" or clients.closed or not sim.lifecycle.is_up(clients.id):
        return None
    factor: float = clients.load.rate(time) / usual
    return factor if factor >= SPIKE_FACTOR else None


def count_flow(evidence: RunEvidence, start: int, end: int) -> str:
    """Say how many tasks arrived and were completed from `start` to `end` (µs). Return "" if the trace lacks some."""
    submissions = evidence.fates(messages.Submit, since=start)
    start = submissions.since
    if start >= end or not evidence.has_notes_since(start):
        return ""
    arrived = {one.message.task for one in submissions.messages if start <= one.message.arrived <= end}
    done = len(evidence.notes(notes.Done, start, end))
    is_present = end == evidence.sim.now and not evidence.is_past
    span = f"Since {format_moment(start)}" if is_present else f"From {format_moment(start)} to {format_moment(end)}"
    return f"{span}, the clients submitted {plural(len(arrived), 'task')}, and the pool completed {done:,}."


def recent_flow(evidence: RunEvidence) -> str:
    """Compare the load with the ready workers, and count the latest arrivals and completions."""
    sim, params = evidence.sim, evidence.sim.params
    start = max(0, sim.now - round(RECENT_TASK_TIMES * SECOND / params.service_rate))
    ready = plural(len(cluster.ready_workers(sim)), "ready worker")
    pace = "" if params.arrivals == "trace" else f", and a normal worker runs {params.service_rate:g}/s"
    is_, has = ("was", "had") if evidence.is_past else ("is", "has")
    oldest = min([task.since for task in cluster.coordinator(sim).open.values() if not task.attempts], default=sim.now)
    if factor := spike_factor(sim, sim.now):
        rate = round(factor * params.arrival_rate, 1)
        demand = f"The load {is_} {round(factor, 1):g}× the usual one, at {rate:g} tasks/s for {ready}{pace}."
    elif not evidence.notes(notes.Spike, oldest + 1) and (factor := spike_factor(sim, oldest)):
        demand = f"The oldest waiting task arrived at {round(factor, 1):g}× the usual load, and the pool {has} {ready}."
        start = min(start, oldest)
    else:
        demand = f"The pool {has} {ready}{pace}."
    return f"{demand} {count_flow(evidence, start - start % (SECOND // 10), sim.now)}".rstrip()


def shedding_rule(evidence: RunEvidence) -> str:
    """State when the pool sheds tasks."""
    shed = evidence.sim.params.shed
    normal = f", and normal ones above {SHED_NORMAL_FACTOR * shed:g}" if _sheds_normal_tasks(evidence) else ""
    return f"A pool that may not grow sheds low priorities above {shed:g} queued tasks per worker{normal}."


def _sheds_normal_tasks(evidence: RunEvidence) -> bool:
    """Return whether tasks of normal priority can be shed. Only the length of the central queue decides that."""
    return cluster.coordinator(evidence.sim).has_central_queue


def shedding(evidence: RunEvidence, manager: Manager) -> Points:
    """Yield what the saturated `manager` does, and when a coordinator stops shedding."""
    if manager.id != messages.COORDINATOR:
        yield f"{manager.name} reports that its team is saturated. {TEAM_RULE}"
        return
    shed = evidence.sim.params.shed
    normal = f", and normal ones above {SHED_NORMAL_FACTOR * shed:g} queued per worker"
    yield (
        f"A saturated pool sheds low priorities{normal if _sheds_normal_tasks(evidence) else ''}. "
        f"It stops at {RECOVERY_SHARE * shed:g} per worker."
    )


def saturation(evidence: RunEvidence, note: Noted[notes.Degraded]) -> Points:
    """Give the rule by which a manager started to shed tasks, and the load that led to it."""
    manager = one_of(Manager, evidence.sim, note.agent)
    if manager.has_leads:
        yield f"{shedding_rule(evidence)} Every team had reported that state by {format_moment(note.time)}."
    else:
        threshold = manager.params.shed * max(1, note.data.workers)
        yield (
            f"{shedding_rule(evidence)} At {format_moment(note.time)}, it was at its limit of "
            f"{plural(note.data.workers, 'worker')}, and the queue of {note.data.waiting:,} exceeded {threshold:g}."
        )
    if manager.id != messages.COORDINATOR:
        yield TEAM_RULE
    yield recent_flow(evidence)


def relief(evidence: RunEvidence, note: Noted[notes.Relieved]) -> Points:
    """Give the rule by which a manager stopped shedding tasks."""
    manager = one_of(Manager, evidence.sim, note.agent)
    rule = f"A pool stops shedding at {RECOVERY_SHARE * manager.params.shed:g} queued per worker."
    if manager.has_leads:
        yield f"{rule} A team had reported that by {format_moment(note.time)}."
    else:
        workers = plural(manager.pool_size(), "worker")
        yield f"{rule} At {format_moment(note.time)}, its queue was {note.data.waiting:,} for {workers}."
    yield recent_flow(evidence)
