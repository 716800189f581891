"""Explains each Byzantine mode: what it does, and which rule stops it or lets it succeed."""

from engine.declarations.agent import Agent
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.auction.checks.faults import UNDERCUT_RATIO
from scenarios.auction.commentary.why import rounds, trading
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.pricing import PRICE_RULES
from scenarios.auction.protocol.trader import Trader
from scenarios.auction.queries.run import AuctionEvidence


def attack(evidence: AuctionEvidence, agent: Agent) -> Points:
    """Yield how the mode of `agent` works. A mode that does not suit its role has no explanation."""
    yield describe_mode(agent, agent.mode)
    if isinstance(agent, Manager) and agent.mode == "shill":
        yield rounds.fake_bid(agent)
        rule = evidence.sim.current_params.rule
        if not PRICE_RULES[rule].hides_price_source:
            yield f"Under rule={rule}, no sealed second bid sets the price, so the fake bid has no effect."
        elif not agent.leadership.acting:
            yield f"{agent.name} is the standby now, so it makes no awards."


def describe_mode(agent: Agent, mode: str) -> Statement | str:
    """Describe what a contractor or trader does in `mode`. Return "" for any other agent, or an undeclared mode."""
    if isinstance(agent, Contractor):
        return _contractor_attack(agent, mode)
    return _trader_attack(agent, mode) if isinstance(agent, Trader) else ""


def _contractor_attack(agent: Contractor, mode: str) -> Statement | str:
    params, cheat = agent.params, f"In the mode {mode}, a contractor"
    underbids = "bids the highest price" if params.is_sale else f"bids {UNDERCUT_RATIO:.0%} of its cost"
    unconfirmed = "A manager resends an award until the winner confirms it, or its lease expires."
    match mode:
        case "silent":
            return by_rule(unconfirmed, f"{cheat} bids, but ignores each award.")
        case "defaulter" if params.is_sale:
            return by_rule(unconfirmed, f"{cheat} {underbids} to win, and then ignores the award.")
        case "defaulter":
            return by_rule(
                params.task_lease.describe_overdue(),
                f"{cheat} {underbids} to win, and reports progress without finishing.",
            )
        case "overbidder" if params.is_sale:
            return by_rule("A manager cannot check a bidder's value.", f"{cheat} {underbids} for every item.")
        case "overbidder":
            rule = "A manager cannot check a bidder's slots or skills."
            return by_rule(rule, f"{cheat} {underbids} for every task, even without a free slot or the skill.")
        case "pretender":
            rule = "A manager does not check a result before it pays."
            return by_rule(rule, f"{cheat} reports a result as soon as it wins.")
        case "greedy" if params.is_sale:
            return by_rule("A purchase needs no slot.", f"{cheat} ignores its capacity, which changes nothing.")
        case "greedy":
            rule = f"Only the contractor enforces its capacity of {params.capacity}, and the manager cannot check it."
            return by_rule(rule, f"{cheat} bids and accepts awards even when it is full.")
        case "late":
            return by_rule("A manager rejects a bid that arrives after its round.", f"{cheat} holds each bid back.")
        case "doubler":
            rule = "A manager counts only the reply that arrives first."
            return by_rule(rule, f"{cheat} sends each bid again at {UNDERCUT_RATIO:.0%} of its amount.")
    return ""


def _trader_attack(agent: Trader, mode: str) -> Statement | str:
    cheat = f"In the mode {mode}, a trader"
    underbids = f"quotes at most {UNDERCUT_RATIO:.0%} of the holder's cost"
    match mode:
        case "silent":
            return by_rule(trading.quote_rule(agent.params), f"{cheat} ignores requests for quotes and handovers.")
        case "defaulter":
            return by_rule(trading.DISTRUST_RULE, f"{cheat} {underbids}, and never finishes a task.")
        case "overbidder":
            return by_rule("A trader cannot check a quote.", f"{cheat} {underbids}, even without room or the skill.")
        case "greedy":
            rule = "Only a trader limits how many tasks it holds."
            return by_rule(rule, f"{cheat} quotes and accepts tasks even when it is full.")
    return ""
