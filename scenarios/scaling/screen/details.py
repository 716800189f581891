"""The details of a selected task, worker or manager."""

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.formatting import format_decimal
from engine.base.viewdata.main_view import Words
from engine.views.stopped import stopped_state
from scenarios.common.traces import PRIORITIES
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.notes import format_tenths
from scenarios.scaling.protocol.records import Task
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster, counters
from scenarios.scaling.queries.run import ScalingRun
from scenarios.scaling.screen.worker_status import suspicion_level, worker_status

MAX_LISTED_TASKS = 8

Lines = list[tuple[str, Tone]]


def detail(sim: ScalingRun, key: str) -> Words | None:
    """Describe the agent or task (such as "task 17") that `key` names. Return None if it no longer exists."""
    word, _, number = key.partition(" ")
    if word == "task" and number.isdecimal():
        for manager in (*cluster.managers(sim), cluster.coordinator(sim)):
            if task := manager.open.get(int(number)):
                return Words(key, tuple(_task_lines(sim, manager, task)))
        state = _state_outside_pool(sim, int(number))
        return Words(key, (state,)) if state else None
    if key not in sim.ids or sim.ids[key] in sim.lifecycle.left:
        return None
    agent = sim.agents[sim.ids[key]]
    if isinstance(agent, Worker):
        return Words(key, tuple(_worker_lines(sim, agent)))
    return Words(key, tuple(_manager_lines(sim, agent))) if isinstance(agent, Manager) else None


def _state_outside_pool(sim: ScalingRun, task: int) -> tuple[str, Tone] | None:
    """Describe a task that has not reached the coordinator, or has ended recently. Return None for any other."""
    if task not in cluster.coordinator(sim).intake.accepted:
        is_pending = task in cluster.clients(sim).pending
        return ("unfinished: it has not reached the coordinator", "warn") if is_pending else None
    for noted in reversed(sim.trace.notes):
        match noted.data:
            case notes.Done(number, worker) if number == task:
                return f"done by {sim.name_of(worker)}", "good"
            case notes.DeadLetter(number, attempts) if number == task:
                return f"dead-lettered after {plural(attempts, 'attempt')}", "bad"
            case notes.Shed(number) if number == task:
                return "shed, and never run", "bad"
    return None


def _task_location(sim: ScalingRun, task: Task) -> str:
    if task.queued:
        return "queued"
    if task.worker < 0:
        return "in backoff"
    stopped = stopped_state(sim, task.worker)
    return f"assigned to {sim.names[task.worker]}" + (f" ({stopped[0]})" if stopped else "")


def _task_lines(sim: ScalingRun, manager: Manager, task: Task) -> Lines:
    age = brief_duration(max(0, sim.now - task.arrived))
    return [
        (f"queued at {manager.name}" if task.queued else _task_location(sim, task), "accent"),
        (f"{brief_duration(task.work)} of work, {PRIORITIES[task.priority]} priority", "plain"),
        (f"arrived {age} ago, {plural(task.attempts, 'attempt')}", "plain"),
    ]


def _worker_lines(sim: ScalingRun, worker: Worker) -> Lines:
    status = worker_status(sim, worker)
    is_up = sim.is_up(worker.id)
    assigned = f", {len(worker.held)} assigned" if is_up else ""
    lines: Lines = [
        (f"{status.health}: {status.text}", "accent"),
        (f"{plural(worker.done, 'task')} done{assigned}", "plain"),
    ]
    if sim.params.kinds > 1:
        lines.append((f"specialist for task kind {worker.kind + 1}", "plain"))
    if worker.speed != 1000:
        lines.append((f"{worker.speed / 1000:.2g} times as fast as the slowest", "plain"))
    entry = cluster.find_record(sim, worker.id)
    if entry is None:
        return [*lines, ("not registered with a manager", "dim")]
    manager, record = entry
    plan = manager.plans[worker.id]
    suspicion = suspicion_level(sim, manager, record)
    if suspicion is not None:
        clock = manager.ctx.steady
        silence = brief_duration(max(0, clock - record.detector.last))
        measure = manager.health.rule.describe_level(manager.health.detector)
        tone: Tone = "warn" if record.state == "suspected" else "plain"
        lines.append((f"last heartbeat {silence} ago; {measure} {suspicion:.2f}", tone))
        lines.append((f"{100 * manager.health.leases.left(record.id, clock):.0f}% of its lease is left", "plain"))
    if plan.pace != 1000:
        lines.append((f"tasks take {format_decimal(plan.pace / 1000)} times as long as expected", "warn"))
    for task in list(plan.tasks.values())[:MAX_LISTED_TASKS]:
        progress = _planned_progress(task, sim.now) if is_up else "stalled"
        lines.append((f"task {task.id}: {progress}, attempt {task.attempts}", "plain"))
    if len(plan.tasks) > MAX_LISTED_TASKS:
        lines.append((f"and {len(plan.tasks) - MAX_LISTED_TASKS} more", "dim"))
    return lines


def _planned_progress(task: Task, now: int) -> str:
    if now < task.start:
        return f"starts in {format_tenths(task.start - now)}"
    if now < task.end:
        return f"done in {format_tenths(task.end - now)}"
    return f"overdue by {format_tenths(now - task.end)}"


def _manager_lines(sim: ScalingRun, manager: Manager) -> Lines:
    lines: Lines = [(f"{plural(len(manager.open), 'open task')}, {manager.dispatcher.waiting:,} queued", "accent")]
    if not manager.has_leads:
        policy = f"{manager.sizer.policy}, {manager.sizer.min_size} to {manager.sizer.max_size}"
        lines.append(
            (f"{plural(manager.health.pool_size(), 'worker')}, {manager.sizer.desired} desired ({policy})", "plain")
        )
    lines.append((plural(counters.RETRIES_BY.per(manager.id).value(sim), "retry"), "plain"))
    for task in list(manager.open.values())[:MAX_LISTED_TASKS]:
        lines.append((f"task {task.id}: {_task_location(sim, task)}, {PRIORITIES[task.priority]} priority", "plain"))
    return lines
