"""Explains how a manager judges a worker: suspicion, leases, ejection and registration."""

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import MISSED, MessageOutcome
from engine.tools.explanation.reasons.hooks import Points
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
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.manager.health import MAX_DEATH_STREAK, MAX_OVERDUE_STREAK, MIN_RESULTS
from scenarios.scaling.protocol.manager.silence import SilenceRule
from scenarios.scaling.protocol.records import LASTING_SAMPLES, WorkerRecord
from scenarios.scaling.queries.run import ScalingEvidence

SILENCE_CAUSES = {
    MessageOutcome.CUT: "of a partition",
    MessageOutcome.LOST: "its heartbeats were lost",
    MessageOutcome.SLOW: "its heartbeats were delayed",
}


def suspicion_rule(manager: Manager) -> str:
    """State when the failure detector of `manager` suspects a worker."""
    when = manager.health.rule.describe_suspicion(manager.health.detector)
    return f"{manager_name(manager, starts_sentence=True)} suspects a worker {when}."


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
    if sim.now - since <= manager.health.rule.heartbeat_interval:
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
    if record.state == "suspected" and manager.health.rule.is_heard_again(record, manager.ctx.steady):
        rule = "Only a health check ends a suspicion."
        yield by_rule(rule, f"A heartbeat of {record.name} arrived again at {format_moment(since)}.")
        return
    if manager.has_leads:
        rule = "A suspected team lead gets no tasks, and is never replaced."
    elif record.state == "suspected":
        rule = manager.health.rule.describe_suspect()
    else:
        rule = f"{suspicion_rule(manager)} Until then, it can still assign tasks to that worker."
    yield by_rule(rule, _silence(evidence, manager, record.id, since))


def slow_worker(evidence: ScalingEvidence, manager: Manager, record: WorkerRecord) -> Points:
    """Yield why `manager` keeps a worker whose tasks take longer than expected."""
    plan = manager.plans[record.id]
    facts = f"The tasks of {record.name} take {format_decimal(plan.pace / 1000)}× the expected time."
    is_too_slow = 0 < manager.params.eject * 1000 <= plan.pace
    if is_too_slow and plan.done < MIN_RESULTS:
        needed = f"An ejection needs at least {MIN_RESULTS} results, and it has returned {plan.done}."
        yield by_rule(ejection_rule(manager, "slow"), facts, needed)
    elif is_too_slow and manager.health.being_replaced >= manager.health.max_being_replaced:
        most = plural(manager.health.max_being_replaced, "slow worker")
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
            f"{brief_duration(manager.health.overdue_limit)} overdue."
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
    yield by_rule(SilenceRule.TRUST)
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
            SilenceRule.FAILED_START,
            f"{name} was started at {format_moment(joined)}, and had not registered by {format_moment(note.time)}.",
        )
        yield evidence.fates(messages.Hello, since=joined, senders=[worker], to=manager.id)
        return
    yield by_rule(manager.health.rule.describe_death(), _silence(evidence, manager, worker, since))
    for crash in faults_of(evidence, manager.id, since + 1, *DOWN_KINDS)[-1:]:
        yield f"The restart of {manager_name(manager)} at {format_moment(crash.end_time)} had renewed every lease."


def ejection(evidence: ScalingEvidence, note: Noted[notes.Ejected]) -> Points:
    """Give the rule by which a live worker was replaced, with the measurements that met it."""
    sim, name, why = evidence.sim, note.data.worker, note.data.why
    manager, worker = one_of(Manager, sim, note.agent), sim.ids[name]
    rule, plan = ejection_rule(manager, why), manager.plans.get(worker)
    if why == "link" and plan:
        others = [one for one in manager.plans.values() if one.is_ready]
        fastest = min([max(one.delays) for one in others if len(one.delays) >= LASTING_SAMPLES])
        slowest = brief_duration(plan.lasting_delay())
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
        f"At {format_moment(note.time)}, the pool was full at {manager.health.pool_size():,}.",
    )
    if dead := latest_note(evidence, notes.Dead, lambda one: one.data.worker == name):
        yield dead
