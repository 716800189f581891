"""The guide to the delegation scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import BAR_CHART, DELEGATION_TREE, GANTT_CHART, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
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
        "reassigned. The bar counts a task as soon as its worker finishes it, and it is `reported` when the "
        "result reaches the top.\n\n"
        "Press {stage} again to select the other side. Agents, Messages and Metrics show the selected side. {zoom} "
        "and then {face} show a Gantt chart of the central side, and the delegation tree of the hierarchy."
    ),
    symbols={
        "● ○": "a running task, and a waiting one",
        "█ ░": "the share of the batch that the workers have finished, and the rest",
        "⇄ ♛ ✓": "in the sequence diagram: a member is lost, a member replaces its lead, a job is done",
    },
    charts=(GANTT_CHART, DELEGATION_TREE, BAR_CHART, SEQUENCE_DIAGRAM),
)


def faults_to_try(sim: Simulation) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    if len(names_of(sim, "worker")) < 2:
        return
    yield FaultToTry(
        title="Crash the top",
        command="crash scheduler,root",
        effect="Central workers stopped after one task each; the teams kept working.",
        causes="Central: scheduler crashed; Hierarchy: root crashed and returned",
        stops="Central: started",
    )
    worker = nth_name(sim, "worker", 2)
    yield FaultToTry(
        title="Crash a worker",
        command=f"crash {worker}",
        effect="The scheduler reassigns at most one task, and the lead a whole share.",
        causes=f"Central: worker-dead about {worker}; Hierarchy: member-lost about {worker}",
    )
    if lead := nth_name(sim, "lead", 1):
        yield FaultToTry(
            title="Crash a lead",
            command=f"crash {lead}",
            effect=f"The team of {lead} replaces it. The central side has no leads.",
            causes="Hierarchy: took-over",
        )
