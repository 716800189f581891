"""Raft's responses to faults and repairs."""

from engine.declarations.stories import Stories
from scenarios.raft.commentary.obstacles import PATTERNS, obstacles
from scenarios.raft.commentary.stories.elections import Disruption, Election, LeaderCutOff, LeaderStops
from scenarios.raft.commentary.stories.followers import FollowerLoss, Rejoin
from scenarios.raft.commentary.stories.normal_case import NORMAL_CASE
from scenarios.raft.commentary.stories.outages import NoMajority, SlowNetwork
from scenarios.raft.commentary.stories.rules import RULES, absorbing_rule
from scenarios.raft.commentary.stories.subject import GUARANTEE
from scenarios.raft.commentary.why.hooks import REASONS
from scenarios.raft.queries.cluster import current_leader

RESPONSE_TIMEOUTS = 2  # request timeouts; each is at least the longest election timeout

STORIES = Stories(
    responses=(NoMajority, SlowNetwork, LeaderCutOff, LeaderStops, Disruption, Rejoin, FollowerLoss, Election),
    rules=dict.fromkeys(RULES, absorbing_rule),
    guarantee=f"{GUARANTEE}.",
    role=lambda sim, agent: "leader" if sim.agents[agent] is current_leader(sim) else "",
    response_time=lambda sim: RESPONSE_TIMEOUTS * sim.params.request_timeout,
    obstacles=obstacles,
    patterns=PATTERNS,
    reasons=REASONS,
    normal_case=NORMAL_CASE,
)
