"""The views of the scheduling scenario: the status line, the agent rows and the main view."""

from collections.abc import Iterator
from heapq import nsmallest
from itertools import islice

from engine.base.duration import SECOND, brief_duration
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.formatting import format_decimal, format_percent
from engine.base.viewdata.main_view import BarRow, Bars, MainViewPart, StageView, Wait, Words
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.views.parts.countdowns import status_texts
from engine.views.rows import row_of
from engine.views.stopped import running
from scenarios.common.coordinator import is_unreachable
from scenarios.common.silence import is_silent, silence_countdown
from scenarios.scheduling.checks import theory
from scenarios.scheduling.protocol.fleet import Fleet
from scenarios.scheduling.protocol.messages import SCHEDULER
from scenarios.scheduling.protocol.notes import Stole
from scenarios.scheduling.protocol.params import parse_periodic
from scenarios.scheduling.protocol.policies import ListScheduling
from scenarios.scheduling.protocol.records import TaskRecord
from scenarios.scheduling.protocol.worker import Worker
from scenarios.scheduling.queries import cluster, history
from scenarios.scheduling.queries.arrivals import unadmitted
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.history import CHARTED_WORKERS
from scenarios.scheduling.queries.run import SchedulingRun
from scenarios.scheduling.screen.details import detail
from scenarios.scheduling.screen.gantt import KEY_PREFIX, gantt_chart, worker_status

LISTED_TASKS = 30
LISTED_STEALS = 4
SILENT_RANK = 40
OVERDUE_RANK = 25


def headlines(sim: SchedulingRun) -> Iterator[Headline]:
    """Yield a status line if a silent worker has a task, or tasks are overdue."""
    if not is_unreachable(sim, SCHEDULER, scheduler_of(sim).workers):
        yield from _reassignment(sim)
    if overdue := cluster.overdue(sim):
        brief = f"{plural(overdue, 'task')} overdue"
        yield Headline((f"{brief}, of {cluster.unfinished(sim):,} unfinished", brief), "warn", OVERDUE_RANK)


def _reassignment(sim: SchedulingRun) -> Iterator[Headline]:
    """Yield the time until the scheduler declares dead the busy worker that has been silent for longest."""
    scheduler, params = scheduler_of(sim), sim.params
    busy = [worker for worker in scheduler.workers.values() if worker.task and worker.state != "dead"]
    silent = [worker for worker in busy if is_silent(sim, worker.id, SCHEDULER)]
    if worker := max(silent, key=lambda worker: worker.missed, default=None):
        limit, period = params.max_missed, params.heartbeat_us
        if timer := silence_countdown(
            sim, scheduler, "check workers", missed=worker.missed, limit=limit, period=period
        ):
            wait = Wait((f"{worker.task} is reassigned in",), timer)
            yield Headline(status_texts(f"{sim.names[worker.id]} is silent", wait), "warn", SILENT_RANK)


def agent_row(sim: SchedulingRun, agent: Agent, fleet: Fleet) -> AgentRow:
    """Return the agent's row in the Agents pane."""
    if not isinstance(agent, Worker):
        return row_of(sim, agent, f"{len(scheduler_of(sim).tasks):,} open", tone="accent", category="open")
    spec = fleet.spec(agent.id)
    state, category, tone = worker_status(sim, agent)
    busy = min(1.0, history.busy_time_of(sim, agent.id) / max(1, cluster.elapsed(sim)))
    cells = {
        "busy": f"{busy:.0%}",
        "speed": f"{spec.speed:g}",
        "price": f"{spec.price:g}",
        "capabilities": "+".join(spec.capabilities),
    }
    return row_of(sim, agent, state, cells, tone=tone, category=category)


def node_style(sim: SchedulingRun, agent: Agent) -> tuple[Tone, str]:
    """Return the agent's tone and label in the network diagram."""
    if not isinstance(agent, Worker):
        return "accent", ""
    return ("good", "") if agent.task else ("dim", "")


def main_view(sim: SchedulingRun, fleet: Fleet, window: int, selected: str) -> StageView:
    """Return the Gantt chart, above the queue and a part that suits the workload and the policy."""
    parts: tuple[MainViewPart, ...]
    if sim.params.source == "periodic" and theory.is_textbook_model(sim.params, fleet.specs(sim.params.workers)):
        parts = (_analysis(sim), _queue(sim))
    elif scheduler_of(sim).policy == "work-stealing":
        parts = (_steals(sim), _queue(sim))
    elif sim.params.source == "assignment":
        parts = (_run_times(sim, fleet), _queue(sim))
    else:
        parts = (_costs(sim, fleet), _queue(sim))
    task = selected.removeprefix(KEY_PREFIX) if selected.startswith(KEY_PREFIX) and detail(sim, selected) else ""
    view = StageView("Gantt chart", (gantt_chart(sim, window, task), *parts))
    return view.following(selected) if task else view


def _costs(sim: SchedulingRun, fleet: Fleet) -> Bars:
    workers = sim.agents[1 : 1 + CHARTED_WORKERS]
    rows = []
    for worker in workers:
        price = fleet.spec(worker.id).price
        cost = price * history.busy_time_of(sim, worker.id) / SECOND
        rows.append(BarRow(worker.name, cost, f"{format_decimal(cost):>6} at price {price:g}/s", agent=worker.id))
    return Bars("cost by worker", tuple(rows), others=len(sim.agents) - 1 - len(workers))


def _steals(sim: SchedulingRun) -> Words:
    """List the latest stolen tasks, newest first."""
    steals = ((note.time, note.data) for note in reversed(sim.trace.notes) if isinstance(note.data, Stole))
    lines: list[tuple[str, Tone]] = [
        (f"{time / SECOND:,.2f}s  {sim.names[steal.thief]} stole {steal.task} from {sim.names[steal.victim]}", "plain")
        for time, steal in islice(steals, LISTED_STEALS)
    ]
    return Words("latest steals", tuple(lines) or (("none", "dim"),))


def _run_times(sim: SchedulingRun, fleet: Fleet) -> Words:
    """Compare the run time of each worker's task with its run times on the other workers."""
    workers = running(sim, Worker)[:CHARTED_WORKERS]
    lines: list[tuple[str, Tone]] = []
    for worker in workers:
        if worker.task is None:
            lines.append((f"{worker.name}: idle", "dim"))
            continue
        times = {other.id: fleet.spec(other.id).run_time(worker.task) / SECOND for other in workers}
        text = f"{worker.name}: {worker.task.id} takes {times.pop(worker.id):.2f}s"
        elsewhere = f"; {min(times.values()):.2f}s to {max(times.values()):.2f}s on the others" if times else ""
        lines.append((text + elsewhere, "plain"))
    return Words("run times of the assigned tasks", tuple(lines))


def _queue(sim: SchedulingRun) -> Words:
    """List the ready tasks that have no worker, in the policy's order if it has one."""
    if not sim.is_up(SCHEDULER):
        return _waiting_for_scheduler(sim)
    scheduler = scheduler_of(sim)
    policy = scheduler.queues
    ready = [record for record in scheduler.tasks.values() if record.is_ready and record.task.status == "pending"]
    first = nsmallest(LISTED_TASKS, ready, key=policy.rank) if isinstance(policy, ListScheduling) else ready
    lines = [_queue_line(record, sim.now) for record in first[:LISTED_TASKS]]
    return Words(f"ready tasks: {len(ready):,}", tuple(lines) or (("none is waiting for a worker", "dim"),))


def _waiting_for_scheduler(sim: SchedulingRun) -> Words:
    """Count the unfinished tasks of a scheduler that has stopped."""
    records = scheduler_of(sim).tasks.values()
    pending = sum([record.task.status == "pending" for record in records])
    counts = {
        "arrived after it stopped": unadmitted(sim).tasks,
        "admitted, but not assigned": pending,
        "assigned, with no result received": len(records) - pending,
    }
    lines: list[tuple[str, Tone]] = [(f"{count:,} {text}", "plain") for text, count in counts.items() if count]
    if overdue := cluster.overdue(sim):
        lines.append((f"{plural(overdue, 'task')} overdue in total", "bad"))
    return Words(f"tasks waiting for the scheduler: {cluster.unfinished(sim):,}", tuple(lines) or (("none", "dim"),))


def _queue_line(record: TaskRecord, now: int) -> tuple[str, Tone]:
    task = record.task
    facts = [f"size {task.size / SECOND:.3g}s", f"priority {task.priority}"]
    if task.deadline is not None:
        facts.append("overdue" if task.is_late(now) else f"due at {task.deadline / SECOND:,.1f}s")
    if task.capabilities:
        facts.append(f"needs {'+'.join(task.capabilities)}")
    return f"{task.id}: {', '.join(facts)}", "bad" if task.is_late(now) else "plain"


def _analysis(sim: SchedulingRun) -> Words:
    """Compare the periodic tasks' utilization with the bounds, and give their worst response times."""
    tasks = parse_periodic(sim.params.periodic)
    needed = float(theory.utilisation(tasks))
    bound = theory.liu_layland_bound(len(tasks))
    lines: list[tuple[str, Tone]] = [
        (f"required utilization {format_percent(needed)}", "plain"),
        (f"guaranteed up to: rate-monotonic {format_percent(bound)}, EDF 100%", "dim"),
    ]
    policy = scheduler_of(sim).policy
    if policy in theory.FIXED_PRIORITY:
        for number, (task, response) in enumerate(zip(tasks, theory.response_times(tasks, policy), strict=True), 1):
            period = brief_duration(task.period)
            if response is None:
                lines.append((f"T{number}: can exceed its period of {period}", "bad"))
            else:
                lines.append((f"T{number}: responds within {brief_duration(response)} of {period}", "good"))
    return Words("schedulability", tuple(lines))
