"""Explains what a manager does about a task whose result is missing: it waits, resends, retries or gives up."""

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE, SOURCE
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import DELIVERED, Fates
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.common.reason_facts import faults_of, is_disturbed, is_over, latest_note, own_fault
from scenarios.scaling.checks.faults import SLOWDOWN
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.client import resend_timeout
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import WorkerRecord
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingEvidence

RESUME_RULE = "When the clients resume, they submit all the tasks that fell due meanwhile."


def _task_fates(evidence: ScalingEvidence, kind: type, task: int, sender: int, receiver: int) -> Fates:
    """Return what became of the messages of this `kind` about `task` on one route."""
    record = cluster.coordinator(evidence.sim).open.get(task)
    return evidence.fates(
        kind,
        since=record.since if record else 0,
        senders=[sender],
        to=receiver,
        where=lambda one: one.task == task,
        about=f"(task {task})",
    )


def missing_result(evidence: ScalingEvidence, manager: Manager, worker: int, task: int) -> Points:
    """Yield why `manager` has not had the result of `task` from `worker` in time."""
    assignments = _task_fates(evidence, messages.Assign, task, manager.id, worker)
    results = _task_fates(evidence, messages.Result, task, worker, manager.id)
    since = assignments.messages[0].sent if assignments.messages else evidence.sim.now
    if not assignments.with_outcome(*DELIVERED):
        yield assignments
    elif delay := delayed_work(evidence, worker, since):
        yield delay
    elif down := own_fault(evidence, worker, since, *DOWN_KINDS):
        yield f"{down}, and a crash loses the assigned tasks."
    else:
        yield from filter(is_disturbed, (assignments, results))


def delayed_work(evidence: ScalingEvidence, worker: int, since: int) -> str:
    """Say which fault has slowed or stopped the work of `worker` from the time `since` (µs) on, or return ""."""
    name = evidence.names([worker])
    attacks = {span.value: span for span in faults_of(evidence, worker, since, FaultKind.BYZANTINE)}
    if span := attacks.get("hoarder"):
        sends, finishes = ("sent", "finished") if is_over(evidence, span) else ("sends", "finishes")
        return f"As a hoarder, {name} {sends} heartbeats but {finishes} no task."
    if span := attacks.get("slow"):
        takes, stay = ("took", "stayed") if is_over(evidence, span) else ("takes", "stay")
        return f"In the mode slow, {name} {takes} {SLOWDOWN}× as long for a task, while its heartbeats {stay} on time."
    fault = own_fault(evidence, worker, since, FaultKind.SLOWDOWN, FaultKind.FREEZE)
    return f"{fault}." if fault else ""


def overdue_result(evidence: ScalingEvidence, manager: Manager, record: WorkerRecord) -> Points:
    """Yield what `manager` does while a result of the worker is overdue, and why it is."""
    overdue = [task for task in manager.plans[record.id].tasks.values() if task.end < evidence.sim.now]
    if not overdue:
        return
    task = min(overdue, key=lambda one: one.is_missing)  # a missing task does not stall its worker
    limit = brief_duration(manager.health.overdue_limit)
    if task.is_missing:
        rule = resend_rule(manager)
    elif manager.dispatcher.has_central_queue:
        rule = f"A worker gets no new task while a result is overdue, and loses that task after {limit}."
    else:
        rule = f"A task waits at its worker until its result is {limit} overdue."
    yield by_rule(rule, f"Task {task.id} was due from {record.name} at {format_moment(task.end)}.")
    yield from missing_result(evidence, manager, record.id, task.id)


def resend_rule(manager: Manager) -> str:
    """State how `manager` recovers a lost assignment or result."""
    effect = "blocks the worker" if manager.dispatcher.has_central_queue else "delays the task"
    return f"Losing an assigned task or a result {effect} until repeated heartbeats omit the task, and it is resent."


def client_resend_rule(params: ScalingParams) -> str:
    """State how the clients recover a lost submission."""
    until = "it has ended" if params.loop == "closed" else "the coordinator acks it"
    return f"The clients resend a task after {brief_duration(resend_timeout(params))}, until {until}."


# Rules


def resend(evidence: ScalingEvidence, note: Noted[notes.Resent]) -> Points:
    """Give the rule by which an assignment was sent again, and which message had been lost."""
    manager, worker = one_of(Manager, evidence.sim, note.agent), evidence.sim.ids[note.data.worker]
    task, time = manager.open.get(note.data.task), format_moment(note.time)
    facts = f"Task {task.id} was assigned at {format_moment(task.sent)}, and resent at {time}." if task else ""
    yield by_rule(resend_rule(manager), facts)
    assignments = _task_fates(evidence, messages.Assign, note.data.task, manager.id, worker)
    results = _task_fates(evidence, messages.Result, note.data.task, worker, manager.id)
    yield from filter(is_disturbed, (assignments, results))


def retry(evidence: ScalingEvidence, note: Noted[notes.Retry]) -> Points:
    """Give the rule by which an attempt failed."""
    yield from _failed_attempt(evidence, note, evidence.sim.ids[note.data.worker])


def dead_letter(evidence: ScalingEvidence, note: Noted[notes.DeadLetter]) -> Points:
    """Give the limit of retries, and the rule by which the last attempt failed."""
    task = note.data.task
    yield by_rule(f"A task becomes a dead letter after {plural(evidence.sim.params.retries, 'retry')}.")
    assignments = evidence.fates(
        messages.Assign, since=note.data.since, senders=[note.agent], where=lambda one: one.task == task
    )
    if assignments.messages:
        yield from _failed_attempt(evidence, note, assignments.messages[-1].receiver)


def _failed_attempt(evidence: ScalingEvidence, note: Noted[notes.Retry | notes.DeadLetter], worker: int) -> Points:
    """Yield why a manager took the task of `note` from `worker`."""
    manager, task, name = one_of(Manager, evidence.sim, note.agent), note.data.task, evidence.names([worker])
    event, time = evidence.event(note.index), format_moment(note.time)
    trigger = event[MESSAGE] if event and event[SOURCE] == worker else None
    if note.data.why in (notes.WORKER_SILENT, notes.WORKER_EJECTED):
        if verdict := latest_note(evidence, (notes.Dead, notes.Ejected), lambda one: one.data.worker == name):
            yield verdict
    elif isinstance(trigger, messages.Hello):
        yield by_rule("A crash loses the tasks of a worker.", f"{name} registered after a restart at {time}.")
    elif isinstance(trigger, messages.Gone):
        yield by_rule("The tasks of a terminated worker are retried.", f"{name} confirmed its termination at {time}.")
    elif isinstance(trigger, messages.Refused):
        rule = "A team lead returns a task that has used up its retries in the team."
        yield by_rule(rule, f"{name} returned task {task} at {time}.")
    elif isinstance(trigger, messages.Heartbeat):
        lease = brief_duration(manager.health.rule.lease)
        rule = f"The coordinator takes a task back after {lease} if the heartbeats of its team omit it."
        yield by_rule(rule, f"Those of {name} omitted task {task} until {time}.")
        yield from missing_result(evidence, manager, worker, task)
    else:
        assignments = _task_fates(evidence, messages.Assign, task, manager.id, worker).messages
        first = [one.sent for one in assignments if one.message.turn]  # a resend has no turn
        start = f"sent to {name} at {format_moment(first[-1])}, and " if first else ""
        rule = f"A task is reclaimed once its result is {brief_duration(manager.health.overdue_limit)} overdue."
        yield by_rule(
            rule if note.data.why == notes.TASK_OVERDUE else "", f"Task {task} was {start}reclaimed at {time}."
        )
        yield from missing_result(evidence, manager, worker, task)


def client_timeout(evidence: ScalingEvidence, note: Noted[notes.TimedOut]) -> Points:
    """Give the rule by which a client gave up, and where its task was."""
    sim, params = evidence.sim, evidence.sim.params
    coordinator, number = cluster.coordinator(sim), note.data.task
    task = coordinator.open.get(number)
    if number not in coordinator.intake.accepted:
        place = "had not reached the coordinator"
    elif failure := latest_note(evidence, (notes.Shed, notes.DeadLetter), lambda one: one.data.task == number):
        place = "had been shed" if isinstance(failure.data, notes.Shed) else "had become a dead letter"
    elif task is None:
        place = "had ended at the coordinator, but no result had reached the client"
    else:
        place = f"was at {sim.names[task.worker]}" if task.worker >= 0 else "was still queued"
    rule = f"A client waits {brief_duration(round(params.client_timeout * SECOND))} for a result."
    yield by_rule(rule, f"At {format_moment(note.time)}, task {number} {place}.")
    if note.data.will_retry:
        yield by_rule("The pool cannot tell a client's retry from a new task, so each retry adds load.")
