"""Says what each agent of a pool does or waits for, for the Agents pane.

A worker is busy or idle as in its timeline. The coordinator is idle only after a long gap between tasks.
"""

from engine.base.duration import SECOND
from engine.base.plural import join_with_and, plural
from engine.base.viewdata.countdown_text import format_remaining
from engine.base.viewdata.formatting import format_decimal
from engine.base.viewdata.panes import CUT_OFF
from scenarios.common.silence import is_separated
from scenarios.common.wordings import Activity, cut_off, differs, ordinary, waits
from scenarios.scaling.protocol.client import Client
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.notes import format_tenths
from scenarios.scaling.protocol.records import NOTABLE_PACE, WorkerPlan, WorkerRecord
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster, waiting
from scenarios.scaling.queries.run import ScalingRun
from scenarios.scaling.screen.worker_status import running_status, worker_status

MAX_NAMED = 2  # workers that a manager waits for
IDLE_AFTER_US = 4 * SECOND  # without a task


def activities(sim: ScalingRun) -> dict[int, Activity]:
    """Return the activity of each agent by id. That of a stopped worker is what its manager believes."""
    found = {}
    for agent in map(sim.agent, sim.present()):
        if not sim.is_up(agent.id):
            if isinstance(agent, Worker):
                belief = worker_status(sim, agent).text
                found[agent.id] = ordinary(belief) if belief == "undetected" else differs(belief)
        elif isinstance(agent, Worker):
            activity = _worker(sim, agent)
            found[agent.id] = cut_off(activity) if is_separated(sim, agent.id, agent.manager) else activity
        elif isinstance(agent, Manager):
            activity = _manager(sim, agent)
            found[agent.id] = cut_off(activity) if is_separated(sim, agent.id, COORDINATOR) else activity
        elif isinstance(agent, Client):
            found[agent.id] = _clients(sim, agent)
    return found


def _clients(sim: ScalingRun, clients: Client) -> Activity:
    if is_separated(sim, clients.id, COORDINATOR):
        return differs(CUT_OFF, "cut off from the coordinator")
    if cluster.count_stranded(sim):
        count = cluster.count_unaccepted(sim)
        return waits(
            f"{plural(count, 'task')} not accepted yet",
            f"{plural(count, 'task')} unaccepted",
            f"{count:,} not accepted",
        )
    if cluster.all_arrived(sim):
        return ordinary("finished", "have submitted all tasks")
    return ordinary("submitting", "submit tasks")


def _manager(sim: ScalingRun, manager: Manager) -> Activity:
    late = {one.name: wait for one in manager.records.values() if (wait := waiting.lease_wait(sim, manager, one))}
    if late:
        count = plural(len(late), "team" if manager.has_leads else "worker")
        who = join_with_and(list(late)) if len(late) <= MAX_NAMED else count
        remaining = format_remaining(max(1, min([wait.timer.remaining for wait in late.values()])))
        return waits(f"waits for {who}, times out in {remaining}", f"waits for {who}", f"awaits {who}")
    if manager.sizing.degraded:
        return differs("saturated", "saturated, sheds load")
    queued = cluster.count_queued(sim) if manager.id == COORDINATOR else manager.dispatcher.waiting
    # At time 0, a manager that has not started has no records.
    if sim.now and not any(record.state == "ready" for record in manager.records.values()):
        return waits(f"has no ready worker, {queued:,} queued", f"no worker, {queued:,} queued", "no worker")
    if not manager.open and all(_is_idle(sim, one) for one in map(sim.agent, sim.present()) if isinstance(one, Worker)):
        return ordinary("idle", "has no task")
    if not manager.dispatcher.has_central_queue and not manager.dispatcher.waiting:
        return ordinary("routing", "routes tasks")
    texts = f"assigns tasks, {queued:,} queued", f"{plural(queued, 'task')} queued", f"{queued:,} queued"
    return ordinary("assigning", *texts)


def _worker(sim: ScalingRun, worker: Worker) -> Activity:
    status = running_status(sim, worker).text
    entry = cluster.find_record(sim, worker.id)
    if worker.status == "starting":
        remaining = worker.ready_at - sim.now
        texts = (f"starting, ready in {format_tenths(remaining)}", f"starting, {format_tenths(remaining)}")
        return ordinary("starting", *(texts if remaining > 0 else ()))
    if not sim.is_up(worker.manager):
        return waits(f"waits for {sim.names[worker.manager]}", f"awaits {sim.names[worker.manager]}")
    if entry is None:
        return differs("not in the pool", "runs, but is not in the pool", "not in pool")
    manager, record = entry
    if record.state == "starting":
        return differs(status, "ready, but not registered") if status == "unregistered" else ordinary("starting")
    if record.state in ("draining", "leaving"):
        return ordinary("draining", status)
    if trouble := _trouble(record, manager.plans[worker.id]):
        return trouble
    if worker.task is None:
        return ordinary("idle")
    return ordinary("busy", f"busy with task {worker.task.task}", f"busy, task {worker.task.task}")


def _is_idle(sim: ScalingRun, worker: Worker) -> bool:
    """Return whether `worker` has yet to get a task, or finished its last one long ago."""
    if worker.held:
        return False
    last = next(reversed(worker.finished.values()), None)
    return last is None or sim.now - (worker.started_at + last.worked) > IDLE_AFTER_US


def _trouble(record: WorkerRecord, plan: WorkerPlan) -> Activity | None:
    if record.state == "suspected":
        return differs("suspected", "suspected, its heartbeats are missing", "alive but suspected")
    if plan.stalled:
        tasks = [f"task {task} is overdue" for task in plan.tasks][:1]
        return differs("overdue", *tasks, "task overdue")
    if plan.pace >= NOTABLE_PACE:
        factor = f"{format_decimal(plan.pace / 1000)}x"
        return differs("slow", f"its tasks take {factor} as long", f"takes {factor} as long", f"takes {factor}")
    return None
