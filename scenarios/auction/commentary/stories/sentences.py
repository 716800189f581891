"""Sentences that several stories use: about an absence, an award, a contractor's trust, and a checked guarantee."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.plural import join_with_and, plural
from engine.base.tone import Tone
from engine.declarations.stories import StoryStop, fitting_text, screen_time
from scenarios.auction.commentary.stories.followed_task import FollowedTask
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.contractor import CANCEL_REASON, EXPIRED_LEASE_REASON
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.award_text import RoundReasons
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.protocol.manager.reputation import FAILURE_TRUST_FACTOR, MIN_TRUST
from scenarios.auction.protocol.pricing import PRICE_RULES
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.protocol.witness import Witness
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun
from scenarios.auction.queries.tally import TaskTally
from scenarios.common.silence import absence_of, can_exchange

ONE_HOLDER = "No task ever had two holders at once."
BACKLOG_WAIT_S = 30  # on the screen, from the latest stop


def role_of(sim: AuctionRun, agent: int) -> str:
    """Return `manager`, `standby` or `witness` for a voter, and otherwise ""."""
    voter = sim.agents[agent]
    if isinstance(voter, Manager):
        return "manager" if voter.leadership.acting else "standby"
    return "witness" if isinstance(voter, Witness) else ""


def absence(sim: AuctionRun, agent: int, observer: int) -> str:
    """Return a clause in the present tense, such as `c-01 crashes` or `c-01 is cut off`."""
    has_crashed = sim.lifecycle.is_down(agent) and agent not in sim.lifecycle.left
    return f"{sim.names[agent]} {'crashes' if has_crashed else absence_of(sim, agent, observer)}"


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
    if cluster.is_barred(manager, contractor):
        text = f"The trust in {bidder} fell below {MIN_TRUST:.0%}, so {name} ignores its bids for a while."
        return text, f"{name} ignores its bids: its trust is {percent}."
    if trust >= 1:
        return f"{name} trusts it fully, so its bids count in full.", "Its bids count in full."
    if not PRICE_RULES[sim.current_params.rule].weights_bids:
        return f"Its trust is {percent}, but an English auction does not weight bids.", f"Its trust is {percent}."
    counted = f"a bid of 1.00 counts as {sim.params.ranking.weighted(1.0, trust):.2f}"
    return (
        f"After a failed award, {name} trusts it only {percent}, so {counted}. Each completed task raises the trust.",
        f"At {percent} trust, {counted}.",
    )


def failed_award(sim: AuctionRun, followed: FollowedTask) -> StoryStop | None:
    """Return the stop about the end of the task's first lease, once that award has failed.

    The fall in trust matters only if the contractor can still bid.
    """
    lowered, returned = followed.first(notes.TrustLowered), followed.first(notes.GivenBack)
    if lowered is None:
        return None
    task, name, trust = followed.name, sim.names[lowered.data.contractor], format_trust(lowered.data.trust)
    fall = f"A failed award multiplies the trust in {name} by {FAILURE_TRUST_FACTOR:g}, to {trust}."
    if returned and returned.index == lowered.index:
        brief = f"{name} returns {task}. Its trust falls to {trust}."
        return StoryStop(f"{name} returns {task}, because {returned.data.why}. {fall}", brief, returned)
    expiry = _describe_expiry(sim, followed, lowered.agent)
    text, lost = f"{expiry}, and {sim.names[lowered.agent]} takes {task} back.", followed.first(notes.LeaseLost)
    if not can_exchange(sim, lowered.data.contractor, lowered.agent):
        return StoryStop(text, f"The lease on {task} expires unrenewed, so the task is open again.", lost)
    brief = f"The lease on {task} expires unrenewed. {name}'s trust falls to {trust}."
    return StoryStop(fitting_text(f"{text} {fall}", f"{expiry}. {fall}"), brief, lost)


def _describe_expiry(sim: AuctionRun, followed: FollowedTask, manager: int) -> str:
    """Return a clause on why the task's first lease has expired."""
    lease, gave_up = followed.leases[0], followed.first(notes.GaveUp)
    holder, why = sim.agents[lease.holder], gave_up.data.why if gave_up and gave_up.agent == lease.holder else ""
    if why == CANCEL_REASON:
        return f"The work of {holder.name} is overdue, so its lease expires"
    if holder.mode == "silent" and not lease.renewals:
        return f"{holder.name} ignores its award and sends no report, so the lease expires"
    if lease.lost_messages and can_exchange(sim, holder.id, manager):
        lost = plural(lease.lost_messages, "message")
        return f"The network loses {lost} about {followed.name}, so no report renews the lease"
    if why == EXPIRED_LEASE_REASON:
        return f"No renewal reached {holder.name} in time, so it stopped work. The lease expires"
    return "No report has renewed the lease, so it expires"


def describe_backlog(sim: AuctionRun, manager: Manager, start: int, cause: str) -> tuple[str, Tone] | None:
    """Return a sentence once each open task has a contractor, or the wait is over. `cause` was at `start` (µs)."""
    records = manager.contract_net.open
    backlog = sum([record.state != "awarded" for record in records])
    is_unsettled = backlog or not all(record.accepted for record in records)  # an award may be in flight
    if is_unsettled and sim.now - sim.fault_log.stories.stops[-1].time < screen_time(sim, BACKLOG_WAIT_S):
        return None
    state = f"{manager.name} has {plural(backlog, 'task')} still without" if backlog else "Every unfinished task has"
    text = f"{state} a contractor, {format_span(sim.now - start)} after the {cause}."
    return text, "warn" if backlog else "good"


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
