"""Explains the decisions of the autoscaler, and the time that they take to have an effect."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.declarations.decorators import one_of
from engine.views.behaviours import active_attackers
from engine.views.parts.countdowns import timer_countdown
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import clock_moment, faults_of, latest_note
from scenarios.scaling import notes, waiting
from scenarios.scaling.manager import Manager
from scenarios.scaling.policies import TOLERANCE
from scenarios.scaling.why import load

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points
    from scenarios.scaling.records import WorkerRecord


UTILIZATION_POLICIES = ("target-utilisation", "budget")


def policy_rule(manager: Manager) -> str:
    """State how the current policy of `manager` sizes its pool."""
    every, target = f"Every {brief_duration(manager.sizer.interval)}, the autoscaler", manager.params.target
    if manager.sizer.policy == "fixed":
        return f"{every} restores the fixed size of {manager.sizer.desired:,}."
    if manager.sizer.policy == "queue-length":
        return f"{every} sizes the pool for {target:g} open tasks per worker."
    if manager.sizer.policy == "predictive":
        return f"{every} sizes the pool for the forecast arrivals at {target:.0%} utilization, plus the backlog."
    low, high = target * (1 - TOLERANCE), target * (1 + TOLERANCE)
    return f"{every} resizes the pool if the reported utilization is outside {low:.0%} to {high:.0%}."


def next_decision(evidence: RunEvidence, manager: Manager) -> str:
    """State the policy, and when it is next applied."""
    timer = timer_countdown(manager, waiting.SCALE_TIMER)
    due = f" Its next decision is at {format_moment(evidence.sim.now + timer.remaining)}." if timer else ""
    return policy_rule(manager) + due


def starting_workers(evidence: RunEvidence, records: list[WorkerRecord]) -> str:
    """State the start-up time, and since when the workers of `records` have been starting."""
    sim = evidence.sim
    starts = sorted({format_moment(sim.lifecycle.joined.get(record.id, 0)) for record in records})
    first = min([sim.lifecycle.joined.get(record.id, 0) for record in records])
    verb = "was" if len(records) == 1 else "were"
    return (
        f"A new worker takes no task during its start-up of {sim.params.startup:g}s. "
        f"{evidence.names([record.id for record in records])} {verb} started "
        f"{'at' if len(starts) == 1 else 'from'} {format_moment(first)}{'' if len(starts) == 1 else ' on'}."
    )


def recent_scale_down(evidence: RunEvidence) -> str:
    """Say that a pool has just been shrunk, if it has, and whether its workers had idled for want of a manager."""
    sim = evidence.sim
    resizes = evidence.notes((notes.Grows, notes.Shrinks), since=max(0, sim.now - sim.meters.window))
    shrinks = [note for note in resizes if isinstance(note.data, notes.Shrinks)]
    if not shrinks:
        return ""
    note, manager = shrinks[-1], one_of(Manager, sim, shrinks[-1].agent)
    stops = faults_of(evidence, manager.id, note.time - manager.sizer.interval, *STOP_KINDS)
    has_idled = note.data.policy in UTILIZATION_POLICIES and any(span.start.time < note.time for span in stops)
    rule = "Workers run out of tasks while their manager is stopped, and report that. " if has_idled else ""
    return (
        f"{rule}At {format_moment(note.time)}, the autoscaler shrank the pool from {note.data.before:,} to "
        f"{note.data.wanted:,} ({note.data.why})."
    )


def _reports(manager: Manager) -> str:
    """Return a sentence with the range of the utilization that the policy has used, or "" if it uses none."""
    busy = [one.busy for one in manager.records.values() if one.busy is not None and one.state == "ready"]
    if not busy or manager.sizer.policy not in UTILIZATION_POLICIES:
        return ""
    low, high = (f"{pick(busy) / 1000:.0%}" for pick in (min, max))
    return f" Its workers had reported {high if low == high else f'{low} to {high}'}."


# Rules


def scale_up(evidence: RunEvidence, note: Noted[notes.Grows]) -> Points:
    """Give the policy, and the load or the lie that has raised its recommendation."""
    manager = one_of(Manager, evidence.sim, note.agent)
    reports = _reports(manager)
    if not note.data.before and manager.sizer.policy in UTILIZATION_POLICIES:
        yield "An empty pool has no utilization, so any open task starts a worker at the next scaling decision."
        return
    yield policy_rule(manager) + reports
    liars = [one.id for one in active_attackers(evidence.sim) if one.mode == "liar" and one.id in manager.records]
    if liars and reports:
        yield f"A manager cannot check a report, so it believed the 100% of the lying {evidence.names(liars)}."
    yield load.recent_flow(evidence)


def _window_rule(manager: Manager) -> str:
    return f"The pool shrinks only to the highest recommendation of the last {manager.params.stabilisation:g}s."


def scale_down(evidence: RunEvidence, note: Noted[notes.Shrinks]) -> Points:
    """Give the policy, and the window that delays a scale-down."""
    manager = one_of(Manager, evidence.sim, note.agent)
    if note.data.policy == "budget" and note.data.wanted < manager.sizer.scaler.stabilised.size:
        yield f"The pool keeps no more workers than the remaining budget allows, which was {note.data.wanted:,}."
    else:
        yield policy_rule(manager)
    if manager.params.stabilisation and note.data.wanted >= manager.sizer.scaler.stabilised.size:
        yield _window_rule(manager)
    yield load.count_flow(evidence, max(0, note.time - manager.sizer.interval), note.time)


def held_size(evidence: RunEvidence, note: Noted[notes.Held]) -> Points:
    """Give the rule of the stabilization window."""
    manager = one_of(Manager, evidence.sim, note.agent)
    yield (
        f"{_window_rule(manager)} The autoscaler recommended {manager.sizer.scaler.stabilised.size:,} or more at "
        f"{clock_moment(evidence, manager, note.data.made)}, and {note.data.recommended:,} at "
        f"{format_moment(note.time)}."
    )


def reconciliation(evidence: RunEvidence, note: Noted[notes.Reconciled]) -> Points:
    """Give the rule by which the autoscaler restores the desired size, and why a worker was lost."""
    manager = one_of(Manager, evidence.sim, note.agent)
    startup = (
        f" A new worker then needs {manager.params.startup:g}s to start."
        if note.data.desired > note.data.workers
        else ""
    )
    yield (
        f"A manager restores the desired size only at a scaling decision, every "
        f"{brief_duration(manager.sizer.interval)}.{startup}"
    )
    if loss := latest_note(evidence, (notes.Dead, notes.Ejected), lambda one: one.data.worker in note.data.lost):
        yield loss


def removal(evidence: RunEvidence, note: Noted[notes.Surplus | notes.SuspectRemoved]) -> Points:
    """Give the order in which workers are removed, and what has made one of them surplus."""
    yield (
        "A manager removes starting workers first, then suspected ones. Among the ready ones, it prefers the commonest "
        "kind, then the fewest tasks, then the newest."
    )
    if isinstance(note.data, notes.SuspectRemoved):
        yield from [one for one in evidence.notes(notes.Suspected) if one.data.worker == note.data.worker][-1:]
    causes = evidence.notes((notes.Shrinks, notes.Ready), since=note.time)
    yield from [one for one in causes if one.index == note.index][:1]


def reuse(evidence: RunEvidence, note: Noted[notes.Reused]) -> Points:
    """Give the rule by which a draining worker is kept."""
    yield (
        "A scale-up first takes back healthy draining workers, which saves the start-up of "
        f"{evidence.sim.params.startup:g}s."
    )
