"""Explains how a manager judges a worker: suspicion, leases, ejection and registration."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.tools.explanation.reasons.fates import MISSED, MessageOutcome
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import (
    faults_of,
    is_disturbed,
    latest_note,
    own_fault,
    true_time,
)
from scenarios.scaling.commentary.why import autoscaler, tasks
from scenarios.scaling.commentary.why.names import manager_name
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager.agent import (
    MAX_DEATH_STREAK,
    MAX_OVERDUE_STREAK,
    MIN_RESULTS,
    Manager,
    overdue_limit,
)
from scenarios.scaling.protocol.records import LASTING_SAMPLES

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.hooks import Points
    from scenarios.scaling.protocol.records import WorkerRecord
    from scenarios.scaling.queries.run import ScalingEvidence

SILENCE_CAUSES = {
    MessageOutcome.CUT: "of a partition",
    MessageOutcome.LOST: "its heartbeats were lost",
    MessageOutcome.SLOW: "its heartbeats were delayed",
}


def lease_rule(manager: Manager) -> str:
    """State when a silent worker is given up."""
    lease = brief_duration(manager.leases.length)
    return f"After {lease} without a heartbeat, the next health check declares a worker dead and retries its tasks."


def suspicion_rule(manager: Manager) -> str:
    """State when the failure detector of `manager` suspects a worker."""
    suspects = f"{manager_name(manager, starts_sentence=True)} suspects a worker"
    if manager.detector == "timeout":
        return f"{suspects} after {manager.params.timeout:g}s without a heartbeat."
    if manager.detector == "phi":
        return f"{suspects} once its heartbeat is far later than usual (φ ≥ {manager.params.phi:g})."
    return ""


def start_up(evidence: ScalingEvidence, worker: int, end: str = "") -> Points:
    """Yield when the latest start-up of `worker` began, and what has lengthened it. `end` is a further clause."""
    joined = evidence.sim.lifecycle.joined.get(worker, 0)
    restarts = [span.end.time for span in faults_of(evidence, worker, joined, *DOWN_KINDS) if span.end]
    start = max([joined, *restarts])
    facts = f"{evidence.names([worker])} {'restarted' if restarts else 'was started'} at {format_moment(start)}{end}."
    fault = own_fault(evidence, worker, start, FaultKind.SLOWDOWN, FaultKind.FREEZE)
    yield by_rule(autoscaler.start_up_rule(evidence), facts, fault and f"{fault}, which delays its start-up.")
    yield from filter(is_disturbed, [evidence.fates(messages.Hello, since=start, senders=[worker])])


def _silence(evidence: ScalingEvidence, manager: Manager, worker: int, since: int) -> str:
    """Say that `manager` has read no heartbeat of `worker` since the time `since` (µs), and why."""
    sim, name, start = evidence.sim, evidence.names([worker]), format_moment(since)
    if sim.now - since <= manager.params.heartbeat * SECOND:
        return f"The last heartbeat of {name} arrived at {start}."
    beats = evidence.fates(messages.Heartbeat, since=since, senders=[worker], to=manager.id)
    stops = faults_of(evidence, worker, since, *STOP_KINDS)
    faults = stops or faults_of(evidence, worker, since, FaultKind.SLOWDOWN)
    outcome = beats.messages[0].outcome if beats.messages else None
    if faults_of(evidence, manager.id, since + 1, FaultKind.FREEZE) and not (stops or beats.with_outcome(*MISSED)):
        return f"At its thaw, {manager_name(manager)} had yet to read the heartbeats of {name} since {start}."
    if outcome in SILENCE_CAUSES and not (outcome is MessageOutcome.SLOW and faults):
        cause = f", because {SILENCE_CAUSES[outcome]}"
    elif faults:
        evidence.named_faults.add(faults[0].start.event)
        has_restarted = faults[0].kind in DOWN_KINDS and faults[0].end is not None and not manager.has_leads
        cause = f", because of its {faults[0].noun}{' and the start-up after it' if has_restarted else ''}"
    else:
        cause = ""
    period = f"arrived from {start} to {format_moment(sim.now)}" if evidence.is_past else f"has arrived since {start}"
    return f"No heartbeat of {name} {period}{cause}."


def silent_worker(evidence: ScalingEvidence, manager: Manager, record: WorkerRecord) -> Points:
    """Yield what `manager` does about a worker that it does not hear, and why it does not."""
    since = true_time(evidence, manager, record.detector.last)
    if not record.detector.suspects(manager.ctx.steady) and record.state == "suspected" and record.is_heard:
        rule = "Only a health check ends a suspicion."
        yield by_rule(rule, f"A heartbeat of {record.name} arrived again at {format_moment(since)}.")
        return
    if manager.has_leads:
        rule = "A suspected team lead gets no tasks, and is never replaced."
    elif record.state == "suspected":
        lease = brief_duration(manager.leases.length)
        rule = f"A suspected worker gets no new task, but keeps its tasks until its lease of {lease} expires."
    else:
        rule = f"{suspicion_rule(manager)} Until then, it can still assign tasks to that worker."
    yield by_rule(rule, _silence(evidence, manager, record.id, since))


def slow_worker(evidence: ScalingEvidence, manager: Manager, record: WorkerRecord) -> Points:
    """Yield why `manager` keeps a worker whose tasks take longer than expected."""
    facts = f"The tasks of {record.name} take {format_decimal(record.pace / 1000)}× the expected time."
    is_too_slow = 0 < manager.params.eject * 1000 <= record.pace
    if is_too_slow and record.done < MIN_RESULTS:
        needed = f"An ejection needs at least {MIN_RESULTS} results, and it has returned {record.done}."
        yield by_rule(ejection_rule(manager, "slow"), facts, needed)
    elif is_too_slow and manager.being_replaced >= manager.max_being_replaced():
        most = plural(manager.max_being_replaced(), "slow worker")
        rule = f"{manager_name(manager, starts_sentence=True)} replaces at most {most} at a time."
        yield by_rule(rule, facts, "An earlier replacement is not ready yet.")
    else:
        yield by_rule(ejection_rule(manager, "slow"), facts)
    if fault := own_fault(evidence, record.id, evidence.sim.now, FaultKind.SLOWDOWN):
        yield f"{fault}."


def ejection_rule(manager: Manager, why: str) -> str:
    """State the rule of the ejection `why`, as in `notes.Ejected`."""
    eject = manager.params.eject
    if why == "hoards":
        return (
            f"A worker that sends heartbeats is ejected after {MAX_OVERDUE_STREAK} tasks in a row that are "
            f"{brief_duration(overdue_limit(manager))} overdue."
        )
    if why == "link":
        return (
            f"While tasks wait, a worker is ejected if {LASTING_SAMPLES} heartbeats in a row take {eject:g}× as long "
            "as another worker's."
        )
    if why == "flaps":
        return f"A worker may not register again after {MAX_DEATH_STREAK} leases in a row have expired unrenewed."
    if why != "slow":
        return ""
    if not eject:
        return "With eject=0, a worker stays however slow its tasks are."
    return f"A worker is ejected when a result brings its average to {eject:g}× the expected time."


# Rules


def suspicion(evidence: ScalingEvidence, note: Noted[notes.Suspected]) -> Points:
    """Give the rule of the failure detector, and why the heartbeats were missing."""
    manager, worker = one_of(Manager, evidence.sim, note.agent), evidence.sim.ids[note.data.worker]
    since = true_time(evidence, manager, manager.ctx.steady - note.data.silence)
    yield by_rule(suspicion_rule(manager), _silence(evidence, manager, worker, since))


def restored_trust(evidence: ScalingEvidence, note: Noted[notes.Trusted]) -> Points:
    """Give the rule by which a suspicion ended, and the suspicion."""
    yield by_rule("A suspected worker gets tasks again once a heartbeat renews its lease.")
    if suspected := latest_note(evidence, notes.Suspected, lambda one: one.data.worker == note.data.worker):
        yield suspected


def death(evidence: ScalingEvidence, note: Noted[notes.Dead]) -> Points:
    """Give the rule by which a worker was declared dead, and why the manager had not heard from it."""
    sim, name = evidence.sim, note.data.worker
    manager, worker = one_of(Manager, sim, note.agent), sim.ids[name]
    since = true_time(evidence, manager, manager.ctx.steady - note.data.silence)
    joined = sim.lifecycle.joined.get(worker, 0)
    has_registered = latest_note(evidence, notes.Ready, lambda one: one.data.worker == name)
    if joined and evidence.has_notes_since(joined) and not has_registered:
        yield by_rule(
            "A new worker is declared dead if it does not register after its start-up.",
            f"{name} was started at {format_moment(joined)}, and had not registered by {format_moment(note.time)}.",
        )
        yield evidence.fates(messages.Hello, since=joined, senders=[worker], to=manager.id)
        return
    yield by_rule(lease_rule(manager), _silence(evidence, manager, worker, since))
    for crash in faults_of(evidence, manager.id, since + 1, *DOWN_KINDS)[-1:]:
        yield f"The restart of {manager_name(manager)} at {format_moment(crash.end_time)} had renewed every lease."


def ejection(evidence: ScalingEvidence, note: Noted[notes.Ejected]) -> Points:
    """Give the rule by which a live worker was replaced, with the measurements that met it."""
    sim, name, why = evidence.sim, note.data.worker, note.data.why
    manager, worker = one_of(Manager, sim, note.agent), sim.ids[name]
    rule, record = ejection_rule(manager, why), manager.records.get(worker)
    if why == "link" and record:
        others = [one for one in manager.active_workers() if one.state == "ready"]
        fastest = min([max(one.delays) for one in others if len(one.delays) >= LASTING_SAMPLES])
        slowest = brief_duration(record.lasting_delay())
        yield by_rule(
            rule, f"Those of {name} took at least {slowest}, and another's at most {brief_duration(fastest)}."
        )
    elif why == "hoards":
        yield by_rule(rule, f"{name} reached that at {format_moment(note.time)}.")
        if retry := latest_note(
            evidence, notes.Retry, lambda one: one.data.worker == name and one.data.why != notes.WORKER_EJECTED
        ):
            yield from tasks.missing_result(evidence, manager, worker, retry.data.task)
    elif why == "flaps":
        deaths = [one for one in evidence.notes(notes.Dead) if one.data.worker == name][-MAX_DEATH_STREAK:]
        times = " and ".join([format_moment(one.time) for one in deaths])
        yield by_rule(rule, times and f"{name} was declared dead at {times}.")
        yield from deaths[-1:]
    elif why == "slow":
        yield by_rule(rule, f"{name} reached {format_decimal(note.data.pace / 1000)}× at {format_moment(note.time)}.")
        event = evidence.event(note.index)
        worked = event[MESSAGE].worked if event and isinstance(event[MESSAGE], messages.Result) else 0
        yield tasks.delayed_work(evidence, worker, note.time - worked)
    else:
        yield by_rule(rule, f"{name} was ejected at {format_moment(note.time)}.")


def registration(evidence: ScalingEvidence, note: Noted[notes.Ready]) -> Points:
    """Give the rule by which a new, restarted or returning worker registered."""
    name, event = note.data.worker, evidence.event(note.index)
    if event is not None and not event[MESSAGE].afresh:
        yield by_rule("A worker that was declared dead registers again when one of its heartbeats is rejected.")
        if dead := latest_note(evidence, notes.Dead, lambda one: one.data.worker == name):
            yield dead
    else:
        yield from start_up(evidence, evidence.sim.ids[name], f", and registered at {format_moment(note.time)}")


def rejection(evidence: ScalingEvidence, note: Noted[notes.Unwanted]) -> Points:
    """Give the rule by which a worker could not join."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.worker
    yield by_rule(
        "A worker may join only if the pool has room, or if it returns while its replacement is still starting.",
        f"At {format_moment(note.time)}, the pool was full at {manager.pool_size():,}.",
    )
    if dead := latest_note(evidence, notes.Dead, lambda one: one.data.worker == name):
        yield dead
