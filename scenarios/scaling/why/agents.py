"""Explains what each agent waits for, and what the others do about one that has stopped."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.observers.fault_kinds import DOWN_KINDS
from engine.views.parts.countdowns import timer_countdown
from scenarios.common.reason_facts import is_disturbed, latest_note, own_fault
from scenarios.scaling import cluster, messages, notes
from scenarios.scaling.client import Client
from scenarios.scaling.manager import Manager
from scenarios.scaling.messages import COORDINATOR
from scenarios.scaling.why import autoscaler, health, load, obstacles, status, tasks
from scenarios.scaling.why.names import manager_name
from scenarios.scaling.worker import Worker

if TYPE_CHECKING:
    from engine.declarations.agent import Agent
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points
    from scenarios.scaling.records import WorkerRecord


LONG_QUEUE_FACTOR = 2  # open tasks per worker, above which a manager explains its queue


def running_agent(evidence: RunEvidence, agent: Agent) -> Points:
    """Yield what `agent` waits for, or why its row reads as it does."""
    if isinstance(agent, Worker):
        yield from _worker(evidence, agent)
    elif isinstance(agent, Manager):
        yield from _manager(evidence, agent)
    elif isinstance(agent, Client):
        yield from _clients(evidence, agent)


def stopped_agent(evidence: RunEvidence, agent: Agent) -> Points:
    """Yield what the others do about `agent`, which is down or frozen."""
    if isinstance(agent, Manager):
        yield from status.stopped_manager(evidence, agent)
    elif isinstance(agent, Worker):
        yield from _stopped_worker(evidence, agent)
    else:
        yield "The clients submit nothing now. When they resume, they submit all the tasks that fell due meanwhile."


# Workers


def _stopped_worker(evidence: RunEvidence, worker: Worker) -> Points:
    manager = one_of(Manager, evidence.sim, worker.manager)
    record = manager.records.get(worker.id)
    if record is None:
        if dead := latest_note(evidence, notes.Dead, lambda one: one.data.worker == worker.name):
            yield (
                f"{health.lease_rule(manager)} {manager_name(manager, starts_sentence=True)} declared {worker.name} "
                f"dead at {format_moment(dead.time)}, and took back {plural(dead.data.tasks, 'task')}."
            )
        yield (
            f"{autoscaler.policy_rule(manager)} The pool has {manager.pool_size():,} of {manager.sizer.desired:,} "
            "desired workers."
        )
    elif not evidence.sim.lifecycle.is_up(manager.id):
        yield f"Only {manager_name(manager)} watches {worker.name}, and it is not running either."
    elif record.state == "starting":
        yield (
            "A starting worker counts towards the pool until its manager gives up on it. "
            f"{worker.name} has not registered."
        )
    else:
        yield from islice(health.silent_worker(evidence, manager, record), 1)
        if record.state == "ready" and not record.stalled:
            yield (
                f"{manager_name(manager, starts_sentence=True)} does not suspect {worker.name} yet, so it can still "
                "assign tasks to it."
            )


def _worker(evidence: RunEvidence, worker: Worker) -> Points:
    manager = one_of(Manager, evidence.sim, worker.manager)
    record = manager.records.get(worker.id)
    if worker.status == "starting":
        yield from _starting_worker(evidence, worker)
    elif not evidence.sim.lifecycle.is_up(manager.id):
        yield (
            f"A worker gets its tasks only from {manager_name(manager)}, which is not running. "
            f"{_activity(evidence, worker)}"
        )
    elif record is None or record.state == "starting":
        yield from _unregistered_worker(evidence, manager, worker)
    elif record.state in ("draining", "leaving"):
        yield from _draining_worker(evidence, manager, record)
    elif explain := status.trouble_of(evidence, manager, record):
        yield from explain(evidence, manager, record)
        if explain is health.slow_worker:
            yield tasks.delayed_work(evidence, worker.id, evidence.sim.now)
    else:
        yield from _working_worker(evidence, manager, worker)


def _starting_worker(evidence: RunEvidence, worker: Worker) -> Points:
    timer = timer_countdown(worker, "ready")
    end = f" That of {worker.name} ends at {format_moment(evidence.sim.now + timer.remaining)}." if timer else ""
    yield f"A worker takes no task during its start-up of {evidence.sim.params.startup:g}s.{end}"
    joined = evidence.sim.lifecycle.joined.get(worker.id, 0)
    if down := own_fault(evidence, worker.id, joined, *DOWN_KINDS):
        yield f"{down}. A restart loses the tasks, and repeats the start-up."
    else:
        causes = [
            one
            for one in evidence.notes((notes.Grows, notes.Reconciled), joined, joined)
            if one.agent == worker.manager
        ]
        yield from causes[:1]


def _unregistered_worker(evidence: RunEvidence, manager: Manager, worker: Worker) -> Points:
    if why := manager.ejected.get(worker.id):
        yield f"{health.ejection_rule(manager, why)} {worker.name} was ejected, which is final."
    else:
        yield (
            "A worker gets tasks only once it has registered. "
            f"It does so again when {manager_name(manager)} rejects one of its heartbeats."
        )
    dead = latest_note(evidence, notes.Dead, lambda one: one.data.worker == worker.name)
    since = dead.time if dead else worker.ready_at
    sent = [evidence.fates(kind, since=since, senders=[worker.id]) for kind in (messages.Hello, messages.Heartbeat)]
    replies = [evidence.fates(kind, since=since, to=worker.id) for kind in (messages.Unknown, messages.Retire)]
    yield from islice(filter(is_disturbed, (*sent, *replies)), 1)
    if dead:
        yield dead


def _draining_worker(evidence: RunEvidence, manager: Manager, record: WorkerRecord) -> Points:
    if record.tasks:
        yield (
            "A draining worker gets no new task, and leaves after its last result. "
            f"{record.name} has {plural(len(record.tasks), 'task')} left."
        )
    else:
        yield (
            f"{manager_name(manager, starts_sentence=True)} repeats the order to leave until {record.name} confirms "
            "it, or its lease expires."
        )
    causes = (notes.Ejected, notes.Surplus, notes.SuspectRemoved)
    if cause := latest_note(evidence, causes, lambda one: one.data.worker == record.name):
        yield cause
        if not record.tasks and is_disturbed(orders := evidence.fates(messages.Retire, since=cause.time, to=record.id)):
            yield orders


def _working_worker(evidence: RunEvidence, manager: Manager, worker: Worker) -> Points:
    if worker.task is not None:
        yield f"A worker runs one task at a time. {_activity(evidence, worker)}"
        yield tasks.delayed_work(evidence, worker.id, evidence.sim.now)
    elif assigned := [task for task in manager.records[worker.id].tasks if task not in worker.held]:
        task = assigned[0]
        yield (
            f"{manager_name(manager, starts_sentence=True)} has assigned task {task} to {worker.name}, and has no "
            "result for it yet."
        )
        yield from tasks.missing_result(evidence, manager, worker.id, task)
    elif manager.has_central_queue:
        yield f"A free worker gets the next task of the central queue, which has {plural(manager.waiting, 'task')} now."
    else:
        yield (
            f"With {manager.routing} routing, a task stays at the worker that was chosen for it. "
            f"{worker.name} has none now."
        )
    if manager.sizer.policy != "fixed" and worker.task is None and manager.sizer.held_size >= 0:
        yield from [one for one in evidence.notes(notes.Held) if one.agent == manager.id][-1:]


def _activity(evidence: RunEvidence, worker: Worker) -> str:
    """Say what `worker` runs now."""
    if worker.task is None:
        return f"{worker.name} has none left."
    queued = f", with {len(worker.waiting):,} more queued" if worker.waiting else ""
    duration = brief_duration(worker.task_duration(worker.task))
    return (
        f"{worker.name} started task {worker.task.task}, normally {duration} of work, at "
        f"{format_moment(worker.started_at)}{queued}."
    )


# Managers and clients


def _manager(evidence: RunEvidence, manager: Manager) -> Points:
    sim = evidence.sim
    coordinator = cluster.coordinator(sim)
    if (
        manager.id != COORDINATOR
        and sim.lifecycle.is_up(COORDINATOR)
        and coordinator.records[manager.id].state == "suspected"
    ):
        yield from health.silent_worker(evidence, coordinator, coordinator.records[manager.id])
    if manager.degraded:
        yield from load.shedding(evidence, manager)
    is_long = manager.degraded or len(manager.open) > LONG_QUEUE_FACTOR * max(1, manager.pool_size())
    if is_long:
        yield autoscaler.recent_scale_down(evidence)
        yield load.recent_flow(evidence)
    troubles = [
        (explain, record)
        for record in manager.records.values()
        if (explain := status.trouble_of(evidence, manager, record))
    ]
    for explain, record in troubles[:1]:
        yield from islice(explain(evidence, manager, record), 1)
    if manager.has_leads:
        yield (
            "The coordinator passes each task to the team with the fewest per worker. "
            f"{len(manager.open):,} are open now."
        )
        return
    if is_long and (obstacle := obstacles.find_obstacle(sim, manager)):
        yield obstacle.rule()
    elif starting := [record for record in manager.records.values() if record.state == "starting"]:
        yield autoscaler.starting_workers(evidence, starting)
    if not is_long:
        place = (
            "in one queue until a worker is free"
            if manager.has_central_queue
            else "at the worker that routing has chosen"
        )
        yield (
            f"A task waits {place}. "
            f"{manager_name(manager, starts_sentence=True)} has {plural(len(manager.open), 'open task')} for "
            f"{plural(manager.pool_size(), 'worker')}."
        )
    yield autoscaler.next_decision(evidence, manager)


def _clients(evidence: RunEvidence, clients: Client) -> Points:
    sim, params = evidence.sim, evidence.sim.params
    unaccepted = [task for task in clients.pending.values() if task.task not in cluster.coordinator(sim).accepted]
    oldest = next(iter(unaccepted or clients.pending.values()), None)
    if oldest and (unaccepted or params.loop == "open"):
        submissions = evidence.fates(messages.Submit, since=oldest.arrived, senders=[clients.id])
        acks = evidence.fates(messages.Accepted, since=oldest.arrived, to=clients.id)
        if disturbed := list(filter(is_disturbed, (submissions, acks))):
            yield (
                f"{tasks.client_resend_rule(evidence)} They wait for {plural(len(clients.pending), 'task')}, among "
                f"them task {oldest.task} from {format_moment(oldest.arrived)}."
            )
            yield from disturbed
    if clients.closed:
        yield f"The arrivals have ended, after {plural(clients.arrived, 'task')}."
    elif params.loop == "closed":
        yield (
            "Each user submits its next task only after the last one has ended. "
            f"Of {params.users:,} users, {len(clients.pending):,} wait now."
        )
    else:
        yield "In an open loop, tasks arrive on their schedule, however slow the pool is."
        yield load.recent_flow(evidence)
    yield from evidence.notes(notes.TimedOut, max(0, sim.now - sim.meters.window))[-1:]
