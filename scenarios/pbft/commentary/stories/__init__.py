"""PBFT's responses to faults and repairs."""

from engine.declarations.stories import Stories
from scenarios.pbft.commentary.obstacles import PATTERNS, obstacles
from scenarios.pbft.commentary.stories.absorbed import RULES, IdleAttack, response_time
from scenarios.pbft.commentary.stories.group import GUARANTEE
from scenarios.pbft.commentary.stories.lie import Lie
from scenarios.pbft.commentary.stories.lost_replica import LostBackup, LostPrimary
from scenarios.pbft.commentary.stories.no_quorum import NoQuorum
from scenarios.pbft.commentary.stories.normal_case import NORMAL_CASE
from scenarios.pbft.commentary.stories.repair import CatchUp, Recovery
from scenarios.pbft.commentary.stories.timeout import SlowCommits, Timeout
from scenarios.pbft.commentary.why.hooks import REASONS
from scenarios.pbft.queries import cluster
from scenarios.pbft.queries.run import PbftRun


def _role(sim: PbftRun, agent: int) -> str:
    if agent >= sim.params.replicas:
        return "client" if sim.agents[agent].role == "client" else ""
    return "primary" if cluster.is_primary(sim, sim.agents[agent]) else "backup"


STORIES = Stories(
    responses=(NoQuorum, Lie, Recovery, LostPrimary, LostBackup, CatchUp, Timeout, SlowCommits, IdleAttack),
    rules=RULES,
    guarantee=GUARANTEE,
    role=_role,
    response_time=response_time,
    obstacles=obstacles,
    patterns=PATTERNS,
    reasons=REASONS,
    normal_case=NORMAL_CASE,
)
