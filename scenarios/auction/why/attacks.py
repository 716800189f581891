"""Explains each Byzantine mode: what it does, and which rule stops it or lets it succeed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from scenarios.auction import cluster
from scenarios.auction.contractor import Contractor
from scenarios.auction.faults import UNDERCUT_RATIO
from scenarios.auction.manager import Manager
from scenarios.auction.trader import MAX_FAILURES, Trader
from scenarios.auction.why import leases, rounds
from scenarios.common.reason_facts import faults_of

if TYPE_CHECKING:
    from engine.declarations.agent import Agent
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def attack(evidence: RunEvidence, agent: Agent) -> Points:
    """Yield how the mode of `agent` works. A mode that does not suit its role has no explanation."""
    yield describe_mode(agent, agent.mode)
    if isinstance(agent, Contractor):
        spans = faults_of(evidence, agent.id, evidence.sim.now, FaultKind.BYZANTINE)
        failures = [
            note for note in leases.failures_of(evidence, agent.id) if spans and note.time >= spans[-1].start.time
        ]
        is_barred = any(agent.id in manager.barred for manager in cluster.acting_managers(evidence.sim))
        if failures and not is_barred and evidence.has_notes_since(spans[-1].start.time):
            yield (
                f"{leases.bar_rule(agent.params)} In this mode, {agent.name} has failed "
                f"{plural(len(failures), 'award')}."
            )
    elif isinstance(agent, Manager) and agent.mode == "shill":
        yield from shill(evidence, agent)


def describe_mode(agent: Agent, mode: str) -> str:
    """Describe what a contractor or trader does in `mode`. Return "" for any other agent."""
    if isinstance(agent, Contractor):
        return _contractor_attack(agent, mode)
    return _trader_attack(agent, mode) if isinstance(agent, Trader) else ""


def shill(evidence: RunEvidence, manager: Manager) -> Points:
    """Yield how a `manager` profits from a fake bid, or why it cannot now."""
    yield (
        f"Bids are sealed, so a winner cannot check the second price. {manager.name} claims that the runner-up bid "
        "the same as the winner, and keeps the difference."
    )
    if (rule := evidence.sim.current_params.rule) != "second-price":
        yield f"Under rule={rule}, no sealed second bid sets the price, so the fake bid has no effect."
    elif not manager.acting:
        yield f"{manager.name} is the standby now, so it makes no awards."


def _contractor_attack(agent: Contractor, mode: str) -> str:
    """Describe the mode of a contractor, or return "" for one that the auction does not declare for it."""
    name, params = agent.name, agent.params
    underbids = "bids the highest price" if params.is_sale else f"bids {UNDERCUT_RATIO:.0%} of its cost"
    first_lease = brief_duration(leases.lease_length(params) + params.reply_timeout)
    unconfirmed = f"The manager resends the award until its first lease of {first_lease} expires."
    match mode:
        case "silent":
            return f"{name} bids, but ignores each award. {unconfirmed}"
        case "defaulter" if params.is_sale:
            return f"{name} {underbids} to win, and then ignores the award. {unconfirmed}"
        case "defaulter":
            return f"{name} {underbids} to win, and reports progress without finishing. {leases.overdue_rule()}"
        case "overbidder" if params.is_sale:
            return f"{name} {underbids} for every item. The manager cannot check a bidder's value."
        case "overbidder":
            return (
                f"{name} {underbids} for every task, even without a free slot or the skill. The manager cannot check "
                "either, and learns of it only when the task is returned."
            )
        case "pretender":
            return f"{name} reports a result as soon as it wins. A manager does not check a result before it pays."
        case "greedy" if params.is_sale:
            return f"{name} ignores its capacity, but a purchase needs no slot, so that changes nothing."
        case "greedy":
            return (
                f"Only the contractor enforces its capacity of {params.capacity}, and the manager cannot check it. "
                f"{name} bids and accepts awards even when it is full."
            )
        case "late":
            return (
                f"{rounds.window_rule(params.reply_timeout)} {name} bids later than that, so its rounds take that long "
                "and ignore its bid."
            )
        case "doubler":
            return (
                f"{name} sends each bid again at {UNDERCUT_RATIO:.0%} of its amount. A manager counts only the reply "
                "that arrives first, which can be either."
            )
    return ""


def _trader_attack(agent: Trader, mode: str) -> str:
    """Describe the mode of a trader, or return "" for one that the auction does not declare for it."""
    name = agent.name
    underbids = f"quotes at most {UNDERCUT_RATIO:.0%} of the holder's cost"
    match mode:
        case "silent":
            window = brief_duration(agent.params.reply_timeout)
            return (
                f"{name} ignores all offers and transfers. "
                f"A neighbour waits {window} for its quote, and then decides without it."
            )
        case "defaulter":
            return (
                f"{name} {underbids}, and never finishes a task. "
                f"An owner stops trading with it only after {MAX_FAILURES} failed tasks."
            )
        case "overbidder":
            return f"{name} {underbids}, even without room or the skill. Its neighbours cannot check a quote."
        case "greedy":
            return (
                f"Only a trader limits how many tasks it holds. {name} quotes and accepts tasks even when it is full."
            )
    return ""
