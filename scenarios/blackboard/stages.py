"""The stages in which the controller recovers from a fault."""

from engine.declarations.stages import Response, Stage, Stages
from scenarios.blackboard import notes

DEMOTION = Response(
    Stage(notes.Demoted, watch="The others continue."),
    None,
    Stage(
        notes.Posted,
        "{work.author} posted an entry after {detection.source} was demoted",
        title="Skip to the next entry",
    ),
)

STAGES = Stages((DEMOTION,))
