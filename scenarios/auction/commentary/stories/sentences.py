"""Sentences that several stories use: about an award, a contractor's trust, and a checked guarantee."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import join_with_and
from engine.declarations.stories import StoryStop
from scenarios.auction.commentary.stories.followed_task import FollowedTask
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.award_text import RoundReasons
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.protocol.manager.reputation import MIN_TRUST
from scenarios.auction.protocol.pricing import PRICE_RULES
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun
from scenarios.auction.queries.tally import TaskTally


def is_broken(sim: AuctionRun, invariant: str) -> bool:
    """Return whether the run has violated the safety invariant with this name."""
    return invariant in sim.invariant_checker.broken


def how_won(sim: AuctionRun, record: TaskRecord) -> str:
    """Say who has won the latest round of `record`, and where the price comes from."""
    reasons, winner = RoundReasons(record, sim.params, sim.name_of), sim.names[record.winner]
    if not reasons.has_winner:
        return f"{winner} wins at a price of {record.price:.2f}."
    bid, count = f"{reasons.amount(record.winner):.2f}", len(reasons.ranking)
    if reasons.is_lone_bid_at_limit:
        price = f"No rival sets the price, so it is the ceiling, {record.price:.2f}."
        return f"{winner} has the only valid bid, {bid}. {price}"
    win = f"has the only valid bid, {bid}" if count == 1 else f"wins with {bid}, the best of {count} bids"
    is_at_limit = record.price == sim.params.price_limit(record.task)
    article = "the " * (is_at_limit and not PRICE_RULES[record.rule].pays_own_bid)
    return f"{winner} {win}. The price is {article}{reasons.price_source()}."


def trust_effect(sim: AuctionRun, manager: Manager, contractor: int) -> tuple[str, str]:
    """Say how `manager` treats the next bid of `contractor`, in full and briefly."""
    trust, name = cluster.next_trust(manager, contractor), manager.name
    percent, bidder = format_trust(trust), sim.names[contractor]
    if manager.reputation.barred.get(contractor, 0) > manager.ctx.steady:
        text = (
            f"The trust in {bidder} fell to {percent}, below {MIN_TRUST:.0%}, so {name} ignores its bids for a while."
        )
        return text, f"{name} ignores its bids: its trust is {percent}."
    if trust >= 1:
        return f"{name} trusts it fully, so its bids count in full.", "Its bids count in full."
    if not PRICE_RULES[sim.current_params.rule].weights_bids:
        return f"Its trust is {percent}, but an English auction does not weight bids.", f"Its trust is {percent}."
    counted = f"a bid of 1.00 counts as {sim.params.ranking.weighted(1.0, trust):.2f}"
    return (
        f"{name}'s trust in {bidder} is {percent}, so {counted}. Each completed task raises the trust, up to 100%.",
        f"At {percent} trust, {counted}.",
    )


def doers(sim: AuctionRun, task: str) -> list[str]:
    """Return the names of the contractors that have completed `task`."""
    return [one.name for one in cluster.workers(sim) if task in one.delivered]


def payees(sim: AuctionRun, task: str) -> list[str]:
    """Return the names of the contractors that a manager has paid for `task`."""
    paid = sim.meters.records[TaskTally].paid
    return [one.name for one in cluster.workers(sim) if (task, one.id) in paid]


def is_settled(sim: AuctionRun, followed: FollowedTask) -> bool:
    """Return whether the task has ended and, if it was done, has been paid for."""
    record = followed.record(sim)
    return record is not None and record.has_ended and (record.paid or record.state != "done")


def failed_task(sim: AuctionRun, followed: FollowedTask) -> StoryStop | None:
    """Return the ending for a task that has expired or was refused, or for one that was paid for without a result."""
    record, task = followed.record(sim), followed.name
    if record is None or not is_settled(sim, followed):
        return None
    if record.state == "refused":
        text = f"{task} is not done: {record.why}."
        return StoryStop(text, f"{task} is not done: all contractors refuse it.", tone="warn", is_ending=True)
    if record.state == "expired":
        deadline = format_span(record.task.deadline - record.task.released)
        text = f"{task} is not done. A manager announces a task only until its deadline, {deadline} after its arrival."
        return StoryStop(
            text, f"{task} is not done: its deadline of {deadline} has passed.", tone="warn", is_ending=True
        )
    if fakers := [name for name in payees(sim, task) if name not in doers(sim, task)]:
        brief = f"{join_with_and(fakers)} was paid for {task} without doing it."
        return StoryStop(f"{brief} A manager does not verify results.", brief, tone="bad", is_ending=True)
    return None


def count_times(count: int) -> str:
    """Return `once`, `twice`, or a text such as `3 times`."""
    return {1: "once", 2: "twice"}.get(count, f"{count} times")
