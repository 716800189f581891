"""The table of this scenario's reasons."""

from engine.tools.explanation.reasons.hooks import Reasons
from scenarios.pow.commentary.headlines import explained_headlines
from scenarios.pow.commentary.why.agents import explain_miner, explain_stopped_miner
from scenarios.pow.commentary.why.attacks import explain_attack
from scenarios.pow.commentary.why.harms import explain_harm, explain_tolerance
from scenarios.pow.commentary.why.rules import RULES

REASONS = Reasons(
    rules=RULES,
    headlines=explained_headlines,
    agent=explain_miner,
    stopped_agent=explain_stopped_miner,
    attack=explain_attack,
    harm=explain_harm,
    no_harm=explain_tolerance,
)
