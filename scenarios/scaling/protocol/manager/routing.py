"""The routing rules that compare the plans of workers. `now` is the true time, and `slack` the dispatcher's, in µs."""

from bisect import insort
from collections.abc import Sequence

from engine.base.duration import NEVER
from engine.base.streams import Stream
from engine.runtime.context import Context
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import Task, WorkerPlan


def least_loaded(workers: Sequence[WorkerPlan], now: int, slack: int) -> WorkerPlan:
    """Return the worker with the fewest tasks. The first to be free wins a tie."""
    return min(workers, key=lambda worker: (worker.load(now, slack), worker.free_at))


def least_loaded_team(leads: Sequence[WorkerPlan]) -> WorkerPlan:
    """Return the lead with the fewest tasks per worker."""
    return min(leads, key=lambda lead: (len(lead.tasks) * 1000 // max(1, lead.capacity), lead.id))


def earliest_to_finish(
    ctx: Context, params: ScalingParams, workers: Sequence[WorkerPlan], task: Task, now: int, slack: int
) -> WorkerPlan:
    """Return the worker that is predicted to finish `task` first. Record a note if another has fewer tasks.

    The plan of a worker with an overdue result is unreliable, so that worker is the last choice.
    """
    candidates = [worker for worker in workers if not worker.is_behind(now, slack)] or workers
    best = min(candidates, key=lambda worker: worker.predict_end(params, task, now))
    other = least_loaded(candidates, now, slack)
    if other.load(now, slack) < best.load(now, slack):
        time, other_time = best.predict_end(params, task, now) - now, other.predict_end(params, task, now) - now
        ctx.note(notes.Predicted(task.id, best.name, time, other.name, other_time))
    return best


def best_of_sample(rng: Stream, workers: Sequence[WorkerPlan], choices: int, now: int, slack: int) -> WorkerPlan:
    """Return the least loaded of d = `choices` random workers (Mitzenmacher 2001). The first one drawn wins a tie."""
    drawn: list[int] = []  # ascending
    best = workers[0]
    best_load = NEVER
    for draw in range(min(choices, len(workers))):
        index = rng.below(len(workers) - draw)
        for earlier in drawn:  # sample without replacement
            index += index >= earlier
        insort(drawn, index)
        load = workers[index].load(now, slack)
        if load < best_load:
            best = workers[index]
            best_load = load
    return best
