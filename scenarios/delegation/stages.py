"""The stages in which the two sides recover from a fault."""

from engine.declarations.stages import Stages
from scenarios.hierarchy.stages import LOST_MEMBER, NEW_LEAD
from scenarios.scheduling.stages import DEAD_WORKER

STAGES = Stages((DEAD_WORKER, LOST_MEMBER, NEW_LEAD))
