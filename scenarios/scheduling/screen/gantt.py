"""Builds the Gantt chart from the recorded runs and the scheduler's plan. Times are µs."""

from collections import defaultdict
from collections.abc import Sequence
from itertools import count, islice
from statistics import fmean
from typing import Literal

from engine.base.duration import SECOND, ceil_div
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Gantt, GanttBar, GanttDeadline, GanttRow
from engine.views.stopped import running_periods, stopped_label
from scenarios.common import busy_time
from scenarios.common.tasks import Task
from scenarios.scheduling.commentary.stories import LostTask
from scenarios.scheduling.protocol.fleet import Fleet
from scenarios.scheduling.protocol.messages import SCHEDULER
from scenarios.scheduling.protocol.params import SchedulingParams, parse_periodic
from scenarios.scheduling.protocol.records import TaskRecord
from scenarios.scheduling.protocol.worker import RUN, Worker
from scenarios.scheduling.queries import cluster, history
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.history import CHARTED_WORKERS, Outcome
from scenarios.scheduling.queries.run import SchedulingRun

POLICY_TITLES = {"edf": "earliest deadline first", "fifo": "first in, first out", "heft": "earliest finish time (HEFT)"}
KEY_PREFIX = "task "
TASKS_PER_WINDOW = 10  # the time axis is this many mean task sizes long
SCROLL_STEPS = 10  # per window
FUTURE_STEPS = 3  # of them lie after the current time
MAX_QUEUED = 40  # tasks shown of one queue
TONES: tuple[Tone, ...] = ("blue", "violet", "accent", "rose")  # they only tell neighbouring tasks apart

BarState = Literal["run", "planned", "lost"]


def worker_status(sim: SchedulingRun, worker: Worker) -> tuple[str, str, Tone]:
    """Return what a worker is doing, or what the scheduler holds against it, with its row's category and tone."""
    record = scheduler_of(sim).workers.get(worker.id)
    if worker.id in sim.lifecycle.left:
        return "left", "", "dim"
    if record is not None and record.state != "active":
        return ("silent", "", "bad") if record.state == "dead" else ("suspended", "", "warn")
    if worker.task is None:
        return "idle", "", "dim"
    return (f"runs {worker.task.id}", "runs", "plain") if worker.started_at is not None else ("fetching", "", "dim")


def gantt_chart(sim: SchedulingRun, window: int, selected: str = "") -> Gantt:
    """Return a row for each worker or periodic task. The `selected` task, or else a story's, has its own colour."""
    scheduler = scheduler_of(sim)
    now = cluster.elapsed(sim)
    step = window // SCROLL_STEPS
    future = 0 if scheduler.is_finished or (_is_known_in_advance(sim) and now < window) else FUTURE_STEPS * step
    start = max(0, ceil_div(now + future - window, step) * step)
    workers = [agent for agent in sim.agents[1 : 1 + CHARTED_WORKERS] if isinstance(agent, Worker)]
    story = sim.fault_log.stories.current
    subject = selected or (story.subject.id if isinstance(story, LostTask) else "")
    bars = _bars(sim, workers, start, subject)
    title = POLICY_TITLES.get(scheduler.policy, f"{scheduler.policy} schedule")
    if sim.params.minimizes_cost and scheduler.policy != "work-stealing":
        title += ", preferring cheap workers"
    if late := _count_late_results(sim, start, now):
        title += f"; {plural(late, 'result')} not received in time"
    if isinstance(story, LostTask) and not selected:
        title = f"following {story.task}; {title}"
    if sim.params.source == "periodic" and len(sim.agents) == 2:
        return Gantt(title, _periodic_rows(sim, bars[1], now), start, start + window, now, scheduler=SCHEDULER)
    rows = []
    for worker in workers:
        own = bars[worker.id]
        # A task's deadline is in the row of the worker that has it now, or that completed it.
        kept = {record.number: record for record, bar in own if bar.state != "lost"}
        deadlines = _deadlines([one for one in kept.values() if one.task.assignee in (None, worker.id)], now)
        note, _, tone = worker_status(sim, worker)
        if worker.id not in sim.lifecycle.left and (stopped := stopped_label(sim, worker.id)):
            note, tone = stopped
        rows.append(GanttRow(worker.name, tuple(bar for _, bar in own), deadlines, worker.id, note, tone))
    waiting = [record for record in scheduler.tasks.values() if record.is_ready and record.task.status == "pending"]
    note = f"{len(waiting):,} ready" if waiting else "empty"
    if not sim.is_up(SCHEDULER) and (unfinished := cluster.unfinished(sim)):
        note = f"{unfinished:,} waiting"
    rows.append(GanttRow("queue", (), _deadlines(waiting[:MAX_QUEUED], now), note=note, has_bars=False))
    return Gantt(title, tuple(rows), start, start + window, now, len(sim.agents) - 1 - len(workers), SCHEDULER)


def _count_late_results(sim: SchedulingRun, since: int, now: int) -> int:
    """Count the tasks that workers finished in time after `since` (µs), but that missed their deadlines anyway."""
    records = _records_by_number(sim)
    return len(
        {
            run.number
            for run in history.recent_runs(sim)
            if run.end >= since and run.outcome == Outcome.FINISHED and (record := records.get(run.number))
            if record.task.is_late(record.finished_at or now) and not record.task.is_late(run.end)
        }
    )


def _records_by_number(sim: SchedulingRun) -> dict[int, TaskRecord]:
    scheduler = scheduler_of(sim)
    return {record.number: record for record in scheduler.tasks.values()} | scheduler.completed


def _is_known_in_advance(sim: SchedulingRun) -> bool:
    return sim.params.source in ("file", "dag", "assignment") and not sim.scenario.is_endless


def window_length(params: SchedulingParams, fleet: Fleet, file_tasks: Sequence[Task]) -> int:
    """Return the length of the time axis: 1, 1.5, 2, 3, 4, 5, 6 or 8 times a power of ten."""
    if params.source == "periodic":
        periods = [task.period for task in parse_periodic(params.periodic)]
        wanted = min(3.0 * max(periods), 30.0 * min(periods))
    elif params.source == "assignment":
        wanted = SECOND if params.policy == "optimal" else 3 * SECOND
    else:
        size = fmean(task.size for task in file_tasks) if file_tasks else params.size * SECOND
        wanted = TASKS_PER_WINDOW * size / fmean(fleet.speeds)
    lengths = (factor * 10**power for power in count(1) for factor in (10, 15, 20, 30, 40, 50, 60, 80))
    return int(next(length for length in lengths if length >= wanted))


def _bars(
    sim: SchedulingRun, workers: list[Worker], since: int, subject: str
) -> dict[int, list[tuple[TaskRecord, GanttBar]]]:
    """Return the bars of each worker that end after `since`, with their tasks: past, current and then planned ones."""
    scheduler = scheduler_of(sim)
    records = _records_by_number(sim)
    bars: dict[int, list[tuple[TaskRecord, GanttBar]]] = defaultdict(list)

    def add(worker: int, record: TaskRecord, start: int, end: int, state: BarState, *, has_label: bool = True) -> None:
        task = record.task
        label = task.id if has_label else ""
        shade = task.priority if sim.params.source == "periodic" else record.number  # a periodic task's jobs share one
        tone = "warn" if task.id == subject else TONES[shade % len(TONES)]
        for period in running_periods(sim, worker, start, end):
            bar = GanttBar(KEY_PREFIX + task.id, label, *period, state, tone, task.deadline, worker)
            bars[worker].append((record, bar))

    for run in history.recent_runs(sim):
        if run.end >= since and run.number in records:
            add(run.worker, records[run.number], run.start, run.end, "lost" if run.outcome == Outcome.LOST else "run")
    for worker in workers:
        free_at = sim.now
        start, number = busy_time.busy_since(sim).get(worker.id, (0, 0))
        if number in records:
            free_at += worker.ctx.remaining_work(RUN) * worker.ctx.slowness // 1000
            is_lost = not sim.is_up(worker.id) and records[number].task.assignee != worker.id
            add(worker.id, records[number], start, sim.now, "lost" if is_lost else "run")
            add(worker.id, records[number], sim.now, free_at, "planned", has_label=False)
        elif (known := scheduler.workers.get(worker.id)) and known.task and known.task != worker.finished:
            run_time = known.spec.run_time(scheduler.tasks[known.task].task)  # it waits for inputs
            free_at = max(free_at, known.free_at)
            if free_at > sim.now:
                add(worker.id, scheduler.tasks[known.task], max(sim.now, free_at - run_time), free_at, "planned")
        for queued in islice(scheduler.queues.queue_of(worker.id), MAX_QUEUED):
            record = scheduler.tasks[queued.task]
            start = max(free_at, queued.start)
            free_at = start + scheduler.workers[worker.id].spec.run_time(record.task)
            add(worker.id, record, start, free_at, "planned")
    return bars


def _deadlines(records: list[TaskRecord], now: int) -> tuple[GanttDeadline, ...]:
    deadlines = []
    for record in records:
        task, finished_at = record.task, record.finished_at
        if task.deadline is None:
            continue
        state: Literal["open", "met", "missed"] = "open" if finished_at is None else "met"
        if task.is_late(now if finished_at is None else finished_at):
            state = "missed"
        deadlines.append(GanttDeadline(KEY_PREFIX + task.id, task.id, task.deadline, state))
    return tuple(deadlines)


def _periodic_rows(sim: SchedulingRun, bars: list[tuple[TaskRecord, GanttBar]], now: int) -> tuple[GanttRow, ...]:
    """Return a row for each periodic task, and one for the tasks that the user has submitted."""
    tasks = parse_periodic(sim.params.periodic)
    notes = {f"T{n}": f"{one.execution / SECOND:g}/{one.period / SECOND:g}" for n, one in enumerate(tasks, 1)}
    bars_of: dict[str, list[GanttBar]] = defaultdict(list)
    jobs_of: dict[str, dict[int, TaskRecord]] = defaultdict(dict)
    for record, bar in bars:
        bars_of[_row_name(record)].append(bar)
        jobs_of[_row_name(record)][record.number] = record
    for record in islice(scheduler_of(sim).tasks.values(), MAX_QUEUED * len(tasks)):
        jobs_of[_row_name(record)][record.number] = record
    return tuple(
        GanttRow(name, tuple(bars_of[name]), _deadlines(list(jobs_of[name].values()), now), note=notes.get(name, ""))
        for name in dict.fromkeys([*notes, *jobs_of])
    )


def _row_name(record: TaskRecord) -> str:
    name, is_job, _ = record.task.id.partition(".")
    return name if is_job else "extra"
