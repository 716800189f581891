"""Heterogeneous Earliest Finish Time (Topcuoglu, Hariri and Wu 2002).

HEFT sorts the tasks by upward rank. It then plans each task on the worker where it finishes first, using the idle
gaps between tasks that are already planned. Times are µs.
"""

from bisect import bisect_right
from collections import deque
from collections.abc import Sequence
from itertools import islice

from engine.base.duration import NEVER
from engine.base.streams import Stream
from scenarios.common.tasks import Task, dependency_order
from scenarios.scheduling.protocol.fleet import WorkerSpec
from scenarios.scheduling.protocol.params import SchedulingParams
from scenarios.scheduling.protocol.policies import Decision, Policy, Queued
from scenarios.scheduling.protocol.records import Output, TaskRecord, WorkerRecord


def upward_ranks(tasks: Sequence[Task], workers: Sequence[WorkerSpec]) -> dict[str, float]:
    """Return each task's mean run time, plus the longest path of transfers and mean run times that follows it."""
    ranks: dict[str, float] = {}
    longest_after: dict[str, float] = {}
    for task in reversed(dependency_order(tasks)):
        run_times = [worker.run_time(task) for worker in workers if worker.can_run(task)] or [task.size]
        ranks[task.id] = rank = sum(run_times) / len(run_times) + longest_after.get(task.id, 0.0)
        for dependency, transfer in task.dependencies:
            longest_after[dependency] = max(longest_after.get(dependency, 0.0), transfer + rank)
    return ranks


class Timeline:
    """The idle gaps of one worker in a plan, as (start, end) in order. The last gap never ends."""

    def __init__(self, free_from: int) -> None:
        self._gaps = [(free_from, NEVER)]

    def earliest_start(self, ready: int, duration: int) -> int:
        """Return the first time from `ready` on at which the worker is idle for `duration`."""
        for start, end in islice(self._gaps, self._gap_at(ready), None):
            if max(start, ready) + duration <= end:
                return max(start, ready)
        return max(self._gaps[-1][0], ready)

    def reserve(self, start: int, end: int) -> None:
        """Mark the worker as busy in an interval that `earliest_start` has found."""
        index = self._gap_at(start)
        gap_start, gap_end = self._gaps[index]
        self._gaps[index : index + 1] = [gap for gap in ((gap_start, start), (end, gap_end)) if gap[0] < gap[1]]

    def _gap_at(self, time: int) -> int:
        return bisect_right(self._gaps, time, key=lambda gap: gap[1])


class Heft(Policy):
    """Follows a HEFT plan. Tasks that become known later are planned after those that are already queued."""

    def __init__(self, params: SchedulingParams, tasks: dict[str, TaskRecord], workers: list[WorkerRecord]) -> None:
        super().__init__(params, tasks, workers)
        self.queues: dict[int, deque[Queued]] = {worker.id: deque() for worker in workers}
        self.planned_until = dict.fromkeys(self.queues, 0)

    def add(self, records: Sequence[TaskRecord], now: int) -> None:
        ranks = upward_ranks([record.task for record in records], [worker.spec for worker in self.workers])
        timelines = {worker.id: Timeline(self._free_from(worker, now)) for worker in self.workers}
        outputs = {worker.task: Output(worker.id, max(now, worker.free_at)) for worker in self.workers if worker.task}
        plan: dict[int, list[Queued]] = {}
        for record in sorted(records, key=lambda record: -ranks[record.task.id]):
            task = record.task
            candidates = self._candidates(record, outputs, plan)
            if not candidates:
                continue  # The scheduler plans again when another worker becomes active.
            offers = [self._offer(record, worker, timelines[worker.id], outputs) for worker in candidates]
            _, finish, start, worker_id = min(offers)
            timelines[worker_id].reserve(start, finish)
            outputs[task.id] = Output(worker_id, finish)
            plan.setdefault(worker_id, []).append(Queued(task.id, start))
            self.planned_until[worker_id] = max(self.planned_until[worker_id], finish)
        for worker_id, queued in plan.items():
            self.queues[worker_id] += sorted(queued, key=lambda item: item.start)

    def _free_from(self, worker: WorkerRecord, now: int) -> int:
        planned = self.planned_until[worker.id] if self.queues[worker.id] else 0
        return max(now, planned, worker.free_at if worker.task else 0)

    def _candidates(
        self, record: TaskRecord, outputs: dict[str, Output], plan: dict[int, list[Queued]]
    ) -> list[WorkerRecord]:
        """Return the workers on which a task may be planned; none if one of its dependencies has no place."""
        if any(task not in outputs and task not in record.inputs for task, _ in record.task.dependencies):
            return []
        capable = [worker for worker in self.workers if worker.spec.can_run(record.task)]
        if self.params.source == "assignment":  # the problem allows one task per worker
            return [worker for worker in capable if worker.id not in plan] or capable
        return capable

    def _offer(
        self, record: TaskRecord, worker: WorkerRecord, timeline: Timeline, outputs: dict[str, Output]
    ) -> tuple[float, int, int, int]:
        """Return (cost, finish, start, worker) for the task's earliest slot on `worker`. The least offer wins."""
        task = record.task
        duration = worker.spec.run_time(task) + self.params.round_trip_us
        start = timeline.earliest_start(max(task.arrival, record.inputs_ready(worker.id, outputs)), duration)
        counts_cost = self.params.minimizes_cost and not task.is_late(start + duration)
        return worker.spec.cost(task) if counts_cost else float("inf"), start + duration, start, worker.id

    def decide(self, now: int, rng: Stream) -> list[Decision]:
        decisions = []
        for worker in self.idle_workers():
            queue = self.queues[worker.id]
            if queue and self.tasks[queue[0].task].is_ready:
                decisions.append(Decision(self.tasks[queue.popleft().task], worker))
        return decisions

    def queue_of(self, worker: int) -> Sequence[Queued]:
        return self.queues.get(worker, ())
