"""Sentences that several stories use: about an absence, an award, a contractor's trust, and a task's end."""

from engine.base.commands.values import format_percent
from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.stories import StoryStop
from scenarios.auction.commentary.awards import RoundReasons
from scenarios.auction.commentary.stories.followed_task import FollowedTask
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.contractor import CANCEL_REASON, EXPIRED_LEASE_REASON
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.protocol.manager.reputation import MIN_TRUST
from scenarios.auction.protocol.pricing import PRICE_RULES
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.protocol.witness import Witness
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.silence import can_exchange, is_separated, stop_verb
from scenarios.common.stops import ROW_CELLS


def extended(sentence: str, *, before: str = "", after: str = "") -> str:
    """Return `sentence` with a less important one `before` or `after` it, if both fit into one row."""
    text = f"{before} {sentence} {after}".strip()
    return text if len(text) <= ROW_CELLS else sentence


def role_of(sim: AuctionRun, agent: int) -> str:
    """Return `manager`, `standby` or `witness` for a voter, and otherwise ""."""
    voter = sim.agents[agent]
    if isinstance(voter, Manager):
        return "manager" if voter.leadership.acting else "standby"
    return "witness" if isinstance(voter, Witness) else ""


def absence(sim: AuctionRun, agent: int, observer: int) -> str:
    """Return a clause such as `c-01 crashed`, on why `agent` exchanges no messages with `observer`."""
    name = sim.names[agent]
    if verb := stop_verb(sim, agent):
        return f"{name} {verb}"
    if is_separated(sim, agent, observer):
        return f"{name} was cut off"
    return f"{name} lost its link to {sim.names[observer]}"


def loss_between(sim: AuctionRun, agent: int, other: int) -> str:
    """Return the higher loss of the two links between two agents, such as `30%`, or "" if they lose nothing."""
    loss = max([sim.network.link_settings(*link).loss or 0 for link in ((agent, other), (other, agent))])
    return format_percent(loss) if loss else ""


def describe_win(sim: AuctionRun, record: TaskRecord) -> str:
    """Return a sentence of at most 62 cells on who won the latest round of `record`, and why."""
    reasons = RoundReasons(sim, record)
    win = f"{sim.names[record.winner]} won {record.task.id}"
    if not reasons.has_winner:
        return f"{win}."
    bid = f"{reasons.amount(record.winner):.2f}"
    if len(reasons.ranking) == 1 and not record.step:
        return f"{win}, because its {bid} was the only valid bid."
    if record.ranked_bids(sim.params).is_tie:
        return f"{win} in a tie at {bid}, because {sim.params.ranking.describe_tie()}."
    if record.rule == "english":
        return f"{win}, because it was the last bidder left."
    return f"{win}, because its {bid} was the best of {len(reasons.ranking)} bids."


def tell_trust(sim: AuctionRun, manager: Manager, contractor: int, event: str = "") -> StoryStop:
    """Return the stop on how `manager` treats the bids of `contractor` after a repair. `event` is a sentence."""
    trust, name = cluster.next_trust(manager, contractor), sim.names[contractor]
    percent = format_trust(trust)
    text = brief = f"{name} stayed at {percent} trust, because only results raise it."
    if cluster.is_barred(manager, contractor):
        text = brief = f"{name} stayed barred, because its trust had fallen below {MIN_TRUST:.0%}."
    elif trust >= 1:
        text = brief = f"{name} kept its full trust, which only a failed award lowers."
    elif PRICE_RULES[sim.current_params.rule].weights_bids:
        counted = sim.params.ranking.weighted(1.0, trust)
        text = f"Only results raise the trust in {name}: at {percent}, a bid of 1.00 counts as {counted:.2f}."
    return StoryStop(extended(text, before=event), brief)


def failed_award(sim: AuctionRun, followed: FollowedTask) -> StoryStop | None:
    """Return the stop about the end of the task's first lease, once that award has failed."""
    lowered, returned = followed.first(notes.TrustLowered), followed.first(notes.GivenBack)
    if lowered is None:
        return None
    task, name = followed.name, sim.names[lowered.data.contractor]
    fall = f"Trust in {name} fell to {format_trust(lowered.data.trust)}."
    if returned and returned.index == lowered.index:
        why = returned.data.why.replace("it has", "it had").replace("it lacks", "it lacked")
        brief = f"{name} returned {task}, because {why}."
        return StoryStop(extended(brief, after=fall), brief, returned)
    why = _describe_expiry(sim, followed, lowered.agent)
    text = extended(f"The lease on {task} expired, because {why}.", after=fall)
    return StoryStop(text, f"The lease on {task} expired: {why}.", followed.first(notes.LeaseLost))


def _describe_expiry(sim: AuctionRun, followed: FollowedTask, manager: int) -> str:
    """Return a clause on why the task's first lease has expired."""
    lease, gave_up = followed.leases[0], followed.first(notes.GaveUp)
    holder, why = sim.agents[lease.holder], gave_up.data.why if gave_up and gave_up.agent == lease.holder else ""
    if why == CANCEL_REASON:
        return f"the work of {holder.name} was overdue"
    if holder.mode == "silent" and not lease.renewals:
        return f"{holder.name} ignored its award"
    if lease.lost_messages and can_exchange(sim, holder.id, manager):
        return f"the network lost {plural(lease.lost_messages, 'message')}"
    if why == EXPIRED_LEASE_REASON:
        return f"no renewal reached {holder.name} in time"
    length = format_span(sim.params.task_lease.length)
    return f"no report renewed it for {length}" if lease.renewals else "no report ever renewed it"


def doers(sim: AuctionRun, task: str) -> list[str]:
    """Return the names of the contractors that have completed `task`."""
    return [one.name for one in cluster.workers(sim) if task in one.delivered]


def failed_task(sim: AuctionRun, followed: FollowedTask) -> StoryStop | None:
    """Return the ending for a task that has expired or was refused, or for one that was paid for without a result."""
    record, task, paid = followed.record(sim), followed.name, followed.first(notes.Paid)
    if record and record.state == "refused":
        return StoryStop(f"{task} was dropped, because all contractors refused it.", tone="warn", is_ending=True)
    if record and record.state == "expired":
        deadline = format_span(record.task.deadline - record.task.released)
        return StoryStop(f"{task} expired, because its deadline of {deadline} had passed.", tone="warn", is_ending=True)
    if paid and (payee := sim.names[paid.data.to]) not in doers(sim, task):
        text = f"{payee} was paid for faking {task}: no manager checks a result."
        return StoryStop(text, note=paid, tone="bad", is_ending=True)
    return None
