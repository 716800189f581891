"""The responses of a worker pool to faults and repairs."""

from engine.declarations.stories import Stories
from scenarios.scaling.commentary.obstacles import PATTERNS, obstacles
from scenarios.scaling.commentary.stories.load import Burst, Overload
from scenarios.scaling.commentary.stories.network import FalseRemoval, LostTasks, NetworkRepair, SlowNetwork
from scenarios.scaling.commentary.stories.normal_case import NORMAL_CASE
from scenarios.scaling.commentary.stories.outages import CatchUp, Outage
from scenarios.scaling.commentary.stories.pool import GUARANTEE
from scenarios.scaling.commentary.stories.rules import RULES
from scenarios.scaling.commentary.stories.workers import LateWorker, ReturningWorker, SilentWorker
from scenarios.scaling.commentary.why.hooks import REASONS
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun


def _response_time(sim: ScalingRun) -> int:
    """Return the time (µs) within which the coordinator gives a silent worker up."""
    rule = cluster.coordinator(sim).health.rule
    return rule.lease + 2 * rule.heartbeat_interval


STORIES = Stories(
    responses=(
        Outage,
        CatchUp,
        Overload,
        Burst,
        FalseRemoval,
        LostTasks,
        SlowNetwork,
        SilentWorker,
        LateWorker,
        ReturningWorker,
        NetworkRepair,
    ),
    rules=RULES,
    guarantee=GUARANTEE,
    role=lambda sim, agent: sim.names[agent] if sim.names[agent] in ("coordinator", "clients") else "",
    response_time=_response_time,
    obstacles=obstacles,
    patterns=PATTERNS,
    reasons=REASONS,
    normal_case=NORMAL_CASE,
)
