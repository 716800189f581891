"""The stages in which a hierarchy recovers from a fault."""

from engine.declarations.stages import Response, Stage, Stages, names_faulty_agent
from scenarios.hierarchy import notes

_NEXT_RESULTS = Stage(
    notes.Returned, "{work.who} sent results to {work.lead}, so the job goes on", title="Skip to the next results"
)

NEW_LEAD = Response(Stage(notes.TookOver, watch="Results move up again."), None, _NEXT_RESULTS)
LOST_MEMBER = Response(
    Stage(notes.MemberLost, watch="Results move up again.", accepts=names_faulty_agent("member")), None, _NEXT_RESULTS
)

STAGES = Stages((NEW_LEAD, LOST_MEMBER))
