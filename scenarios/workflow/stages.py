"""The stages in which the orchestrator recovers from a fault."""

from typing import Any

from engine.declarations.stages import Response, Stage, Stages
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.workflow import notes


def _is_same_task(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    return (note.data.execution, note.data.state) == (earlier[0].data.execution, earlier[0].data.state)


LOST_WORKER = Response(
    Stage(notes.WorkerLost, watch="Another worker runs it."),
    None,
    Stage(
        notes.TaskCompleted,
        "{work.worker} completed {work.state} of e-{work.execution} in place of {detection.worker}",
        title="Skip to the retry",
        accepts=_is_same_task,
    ),
)

STAGES = Stages((LOST_WORKER,))
