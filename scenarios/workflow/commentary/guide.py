"""The guide to the workflow scenario."""

from collections.abc import Iterator
from functools import partial

from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.workflow.commentary.stories import LostStep, runs_later_step
from scenarios.workflow.queries.run import WorkflowRun

LEAD_IN_TASKS = 90  # the task times for which `N` waits for the worker to run a suitable step


def faults_to_try(sim: WorkflowRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    workers = names_of(sim, "worker")
    if len(workers) > 1:
        first = workers[0]
        is_ready = partial(runs_later_step, agent=sim.ids[first])
        lead_in = LeadIn(is_ready, LEAD_IN_TASKS * sim.params.task_time, f"a later step on {first}")
        yield StoryStep(
            title="Crash a worker",
            command=f"crash {first}",
            effect=f"The orchestrator declares {first} dead, and queues its task again.",
            causes=f"worker-lost about {first}",
            story=LostStep,
            lead_in=lead_in if sim.scenario.is_endless else None,
        )
    if names_of(sim, "orchestrator"):
        yield FaultToTry(
            title="Crash the orchestrator",
            command="crash orch",
            effect="No execution advances. Only the orchestrator starts steps and records their results.",
            stops="state-entered",
            then=FaultToTry(
                title="Restart the orchestrator",
                command="restart orch",
                effect="The orchestrator replays the histories, and the executions continue. "
                "Timers keep their due times.",
                causes="recovered and state-entered",
            ),
        )
    if names_of(sim, "service"):
        yield FaultToTry(
            title="Crash the service",
            command="crash service",
            effect="No effect is applied. Each worker repeats its call, with the same idempotency key.",
            stops="effect-applied",
            then=FaultToTry(
                title="Restart the service",
                command="restart service",
                effect="The calls succeed, and tasks complete again.",
                causes="effect-applied and task-completed",
            ),
        )


GUIDE = Guide(
    summary=(
        "An orchestrator runs state machines in the Amazon States Language, the language of AWS Step Functions, on "
        "a pool of workers. It appends every event to a durable history, and recovers from a crash by replaying "
        "it. Its name on the screen is `orch`; commands also accept its role, `orchestrator`."
    ),
    main_view=(
        "Each box is a state, with the number of times that it was entered. The branches of a Parallel (`fork`) or "
        "a Map follow that state in line. The states that only a Catch leads to are in the lower rows. A large "
        "graph scrolls to the oldest execution, or to the state that you select with the arrow keys. Zoom the view "
        "for the running executions, and the history of one of them."
    ),
    symbols={
        "●3": "execution e-3 has a task on a worker, or a vote in progress",
        "○3 ◷3 ↻3": "it waits for a worker; for a timer, a callback or a stopped agent; or for a retry",
        "×": "a count of executions whose numbers do not fit",
        "▶ ◀ ▲ ▼": "a transition",
        "┄ ┆": "a Catch transition",
        "┈ ┊ ▷ ◁ △ ▽": (
            "no execution has entered the state, or taken the transition; these marks appear once an execution has "
            "ended"
        ),
        "━ ┃ ┏ ┓ ┗ ┛ ┣ ┫ ┳ ┻ ╋": (
            "the critical path of the latest successful execution; until there is one, that of an execution "
            "without delays or faults"
        ),
        "✓ ✗": "a state that ends the execution with success, or with failure",
    },
    faults_for=faults_to_try,
)
