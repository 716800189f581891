"""Gossip's responses to faults and repairs. Each follows one update."""

from engine.declarations.stories import Stories
from scenarios.gossip.commentary.obstacles import obstacles
from scenarios.gossip.commentary.stories.faults import Absence, Delay, Loss, Partition
from scenarios.gossip.commentary.stories.lies import Invention, Lie, LieEnded
from scenarios.gossip.commentary.stories.normal_case import NORMAL_CASE
from scenarios.gossip.commentary.stories.repairs import Heal, Repair, Restart
from scenarios.gossip.commentary.stories.rules import RULES
from scenarios.gossip.commentary.why.hooks import REASONS

STORIES = Stories(
    responses=(Lie, Invention, Absence, Partition, Loss, Delay, LieEnded, Restart, Heal, Repair),
    rules=RULES,
    guarantee="No agent accepted a false update, or went back a version.",
    obstacles=obstacles,
    reasons=REASONS,
    normal_case=NORMAL_CASE,
)
