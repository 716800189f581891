"""Connects the auction's reasons to the questions that they answer."""

from engine.tools.explanation.reasons.hooks import Reasons
from scenarios.auction.commentary.headlines import explained_headlines
from scenarios.auction.commentary.why import agents, attacks, harms, rules

REASONS = Reasons(
    rules=rules.RULES,
    headlines=explained_headlines,
    agent=agents.running_agent,
    stopped_agent=agents.stopped_agent,
    attack=attacks.attack,
    harm=harms.harm,
    no_harm=harms.no_harm,
)
