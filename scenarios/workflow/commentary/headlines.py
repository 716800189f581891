"""The status line of the workflow scenario, and the phrase that says what a state is doing."""

from collections.abc import Iterator

from engine.base.duration import SECOND
from engine.base.plural import abbreviate_list, plural
from engine.base.viewdata.main_view import Countdown, Wait
from engine.base.viewdata.panes import Headline
from engine.declarations.decorators import one_of
from engine.declarations.obstacles import Obstacle, Reach
from engine.declarations.stories import obstacle_of
from engine.views.parts.countdowns import soonest, status_texts, timer_countdown
from scenarios.common.coordinator import missing_coordinator, suggested_repair
from scenarios.common.silence import can_exchange, is_silent
from scenarios.workflow.protocol.asl.execution import Execution, Thread
from scenarios.workflow.protocol.messages import ORCHESTRATOR, SERVICE
from scenarios.workflow.protocol.notes import long_duration
from scenarios.workflow.protocol.worker import Worker
from scenarios.workflow.queries.cluster import orchestrator_of, stopped_agent
from scenarios.workflow.queries.run import WorkflowRun

OUTAGE_RANK = 45
OLDER_DEFINITION_RANK = 40
WAITING_RANK = 25


def _lease_headline(sim: WorkflowRun, worker: int) -> Iterator[Headline]:
    """Yield the time until the orchestrator takes back the task of the silent `worker`."""
    orchestrator = orchestrator_of(sim)
    lease = orchestrator.leases[worker]
    check = timer_countdown(orchestrator, "check workers")
    if check is None or not sim.is_up(ORCHESTRATOR):
        return
    remaining = orchestrator.time_until_dead(worker, check.remaining)
    timers = (
        Countdown(remaining, remaining + orchestrator.ctx.steady - lease.heard_at),
        timer_countdown(orchestrator, ("miss heartbeat", lease.task.token)),
    )
    wait = soonest([Wait((f"{lease.task.state} times out in",), timer) for timer in timers if timer])
    yield Headline(status_texts(f"{sim.names[worker]} is silent", wait), "warn", OUTAGE_RANK)


def headlines(sim: WorkflowRun) -> Iterator[Headline]:
    """Yield what the executions wait for, unless that is an obstacle."""
    orchestrator = orchestrator_of(sim)
    running, queued = len(orchestrator.running), len(orchestrator.queue.tasks)
    text = orchestrator.definition.text
    if older := [execution.name for execution in orchestrator.running.values() if execution.definition.text != text]:
        yield Headline((f"Still on an earlier definition: {abbreviate_list(older)}",), "warn", OLDER_DEFINITION_RANK)
    if obstacle_of(sim):
        return
    if silent := [worker for worker in orchestrator.leases if is_silent(sim, worker, ORCHESTRATOR)]:
        yield from _lease_headline(sim, min(silent, key=lambda worker: orchestrator.leases[worker].heard_at))
    elif queued and not orchestrator.leases:
        yield Headline(describe_queue(sim), "warn", OUTAGE_RANK)
    elif running and not orchestrator.leases and not orchestrator.polls:
        execution = next(iter(orchestrator.running.values()))
        thread = next(reversed(execution.threads.values()))
        text = f"{execution.name}: {thread.state} {activity(sim, execution, thread)}"
        yield Headline((text,), "accent", WAITING_RANK)


def activity(sim: WorkflowRun, execution: Execution, thread: Thread) -> str:
    """Describe what `thread` is doing, as a phrase that follows the name of its state."""
    orchestrator = orchestrator_of(sim)
    if (stopped := stopped_agent(sim, thread)) is not None:
        return f"waits for {sim.names[stopped]}"
    if (worker := orchestrator.holders.get(thread.token)) is not None:
        is_running = one_of(Worker, sim, worker).is_running(thread.token)
        return f"{'on' if is_running else 'assigned to'} {sim.names[worker]}"
    if poll := orchestrator.polls.get(thread.token):
        return f"has {poll.yes} of {poll.quorum} votes"
    if "callback" in thread.timers:
        return f"awaits token {thread.token}"
    for purpose, verb in (("retry", "retries in"), ("wait", "ends in")):
        if purpose in thread.timers:
            remaining = max(0, execution.timers[thread.id, purpose] - orchestrator.ctx.steady)
            return f"{verb} {long_duration(remaining - remaining % (SECOND // 10))}"
    return "is queued"


def is_cut_off_from_service(sim: WorkflowRun, worker: int) -> bool:
    """Return whether `worker` cannot get an answer from the service, while its heartbeats renew its lease."""
    is_calling = one_of(Worker, sim, worker).outcome is None
    return is_calling and can_exchange(sim, worker, ORCHESTRATOR) and not can_exchange(sim, worker, SERVICE)


def obstacles(sim: WorkflowRun) -> Iterator[Obstacle]:
    """Yield what keeps the executions from advancing until a repair."""
    orchestrator, workers = orchestrator_of(sim), [worker.id for worker in sim.alive(Worker)]
    effect = "a restart replays the history of each execution"
    if sim.lifecycle.is_frozen(ORCHESTRATOR):
        effect = "no execution advances"
    yield from missing_coordinator(sim, ORCHESTRATOR, "orchestrator", effect, peers=workers, peer_noun="worker")
    effect = "workers repeat their calls"
    yield from missing_coordinator(sim, SERVICE, "service", effect, peers=workers, peer_noun="worker")
    if callers := tuple([worker for worker in orchestrator.leases if is_cut_off_from_service(sim, worker)]):
        yield Obstacle(Reach.SOME, lambda: _describe_callers(sim, callers), None, callers, suggested_repair(sim))
    if orchestrator.queue.tasks and not orchestrator.leases:
        dead = filter(orchestrator.is_declared_dead, workers)
        if not any(can_exchange(sim, worker, ORCHESTRATOR) for worker in dead):  # such a worker is about to return
            yield Obstacle(Reach.SOME, lambda: describe_queue(sim))


def describe_queue(sim: WorkflowRun) -> tuple[str, ...]:
    """Return the texts about the queued tasks, while no worker has a task."""
    brief = f"{plural(len(orchestrator_of(sim).queue.tasks), 'task')} queued"
    return f"{brief}; no available worker can run them", brief


def _describe_callers(sim: WorkflowRun, workers: tuple[int, ...]) -> tuple[str, ...]:
    names = abbreviate_list([sim.names[worker] for worker in workers])
    return f"{names} cannot call the service", "Calls miss the service"
