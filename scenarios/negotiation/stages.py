"""The stages in which the owners of resources recover from a fault."""

from engine.declarations.stages import Response, Stage, Stages
from scenarios.negotiation import notes

EXPIRED_LEASE = Response(
    Stage(notes.LeaseExpired, watch="Others continue."),
    None,
    Stage(
        notes.Finished,
        "{work.who} finished {work.job} after the lease of {detection.process} had expired",
        title="Skip to the next job",
    ),
)

STAGES = Stages((EXPIRED_LEASE,))
