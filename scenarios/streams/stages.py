"""The stages in which brokers and consumers recover from a fault."""

from engine.declarations.stages import Response, Stage, Stages
from scenarios.streams import notes

_NEXT_COMMIT = Stage(
    notes.Committed, "{work.consumer} committed new offsets, so commands are processed", title="Skip to the next commit"
)

REBALANCE = Response(Stage(notes.Evicted), Stage(notes.Assigned, watch="They process the backlog."), _NEXT_COMMIT)
NEW_LEADERS = Response(Stage(notes.Fenced), Stage(notes.LeaderElected, watch="Writes resume."), _NEXT_COMMIT)

STAGES = Stages((REBALANCE, NEW_LEADERS))
