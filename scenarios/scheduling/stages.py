"""The stages in which the scheduler recovers from a fault."""

from engine.declarations.stages import Response, Stage, Stages
from scenarios.scheduling import notes

_NEXT_RESULT = Stage(
    notes.Completed, "{work.worker} completed {work.task} without {detection.worker}", title="Skip to the next result"
)
_WATCH = "The other workers continue."

DEAD_WORKER = Response(Stage(notes.WorkerDead, watch=_WATCH), None, _NEXT_RESULT)
SLOW_WORKER = Response(Stage(notes.WorkerSlow, watch=_WATCH), None, _NEXT_RESULT)

STAGES = Stages((DEAD_WORKER, SLOW_WORKER))
