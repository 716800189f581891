"""The table of this scenario's reasons."""

from engine.tools.explanation.reasons.hooks import Reasons
from scenarios.gossip.commentary.headlines import explained_headlines
from scenarios.gossip.commentary.why.agents import explain_gossiper, explain_stopped_gossiper
from scenarios.gossip.commentary.why.attacks import explain_attack
from scenarios.gossip.commentary.why.harms import explain_harm, explain_tolerance
from scenarios.gossip.commentary.why.rules import RULES

REASONS = Reasons(
    rules=RULES,
    headlines=explained_headlines,
    agent=explain_gossiper,
    stopped_agent=explain_stopped_gossiper,
    attack=explain_attack,
    harm=explain_harm,
    no_harm=explain_tolerance,
)
