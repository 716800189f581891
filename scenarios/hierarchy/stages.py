"""The stages in which a hierarchy recovers from a fault."""

from typing import Any

from engine.declarations.stages import Response, Stage, Stages, names_faulty_agent
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.hierarchy import notes


def _is_of_same_team(sim: Simulation, note: Noted[Any], earlier: tuple[Noted[Any], ...]) -> bool:
    """Return whether the lead that has detected the fault sends or gets the results of `note`."""
    return earlier[0].agent in (note.agent, note.data.lead)


_NEXT_RESULTS = Stage(
    notes.Returned,
    "{work.who} sent results to {work.lead}, so the job goes on",
    title="Skip to the next results",
    accepts=_is_of_same_team,
)

NEW_LEAD = Response(Stage(notes.TookOver, watch="Results move up again."), None, _NEXT_RESULTS)
LOST_MEMBER = Response(
    Stage(notes.MemberLost, watch="Results move up again.", accepts=names_faulty_agent("member")), None, _NEXT_RESULTS
)

STAGES = Stages((NEW_LEAD, LOST_MEMBER))
