"""Explains how a manager judges a worker: suspicion, leases, ejection and registration."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.decorators import one_of
from engine.protocols.detectors import TimeoutDetector
from engine.runtime.events import MESSAGE
from engine.runtime.observers.fault_kinds import DOWN_KINDS, NORMAL_SLOWNESS, FaultKind
from engine.tools.explanation.reasons.fates import MISSED, MessageOutcome
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import (
    clock_moment,
    faults_of,
    is_disturbed,
    latest_note,
    own_fault,
    true_time,
)
from scenarios.scaling import messages, notes
from scenarios.scaling.manager import MAX_DEATH_STREAK, MAX_OVERDUE_STREAK, Manager
from scenarios.scaling.records import LASTING_SAMPLES
from scenarios.scaling.why import tasks
from scenarios.scaling.why.names import manager_name

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points
    from scenarios.scaling.records import WorkerRecord

SILENCE_CAUSES = {
    MessageOutcome.CUT: "of a partition",
    MessageOutcome.LOST: "its heartbeats were lost",
    MessageOutcome.SLOW: "its heartbeats were delayed",
}
NOTABLE_PACE = 1500  # thousandths; a worker whose tasks take longer than this counts as slow


def lease_rule(manager: Manager) -> str:
    """State when a silent worker is given up."""
    lease = brief_duration(manager.leases.length)
    return f"After {lease} without a heartbeat, the next health check declares a worker dead and retries its tasks."


def missing_heartbeats(evidence: RunEvidence, manager: Manager, worker: int, since: int) -> Points:
    """Yield why `manager` has had no heartbeat of `worker` after the time `since` (µs)."""
    sim = evidence.sim
    beats = evidence.fates(messages.Heartbeat, since=since, senders=[worker], to=manager.id)
    slowdowns = faults_of(evidence, worker, since, FaultKind.SLOWDOWN)
    if _is_silence_from_own_freeze(evidence, manager, worker, since):
        yield "At a thaw, the overdue health check can run before the heartbeats that have queued up are read."
    elif beats.with_outcome(*MISSED):
        yield beats
    elif slowdowns and sim.lifecycle.is_up(worker):
        interval = round(manager.params.heartbeat * SECOND)
        yield (
            f"A worker sends a heartbeat every {brief_duration(interval)}. "
            f"{own_fault(evidence, worker, since, FaultKind.SLOWDOWN)}, which stretches that to "
            f"{brief_duration(interval * slowdowns[-1].value // NORMAL_SLOWNESS)}."
        )
    elif (
        sim.lifecycle.is_up(worker)
        and not manager.has_leads
        and (down := own_fault(evidence, worker, since, *DOWN_KINDS))
    ):
        yield f"{down}, and sends no heartbeat until its start-up of {manager.params.startup:g}s is over."
    else:
        yield beats


def _is_silence_from_own_freeze(evidence: RunEvidence, manager: Manager, worker: int, since: int) -> bool:
    """Return whether only a freeze of `manager` explains the silence of `worker` after the time `since` (µs)."""
    beats = evidence.fates(messages.Heartbeat, since=since, senders=[worker], to=manager.id)
    has_other_cause = beats.with_outcome(*MISSED) or faults_of(evidence, worker, since, *STOP_KINDS)
    return bool(faults_of(evidence, manager.id, since + 1, FaultKind.FREEZE)) and not has_other_cause


def _past_silence(evidence: RunEvidence, manager: Manager, worker: int, since: int) -> str:
    """Say that `manager` had not heard from `worker` since the time `since` (µs), and what began that silence."""
    name, start, end = evidence.names([worker]), format_moment(since), format_moment(evidence.sim.now)
    if _is_silence_from_own_freeze(evidence, manager, worker, since):
        return f"After its own freeze, {manager_name(manager)} had read no heartbeat of {name} from {start} to {end}."
    beats = evidence.fates(messages.Heartbeat, since=since, senders=[worker], to=manager.id).messages
    faults = faults_of(evidence, worker, since, *STOP_KINDS) or faults_of(evidence, worker, since, FaultKind.SLOWDOWN)
    cause = ""
    if beats and beats[0].outcome in SILENCE_CAUSES and not (beats[0].outcome is MessageOutcome.SLOW and faults):
        cause = f", because {SILENCE_CAUSES[beats[0].outcome]}"
    elif faults:
        cause = f", because of its {faults[0].noun}"
    return f"No heartbeat of {name} arrived from {start} to {end}{cause}."


def silent_worker(evidence: RunEvidence, manager: Manager, record: WorkerRecord) -> Points:
    """Yield what `manager` does about a worker that it does not hear, and why it does not."""
    since = true_time(evidence, manager, record.detector.last)
    lease = manager.leases.held.get(record.id)
    if not record.detector.suspects(manager.ctx.steady) and record.state == "suspected" and record.is_heard:
        yield f"{record.name} was heard again at {format_moment(since)}. The next health check ends the suspicion."
        return
    if lease is None:  # a team lead stays in the records after its lease has expired
        yield (
            "A silent team lead gets no tasks, and is never replaced. "
            f"No heartbeat of {record.name} has arrived since {format_moment(since)}."
        )
    else:
        if record.state == "suspected" and not manager.has_leads:
            rule = (
                "A suspected worker gets no tasks, but stays until a health check finds its lease of "
                f"{brief_duration(manager.leases.length)} expired."
            )
        else:
            rule = lease_rule(manager)
        held = f", which has {plural(len(record.tasks), 'task')}," if record.tasks else ""
        yield (
            f"{rule} No heartbeat of {record.name}{held} has arrived since {format_moment(since)}. Its lease ends at "
            f"{clock_moment(evidence, manager, lease.expires)}."
        )
    yield from missing_heartbeats(evidence, manager, record.id, since)


def slow_worker(evidence: RunEvidence, manager: Manager, record: WorkerRecord) -> Points:
    """Yield why `manager` keeps a worker whose tasks take longer than expected."""
    eject, pace = manager.params.eject, format_decimal(record.pace / 1000)
    facts = f"Those of {record.name} average {pace}×."
    if not eject:
        yield f"With eject=0, a worker stays however slow its tasks are. {facts}"
    elif record.pace < eject * 1000:
        yield f"A worker is replaced only when its tasks take {eject:g}× the expected time. {facts}"
    elif manager.being_replaced >= manager.max_being_replaced():
        yield (
            f"A manager replaces at most {plural(manager.max_being_replaced(), 'slow worker')} at a time. "
            f"The tasks of {record.name} take {pace}× the expected time, but a replacement is not ready yet."
        )
    else:
        yield f"A worker is replaced at its next result if its tasks then take {eject:g}× the expected time. {facts}"


def ejection_rule(manager: Manager, why: str) -> str:
    """State the rule of the ejection `why`, as in `notes.Ejected`."""
    eject = manager.params.eject
    if why == "hoards":
        return (
            f"A worker that sends heartbeats is replaced after {MAX_OVERDUE_STREAK} tasks in a row that are "
            f"{brief_duration(tasks.overdue_limit(manager))} overdue."
        )
    if why == "link":
        return (
            f"While tasks wait, a worker is replaced if {LASTING_SAMPLES} heartbeats in a row take {eject:g}× as long "
            "as another worker's."
        )
    if why == "flaps":
        return f"A worker may not register again after {MAX_DEATH_STREAK} leases in a row have expired unrenewed."
    return f"A worker is replaced when its tasks take {eject:g}× the expected time, on a moving average."


# Rules


def suspicion(evidence: RunEvidence, note: Noted[notes.Suspected]) -> Points:
    """Give the rule of the failure detector, and why the heartbeats were missing."""
    manager, worker = one_of(Manager, evidence.sim, note.agent), evidence.sim.ids[note.data.worker]
    since = true_time(evidence, manager, manager.ctx.steady - note.data.silence)
    if manager.detector == "timeout":
        rule = f"A manager suspects a worker after {manager.params.timeout:g}s without a heartbeat."
    else:
        detector = manager.records[worker].detector if worker in manager.records else None
        usual = (
            ""
            if detector is None or isinstance(detector, TimeoutDetector)
            else f" of {brief_duration(round(detector.mean))}"
        )
        rule = (
            f"A manager suspects a worker whose silence far exceeds its usual heartbeat interval{usual} (φ ≥ "
            f"{manager.params.phi:g})."
        )
    yield f"{rule} {_past_silence(evidence, manager, worker, since)}"
    yield from missing_heartbeats(evidence, manager, worker, since)


def restored_trust(evidence: RunEvidence, note: Noted[notes.Trusted]) -> Points:
    """Give the rule by which a suspicion ended, and the suspicion."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.worker
    record = manager.records.get(evidence.sim.ids[name])
    heard = f" One from {name} arrived at {clock_moment(evidence, manager, record.detector.last)}." if record else ""
    yield f"A suspected worker gets tasks again once a heartbeat renews its lease.{heard}"
    if suspected := latest_note(evidence, notes.Suspected, lambda one: one.data.worker == name):
        yield suspected


def death(evidence: RunEvidence, note: Noted[notes.Dead]) -> Points:
    """Give the rule by which a worker was declared dead, and why the manager had not heard from it."""
    sim, name = evidence.sim, note.data.worker
    manager, worker = one_of(Manager, sim, note.agent), sim.ids[name]
    since = true_time(evidence, manager, manager.ctx.steady - note.data.silence)
    joined = sim.lifecycle.joined.get(worker, 0)
    has_registered = latest_note(evidence, notes.Ready, lambda one: one.data.worker == name)
    if joined and evidence.has_notes_since(joined) and not has_registered:
        yield (
            f"A manager gives up on a new worker that does not register after its start-up. {name} was started at "
            f"{format_moment(joined)}, and had not registered by {format_moment(note.time)}."
        )
        yield evidence.fates(messages.Hello, since=joined, senders=[worker], to=manager.id)
        return
    yield f"{lease_rule(manager)} {_past_silence(evidence, manager, worker, since)}"
    yield from missing_heartbeats(evidence, manager, worker, since)


def ejection(evidence: RunEvidence, note: Noted[notes.Ejected]) -> Points:
    """Give the rule by which a live worker was replaced, with the measurements that met it."""
    sim, name, why = evidence.sim, note.data.worker, note.data.why
    manager, worker = one_of(Manager, sim, note.agent), sim.ids[name]
    rule, record = ejection_rule(manager, why), manager.records.get(worker)
    if why == "link" and record:
        others = [
            one for one in manager.active_workers() if one.state == "ready" and len(one.delays) >= LASTING_SAMPLES
        ]
        fastest = min(others, key=lambda one: max(one.delays))
        yield (
            f"{rule} Those of {name} took at least {brief_duration(record.lasting_delay())}, and those of "
            f"{fastest.name} at most {brief_duration(max(fastest.delays))}."
        )
        yield "Such a worker is idle for a round trip after each task, which hides the queue from the autoscaler."
    elif why == "hoards":
        yield f"{rule} {name} reached that at {format_moment(note.time)}."
        if retry := latest_note(
            evidence, notes.Retry, lambda one: one.data.worker == name and one.data.why != notes.WORKER_EJECTED
        ):
            yield from tasks.missing_result(evidence, manager, worker, retry.data.task)
    elif why == "flaps":
        deaths = [one for one in evidence.notes(notes.Dead) if one.data.worker == name][-MAX_DEATH_STREAK:]
        times = " and ".join([format_moment(one.time) for one in deaths])
        yield f"{rule} {name} was declared dead at {times}." if deaths else rule
        yield from deaths[-1:]
    else:
        event = evidence.event(note.index)
        result = event[MESSAGE] if event else None
        last = (
            f", when task {result.task} had taken {brief_duration(result.worked)}"
            if isinstance(result, messages.Result)
            else ""
        )
        yield f"{rule} {name} reached {format_decimal(note.data.pace / 1000)}× at {format_moment(note.time)}{last}."
        since = note.time - (result.worked if isinstance(result, messages.Result) else 0)
        yield tasks.delayed_work(evidence, worker, since)


def registration(evidence: RunEvidence, note: Noted[notes.Ready]) -> Points:
    """Give the rule by which a new, restarted or returning worker registered."""
    sim, name = evidence.sim, note.data.worker
    worker, event, time = sim.ids[name], evidence.event(note.index), format_moment(note.time)
    if event is not None and not event[MESSAGE].afresh:
        yield f"A worker registers again when its manager has no record of it. {name} did so at {time}."
        if dead := latest_note(evidence, notes.Dead, lambda one: one.data.worker == name):
            yield dead
        return
    joined = sim.lifecycle.joined.get(worker, 0)
    restarts = [span.end.time for span in faults_of(evidence, worker, joined, *DOWN_KINDS) if span.end]
    start = f"restarted at {format_moment(restarts[-1])}" if restarts else f"was started at {format_moment(joined)}"
    yield (
        f"A worker takes no task during its start-up of {sim.params.startup:g}s. "
        f"{name} {start}, and registered at {time}."
    )
    hellos = evidence.fates(messages.Hello, since=max([joined, *restarts]), senders=[worker])
    if is_disturbed(hellos):
        yield hellos


def rejection(evidence: RunEvidence, note: Noted[notes.Unwanted]) -> Points:
    """Give the rule by which a worker could not join."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.worker
    yield (
        "A worker without a record may join only if the pool has room, or if it returns while another is starting. "
        f"At {format_moment(note.time)}, the pool was full at {manager.pool_size():,}."
    )
    if dead := latest_note(evidence, notes.Dead, lambda one: one.data.worker == name):
        yield dead
