"""The guide to the delegation scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import BAR_CHART, DELEGATION_TREE, GANTT_CHART, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import StoryStep
from engine.simulation import Simulation
from scenarios.common.agent_names import names_of, nth_name

GUIDE = Guide(
    summary=(
        "This scenario runs central scheduling and a hierarchy side by side, with the same workers, tasks and "
        "faults. On one side, a scheduler assigns every task. On the other, the root splits the tasks among leads, "
        "and each lead splits its share among its team."
    ),
    main_view=(
        "Each side shows who holds the unfinished tasks. The scheduler keeps them until a worker is free, while the "
        "hierarchy hands them all out in advance. A task is `stuck` at a worker that is down until it is "
        "reassigned. The bar counts a task as soon as its worker finishes it, and the metric `done` only when the "
        "result reaches the top.\n\n"
        "Press {stage} again to select the other side. Agents, Messages and Metrics show the selected side. {zoom} "
        "shows a Gantt chart of the central side, and the delegation tree of the hierarchy."
    ),
    symbols={
        "● ○": "a running task, and a waiting one",
        "█ ░": "the share of the batch that the workers have finished, and the rest",
        "⇄ ♛ ✓": "in the sequence diagram: a member is lost, a member replaces its lead, a job is done",
    },
    charts=(GANTT_CHART, DELEGATION_TREE, BAR_CHART, SEQUENCE_DIAGRAM),
)


def faults(sim: Simulation) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    if len(names_of(sim, "worker")) < 2:
        return
    yield StoryStep(
        title="Crash a worker",
        command=f"crash {nth_name(sim, 'worker', 2)}",
        effect="The scheduler reassigns one task. The lead reassigns the worker's whole share.",
        causes="Central: reassigned > {start.reassigned}; Hierarchy: reassigned > {start.reassigned}",
    )
    yield FaultToTry(
        title="Crash the top",
        command="crash scheduler,root",
        effect="The central side stops after the running tasks. The teams continue with their orders.",
        causes="Central: scheduler crashed; Hierarchy: root crashed and returned",
        stops="Central: started",
    )
    if lead := nth_name(sim, "lead", 1):
        yield StoryStep(
            title="Crash a lead",
            command=f"crash {lead}",
            effect=f"The team of {lead} replaces it. The central side has no leads.",
            causes="Hierarchy: took-over",
        )
