"""The guide to the scheduling scenario."""

from collections.abc import Iterator
from functools import partial

from engine.base.viewdata.chart_guides import BAR_CHART, GANTT_CHART
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.scheduling.commentary.stories import LostTask, is_half_done
from scenarios.scheduling.queries.run import SchedulingRun

MAX_EXTRA_TASKS = 1000
LEAD_IN_TASKS = 20  # the mean task sizes for which `N` waits for the worker to be busy


def faults_to_try(sim: SchedulingRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    workers = names_of(sim, "worker")
    if len(workers) > 1:
        is_ready = partial(is_half_done, agent=sim.ids[workers[1]])
        lead_in = LeadIn(is_ready, LEAD_IN_TASKS * sim.params.size, f"the middle of a task on {workers[1]}")
        yield StoryStep(
            title="Crash a worker",
            command=f"crash {workers[1]}",
            effect=f"The scheduler declares {workers[1]} dead, and reassigns any task that it had.",
            causes=f"worker-dead about {workers[1]}",
            story=LostTask,
            lead_in=lead_in if sim.scenario.is_endless else None,
        )
        yield FaultToTry(
            title="Add a straggler",
            command=f"byzantine {workers[1]} straggler",
            effect=f"The scheduler suspends {workers[1]} for being slow.",
            causes=f"worker-slow about {workers[1]}",
        )
    if workers:
        yield FaultToTry(
            title="Overload the workers",
            command=f"submit {min(5 * len(workers), MAX_EXTRA_TASKS)}",
            effect="The workers cannot keep up, and deadlines are missed.",
            causes="submitted and finished-late 10 times",
        )


GUIDE = Guide(
    summary=(
        "A scheduler assigns tasks to workers by capability, priority and deadline. Workers run one task at a time "
        "and report their progress in heartbeats. The scheduler takes back the tasks of a worker that misses more "
        "than three heartbeats, and moves a task that takes over 1.5 times as long as planned. One seed gives the "
        "same tasks under every policy."
    ),
    main_view=(
        "The Gantt chart marks deadlines below the bars, and its last row has the deadlines of ready tasks. With "
        "periodic tasks on one worker, each task has a row. Arrow keys select a task. Below the chart are each "
        "worker's cost and the ready tasks. Work stealing lists its latest steals instead of the costs, and the "
        "assignment workload compares run times."
    ),
    charts=(GANTT_CHART, BAR_CHART),
    faults_for=faults_to_try,
)
