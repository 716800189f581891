"""Explains what each agent waits for, and what the others do about one that has stopped."""

from itertools import islice

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.runtime.observers.fault_kinds import DOWN_KINDS, HONEST
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.common.reason_facts import faults_of, is_disturbed, latest_note
from scenarios.scaling.commentary.why import autoscaler, health, load, obstacles, status, tasks
from scenarios.scaling.commentary.why.names import manager_name
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.client import Client
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.records import WorkerPlan
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingEvidence

LONG_QUEUE_FACTOR = 2  # open tasks per worker, above which a manager explains its queue


def running_agent(evidence: ScalingEvidence, agent: Agent) -> Points:
    """Yield what `agent` waits for, or why its row reads as it does."""
    if isinstance(agent, Worker):
        yield from _worker(evidence, agent)
    elif isinstance(agent, Manager):
        yield from _manager(evidence, agent)
    elif isinstance(agent, Client):
        yield from _clients(evidence, agent)


def stopped_agent(evidence: ScalingEvidence, agent: Agent) -> Points:
    """Yield what the others do about `agent`, which is down or frozen."""
    if isinstance(agent, Manager):
        yield from status.stopped_manager(evidence, agent)
    elif isinstance(agent, Worker):
        yield from _stopped_worker(evidence, agent)
    elif isinstance(agent, Client):
        yield by_rule(tasks.RESUME_RULE)


# Workers


def _stopped_worker(evidence: ScalingEvidence, worker: Worker) -> Points:
    manager = one_of(Manager, evidence.sim, worker.manager)
    record = manager.records.get(worker.id)
    if record is None:
        if dead := latest_note(evidence, notes.Dead, lambda one: one.data.worker == worker.name):
            yield dead
        if manager.health.pool_size() < manager.sizer.desired:
            yield autoscaler.next_decision(evidence, manager)
    elif not evidence.sim.is_up(manager.id):
        yield f"Only {manager_name(manager)} watches {worker.name}, and it is not running either."
    elif record.state == "starting":
        rule = "A starting worker counts towards the size of the pool until it is declared dead."
        yield by_rule(rule, f"{worker.name} has not registered.")
    else:
        yield from health.silent_worker(evidence, manager, record)
        if held := manager.plans[worker.id].tasks:
            yield by_rule(manager.health.rule.describe_death(), f"{worker.name} holds {plural(len(held), 'task')}.")


def _worker(evidence: ScalingEvidence, worker: Worker) -> Points:
    manager = one_of(Manager, evidence.sim, worker.manager)
    record = manager.records.get(worker.id)
    if worker.status == "starting":
        yield from _starting_worker(evidence, worker)
    elif not evidence.sim.is_up(manager.id):
        yield f"{worker.name} gets its tasks only from {manager_name(manager)}, which is not running."
    elif record is None or record.state == "starting":
        yield from _unregistered_worker(evidence, manager, worker)
    elif record.state in ("draining", "leaving"):
        yield from _draining_worker(evidence, manager.plans[worker.id])
    elif explain := status.trouble_of(evidence, manager, record):
        yield from explain(evidence, manager, record)
    else:
        yield from _working_worker(evidence, manager, worker)


def _starting_worker(evidence: ScalingEvidence, worker: Worker) -> Points:
    yield from health.start_up(evidence, worker.id)
    joined = evidence.sim.lifecycle.joined.get(worker.id, 0)
    if joined and not faults_of(evidence, worker.id, joined, *DOWN_KINDS):
        decisions = evidence.notes((notes.Grows, notes.Reconciled), joined, joined)
        yield from [note for note in decisions if note.agent == worker.manager][:1]


def _unregistered_worker(evidence: ScalingEvidence, manager: Manager, worker: Worker) -> Points:
    if why := manager.health.ejected.get(worker.id):
        yield by_rule(health.ejection_rule(manager, why), f"{worker.name} was ejected, which is final.")
    else:
        yield by_rule("A worker gets tasks only while it is registered.", f"{worker.name} is not.")
    dead = latest_note(evidence, notes.Dead, lambda one: one.data.worker == worker.name)
    if dead:
        yield dead
    since = dead.time if dead else worker.ready_at
    sent = evidence.fates((messages.Hello, messages.Heartbeat), since=since, senders=[worker.id])
    replies = evidence.fates((messages.Unknown, messages.Retire), since=since, to=worker.id)
    yield from islice(filter(is_disturbed, (sent, replies)), 1)


def _draining_worker(evidence: ScalingEvidence, plan: WorkerPlan) -> Points:
    if plan.tasks:
        rule = "A draining worker gets no new task, and leaves after its last result."
        yield by_rule(rule, f"{plan.name} has {plural(len(plan.tasks), 'task')} left.")
    else:
        yield by_rule("A worker gets the order to terminate until it confirms that, or its lease expires.")
    causes = (notes.Ejected, notes.Surplus, notes.SuspectRemoved)
    if cause := latest_note(evidence, causes, lambda one: one.data.worker == plan.name):
        yield cause
        yield from filter(is_disturbed, [evidence.fates(messages.Retire, since=cause.time, to=plan.id)])


def _working_worker(evidence: ScalingEvidence, manager: Manager, worker: Worker) -> Points:
    if worker.task is not None:
        queued = f", and has {len(worker.waiting):,} more queued" if worker.waiting else ""
        facts = f"{worker.name} started task {worker.task.task} at {format_moment(worker.started_at)}{queued}."
        yield by_rule("A worker runs one task at a time.", facts)
        yield tasks.delayed_work(evidence, worker.id, evidence.sim.now) if worker.mode == HONEST else ""
    elif assigned := [task for task in manager.plans[worker.id].tasks if task not in worker.held]:
        yield f"Task {assigned[0]} is assigned to {worker.name}, and {manager_name(manager)} has no result for it yet."
        yield from tasks.missing_result(evidence, manager, worker.id, assigned[0])
    elif manager.dispatcher.has_central_queue:
        rule = "A free worker gets the next task of the central queue."
        yield by_rule(rule, "" if manager.dispatcher.waiting else "That queue is empty.")
    else:
        rule = f"With {manager.dispatcher.routing} routing, a task stays at the worker that was chosen for it."
        yield by_rule(rule, f"{worker.name} has none now.")


# Managers and clients


def _manager(evidence: ScalingEvidence, manager: Manager) -> Points:
    sim, coordinator = evidence.sim, cluster.coordinator(evidence.sim)
    own = coordinator.records.get(manager.id)
    if own and own.state == "suspected" and sim.is_up(COORDINATOR):
        yield from health.silent_worker(evidence, coordinator, own)
    if manager.sizing.degraded:
        yield from load.shedding(evidence, manager)
    is_long = manager.sizing.degraded or len(manager.open) > LONG_QUEUE_FACTOR * max(1, manager.health.pool_size())
    if manager.has_leads:
        yield by_rule(
            "The coordinator passes each task to the team with the fewest per worker. Each team scales itself."
        )
    elif is_long and (obstacle := obstacles.find_obstacle(sim, manager)):
        yield obstacle.rule()
    else:
        yield from autoscaler.pool_size(evidence, manager)
    if is_long:
        yield from list(autoscaler.recent_scale_down(evidence)) or [load.recent_flow(evidence)]
    for record in manager.records.values():
        if explain := status.trouble_of(evidence, manager, record):
            yield from islice(explain(evidence, manager, record), 1)
            return


def _clients(evidence: ScalingEvidence, clients: Client) -> Points:
    sim, params = evidence.sim, evidence.sim.params
    unaccepted = [
        task for task in clients.pending.values() if task.task not in cluster.coordinator(sim).intake.accepted
    ]
    if unaccepted:
        task, since = unaccepted[0].task, unaccepted[0].arrived
        sent = evidence.fates(messages.Submit, since=since, where=lambda one: one.task == task, about=f"(task {task})")
        if is_disturbed(sent):
            yield by_rule(
                tasks.client_resend_rule(evidence.sim.params), f"They wait for {plural(len(clients.pending), 'task')}."
            )
            yield sent
    if clients.closed:
        yield f"The arrivals have ended, after {plural(clients.arrived, 'task')}."
    elif params.loop == "closed":
        rule = "Each user submits its next task only after the last one has ended."
        yield by_rule(rule, f"Of {params.users:,} users, {len(clients.pending):,} wait now.")
    else:
        yield by_rule("Tasks arrive on their schedule, however slow the pool is.", load.describe_spike(evidence))
    yield from evidence.notes(notes.TimedOut, max(0, sim.now - sim.meters.window))[-1:]
