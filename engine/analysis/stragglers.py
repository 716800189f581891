"""Finds agents that are too slow to finish the number of tasks that `WorkDetector` needs to compare."""

from __future__ import annotations

import math
from collections import Counter, defaultdict, deque
from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from engine.analysis.detector import Report, TraceDetector
from engine.analysis.outliers import DurationTail
from engine.analysis.unfinished import UnfinishedRequests
from engine.analysis.window import TracePoint, Window, origin_of, timer_kind
from engine.analysis.work import MIN_COMPARED, SLOW_RATIO, Activity
from engine.base.duration import brief_duration, seconds
from engine.base.plural import plural
from engine.runtime.events import MESSAGE, SENT, TARGET, TIME, Event

if TYPE_CHECKING:
    from engine.simulation import Simulation

KEPT_DURATIONS = 200  # of each activity
LATEST_TASKS = 3  # of one agent, which are judged together
MAX_SUSPECTS = 3  # of one activity in one window
KEPT_WINDOWS = 8  # for which an agent that has left is judged, while its peers finish more tasks to compare with
MIN_SURPRISE = 12.0  # a healthy agent takes this long with a probability of exp(-12)
MIN_FINAL_SURPRISE = 7.0  # for the last tasks of an agent that has left; there are far fewer of those
RECOVERY_DELAYS = 20  # message delays for which a healthy agent may get outdated requests, as during a rebalance
MAX_SIZED_RATIO = 1.5  # a task may take this multiple of the time that its size predicts
EXTRA_TASK_PENALTY = 2.0  # the surprise that a further task must exceed to add to the evidence


class WorkItem(NamedTuple):
    """A piece of work, and the time in µs that it took or has taken so far."""

    activity: Activity
    timer: Event
    duration: int

    def __deepcopy__(self, memo: dict[int, object]) -> WorkItem:
        return self  # it is immutable, and a copy of the analyzer holds many


class Stragglers(TraceDetector):
    """Reports an agent whose latest tasks, finished or not, take far longer than the finished tasks of its peers.

    Work that is cancelled leaves no event. It shows as a series of requests of which the agent finishes none.
    """

    def __init__(self, sim: Simulation) -> None:
        # The agent and the duration of finished tasks.
        self._durations: dict[Activity, deque[tuple[int, int]]] = defaultdict(partial(deque, maxlen=KEPT_DURATIONS))
        self._latest: dict[int, list[WorkItem]] = defaultdict(list)  # the latest finished tasks of each agent
        self._running: dict[int, Event] = {}  # the oldest work timer of each agent at the end of the last window
        self._gone: Counter[int] = Counter()  # the windows since each agent of `_latest` left
        self._unfinished = UnfinishedRequests()
        self._limits: dict[Activity, float] = {}  # the duration below which a task needs no closer look

    def read(self, window: Window) -> Iterator[Report]:
        if not window.occupying:
            return
        if window.follows_gap:
            self._latest.clear()
            self._running.clear()
            self._gone.clear()
            self._unfinished.keep_only(())
        self._add_finished_work(window)
        self._limits = {
            activity: SLOW_RATIO * sum([duration for _, duration in durations]) / len(durations)
            for activity, durations in self._durations.items()
        }
        self._add_departures(window)
        self._running = {
            ctx.id: ctx.timers[next(iter(ctx.works))] for ctx in window.sim.lifecycle.contexts if ctx.works
        }
        self._add_requests(window)
        yield from self._find_long_tasks(window)
        yield from self._find_unfinished_requests(window)

    def _add_finished_work(self, window: Window) -> None:
        finishers = set()
        for timer, activity in zip(window.timers, window.timer_kinds, strict=True):
            if activity not in window.occupying:
                continue
            agent, duration = timer[TARGET], timer[TIME] - timer[SENT]
            self._durations[activity].append((agent, duration))
            self._latest[agent].append(WorkItem(activity, timer, duration))
            finishers.add(agent)
        for agent in finishers:
            self._running.pop(agent, None)
            del self._latest[agent][:-LATEST_TASKS]

    def _add_departures(self, window: Window) -> None:
        """Count the unfinished work of an agent up to its departure, and forget agents that left long ago."""
        left = window.sim.lifecycle.left
        for agent in [agent for agent in self._running if agent in left]:
            task = _task_of(window, self._running[agent], window.sim.lifecycle.departures[agent])
            self._latest[agent] = [*self._latest.get(agent, ()), task][-LATEST_TASKS:]
        for agent in [agent for agent in self._latest if agent in left]:
            self._gone[agent] += 1
            if self._gone[agent] > KEPT_WINDOWS:
                del self._latest[agent], self._gone[agent]

    def _add_requests(self, window: Window) -> None:
        """Follow the requests of the agents that are still judged."""
        self._unfinished.keep_only(self._latest)
        self._unfinished.read(window)
        for agent in self._unfinished.agents:
            self._latest.setdefault(agent, [])

    def _find_long_tasks(self, window: Window) -> Iterator[Report]:
        latest = dict(self._latest)
        for agent, timer in self._running.items():
            task = _task_of(window, timer, window.sim.now)
            latest[agent] = [*latest.get(agent, ()), task][-LATEST_TASKS:]
        for activity, limit in self._limits.items():
            suspects = [
                (longest, agent)
                for agent, tasks in latest.items()
                if tasks
                and tasks[-1].activity == activity
                and (longest := max([task.duration for task in tasks])) > limit
            ]
            for _, agent in sorted(suspects)[-MAX_SUSPECTS:]:
                yield from self._judge(window, agent, [task for task in latest[agent] if task.activity == activity])

    def _judge(self, window: Window, agent: int, tasks: list[WorkItem]) -> Iterator[Report]:
        """Report `agent` if the last few of `tasks` are together too long to be chance."""
        tail = self._peer_tail(agent, tasks[-1].activity)
        if tail is None or agent in window.slow_agents:
            return
        surprises = [tail.surprise(task.duration) - EXTRA_TASK_PENALTY for task in tasks]
        surprise, first = max(
            [(math.fsum(surprises[first:]) + EXTRA_TASK_PENALTY, first) for first in range(len(tasks))]
        )
        if surprise < min_surprise(window, agent):
            return
        duration = max([task.duration for task in tasks[first:]])
        if duration <= MAX_SIZED_RATIO * window.expected_work.get((agent, tasks[-1].activity), 0):
            return  # the task is large
        problem = f"a task has taken {brief_duration(duration)}"
        evidence = {"work_time": seconds(duration), "tasks": len(tasks) - first}
        yield _report(window, agent, origin_of(tasks[first].timer), problem, tail, evidence)

    def _find_unfinished_requests(self, window: Window) -> Iterator[Report]:
        recovery = RECOVERY_DELAYS * window.typical_delay
        for agent, activity, first, count in self._unfinished.unlikely_backlogs():
            if agent in window.slow_agents:
                continue
            waited = window.sim.lifecycle.departures.get(agent, window.sim.now) - first.time
            tail = self._peer_tail(agent, activity) if waited > max(self._limits[activity], recovery) else None
            if tail is not None and tail.surprise(waited) >= min_surprise(window, agent):
                problem = f"it got {plural(count, 'task')} and finished none in {brief_duration(waited)}"
                evidence = {"work_time": seconds(waited), "unfinished": count}
                yield _report(window, agent, first, problem, tail, evidence)

    def _peer_tail(self, agent: int, activity: Activity) -> DurationTail | None:
        """Return the distribution of the other agents' work, or None if they have finished too little."""
        durations = sorted([duration for peer, duration in self._durations[activity] if peer != agent and duration])
        return DurationTail(durations) if len(durations) >= MIN_COMPARED else None


def min_surprise(window: Window, agent: int) -> float:
    """Return the surprise above which the work of `agent` is too slow to be chance."""
    return MIN_FINAL_SURPRISE if agent in window.sim.lifecycle.left else MIN_SURPRISE


def _task_of(window: Window, timer: Event, now: int) -> WorkItem:
    """Return the task of the work `timer` as it is at the time `now`."""
    activity = window.roles[timer[TARGET]], timer_kind(timer[MESSAGE])
    return WorkItem(activity, timer, min(now, timer[TIME]) - timer[SENT])


def _report(
    window: Window, agent: int, start: TracePoint, problem: str, tail: DurationTail, evidence: dict[str, float]
) -> Report:
    if agent not in window.sim.lifecycle.left:
        window.slow_agents[agent] = start
    text = (
        f"{window.sim.names[agent]} is slow: {problem}, "
        f"while a typical {window.roles[agent]} needs {brief_duration(tail.median)} for one."
    )
    evidence = {**evidence, "peer_work_time": seconds(tail.median)}
    return ("slow", agent), window.finding("anomaly", [agent], start, text, type="slow", **evidence)
