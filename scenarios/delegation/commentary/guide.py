"""The guide to the delegation scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import BAR_CHART, DELEGATION_TREE, GANTT_CHART, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from engine.simulation import Simulation
from scenarios.common.agent_names import names_of, nth_name
from scenarios.delegation.queries.progress import is_early_in_batch

LEAD_IN_TIMEOUT_S = 300
OUTAGE_TASKS = 3  # the mean task sizes for which the top is down


def faults_to_try(sim: Simulation) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    if len(names_of(sim, "worker")) < 2:
        return
    lead_in = LeadIn(is_early_in_batch, LEAD_IN_TIMEOUT_S, "a new batch") if sim.scenario.is_endless else None
    outage = f"scheduler crashed and time > {{start.time + {OUTAGE_TASKS * sim.params.size:f}}}"
    yield StoryStep(
        title="Crash the top",
        command="crash scheduler,root",
        effect="The central workers are idle, but the teams keep working. Only the teams got their tasks in advance.",
        causes=f"Central: worker state:idle and {outage}; Hierarchy: root crashed and any worker state:busy",
        lead_in=lead_in,
    )
    worker = nth_name(sim, "worker", 2)
    yield StoryStep(
        title="Crash a worker",
        command=f"crash {worker}",
        effect=f"Both sides give up on {worker}. The scheduler reassigns at most one task, and the lead a whole share.",
        causes=f"Central: worker-dead about {worker}; Hierarchy: member-lost about {worker}",
        lead_in=lead_in,
    )
    if lead := nth_name(sim, "lead", 1):
        yield FaultToTry(
            title="Crash a lead",
            command=f"crash {lead}",
            effect=f"The team of {lead} replaces it. The central side has no leads.",
            causes="Hierarchy: took-over",
        )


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
    faults_for=faults_to_try,
)
