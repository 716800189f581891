"""The current round of bidding, as notes beside the rows of the task timeline."""

from collections.abc import Mapping
from itertools import islice
from typing import Any, NamedTuple

from engine.base.duration import SECOND
from engine.base.tone import Tone
from engine.declarations.agent import Agent
from engine.runtime.trace.trace import Noted
from scenarios.auction.commentary.awards import RoundReasons
from scenarios.auction.commentary.stories.followed_task import TaskStory
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.protocol.messages import Refusal
from scenarios.auction.protocol.participant import Worker
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionRun

SHOWN_US = 3 * SECOND  # a round that has closed stays on the screen for this long after its announcement
AWARDED_STATES = ("awarded", "done")
BAR_CELLS = 9  # of the highest bid


class Round(NamedTuple):
    """A round of bidding. `record` holds its bids until the manager announces the task again."""

    manager: Manager
    record: TaskRecord


class RowNote(NamedTuple):
    """An agent's part in a round. `is_decisive` means that the award cannot be recomputed without it."""

    text: str = ""
    tone: Tone = "dim"
    is_decisive: bool = False


def current_round(sim: AuctionRun) -> Round | None:
    """Return the round that was announced last, or None if it is no longer current.

    A manager can announce a round in the event that closes the previous one. That one stays until the first reply.
    """
    announcements = (note for note in reversed(sim.trace.notes) if note.kind == "announced")
    latest, previous, *_ = *[_round_of(sim, note) for note in islice(announcements, 2)], None, None
    is_unanswered = latest and latest.record.state == "bidding" and not (latest.record.bids or latest.record.refusals)
    return previous if is_unanswered and previous and previous.record.state in AWARDED_STATES else latest


def _round_of(sim: AuctionRun, note: Noted[Any]) -> Round | None:
    """Return the round that `note` announces, or None if it has left the screen."""
    manager = sim.agents[note.agent]
    if not isinstance(manager, Manager) or note.data.task not in manager.tasks:
        return None
    record = manager.tasks[note.data.task]
    is_open = record.state == "bidding" and sim.is_up(manager.id)
    return Round(manager, record) if is_open or sim.now - note.time <= SHOWN_US else None


def round_of_task(sim: AuctionRun, task: str) -> Round | None:
    """Return the latest round of `task`, or None if no acting manager held one."""
    rounds = [Round(one, one.tasks[task]) for one in cluster.acting_managers(sim) if task in one.tasks]
    return next((round for round in rounds if round.record.called), None)


def round_notes(sim: AuctionRun, round: Round, works: Mapping[int, list[str]]) -> dict[int, RowNote]:
    """Return the manager's announcement or price, and each contractor's reply, by agent.

    `works` has the tasks that each contractor ran during the round, if those are known.
    """
    manager, record = round
    is_open = record.state == "bidding"
    notes: dict[int, RowNote] = {}
    if record.step:  # at each step of an English auction, the manager forgets those who dropped out or did not reply
        notes = dict.fromkeys([one.id for one in cluster.workers(sim)], RowNote("out of this round"))
    notes |= dict.fromkeys(record.awaiting, RowNote("no reply yet" if is_open else "no reply in time"))
    for contractor, amount in () if is_open else record.late.items():  # an open round has only those of earlier ones
        notes[contractor] = RowNote(f"bid {_amount_text(sim, amount)} came too late", "warn")
    for contractor, refusal in record.refusals.items():
        notes[contractor] = RowNote(_refusal_text(sim, refusal, works.get(contractor)))
    reasons = RoundReasons(sim, record)
    decisive = [*reasons.ranking[:2], *reasons.passed_over()] if reasons.has_winner else []
    for contractor in record.bids:
        notes[contractor] = RowNote(_bid_text(sim, record, reasons, contractor), "plain", contractor in decisive)
    if not reasons.has_winner:
        return notes | {manager.id: RowNote(f"announces {record.task.id}", "accent")}
    outcome = f"wins, {'pays' if sim.params.is_sale else 'gets'} {_amount_text(sim, record.price)}"
    notes[record.winner] = RowNote(f"{notes[record.winner].text} {outcome}", "good", is_decisive=True)
    if _has_dropped_task(sim.agents[record.winner], record):
        notes[record.winner] = RowNote("won, but stopped the work", "warn", is_decisive=True)
    prefix = "no rival, so" if reasons.is_lone_bid_at_limit and not sim.params.is_sale else "price ="
    return notes | {manager.id: RowNote(f"{prefix} {reasons.price_source()}", "accent")}


def with_bid_bars(sim: AuctionRun, round: Round, notes: dict[int, RowNote]) -> dict[int, RowNote]:
    """Return `notes` with a bar before each bid, whose length is its amount."""
    reasons, drawn = RoundReasons(sim, round.record), dict(notes)
    highest = max(map(reasons.amount, round.record.bids), default=0) or 1
    for bidder in round.record.bids:
        whole, half = divmod(max(1, int(2 * BAR_CELLS * reasons.amount(bidder) / highest)), 2)
        bar = "━" * whole + "╸" * half
        drawn[bidder] = notes[bidder]._replace(text=f"{bar:<{BAR_CELLS}} {notes[bidder].text}")
    return drawn


def _has_dropped_task(winner: Agent, record: TaskRecord) -> bool:
    """Return whether `winner` began the task and no longer has it, as after a restart or a cancellation."""
    name = record.task.id
    return (
        record.accepted and isinstance(winner, Contractor) and name not in winner.jobs and name not in winner.delivered
    )


def _bid_text(sim: AuctionRun, record: TaskRecord, reasons: RoundReasons, contractor: int) -> str:
    """Return a contractor's bid, with how it counted or else, if the parameters state them, its value or cost."""
    amount = _amount_text(sim, reasons.amount(contractor))
    if adjustment := reasons.adjustment(contractor):
        return f"bid {amount} {adjustment}"
    has_exited = record.rule == "english" and reasons.has_winner and contractor != record.winner
    text = f"exits at {amount}" if has_exited else f"bid {amount}"
    agent = sim.agents[contractor]
    if not sim.params.stated.worths or not isinstance(agent, Worker):
        return text
    worth = _amount_text(sim, sim.params.task_cost(record.task, agent.profile))
    return f"{text} ({'value' if sim.params.is_sale else 'cost'} {worth})"


def _amount_text(sim: AuctionRun, amount: float) -> str:
    """Format an amount in cents. Stated amounts are usually whole, and then have no decimals."""
    text = f"{amount:.2f}"
    return text.removesuffix(".00") if sim.params.stated.worths else text


def _refusal_text(sim: AuctionRun, refusal: Refusal, tasks: list[str] | None) -> str:
    """Give the reason at the time of the refusal. An open bid holds a slot, as each of the running `tasks` does."""
    if not refusal.busy:
        return "refused, lacks the skill" if refusal.never else f"refused, {refusal.why}"
    if tasks is None or len(tasks) < sim.params.capacity:
        return "refused" if tasks is None else "refused, had another bid"
    return f"refused, was doing {tasks[0]}" if sim.params.capacity == 1 else "refused, had no free slot"


def with_trust(sim: AuctionRun, story: TaskStory, notes: dict[int, RowNote], round: Round | None) -> dict[int, RowNote]:
    """Return `notes` with the reduced trust in the task's first holder, unless its bid already shows that."""
    holder = story.subject.leases[0].holder
    manager = story.subject.manager(sim)
    trust = cluster.next_trust(manager, holder)
    if trust >= 1 or (round and holder in round.record.bids and sim.is_up(holder)):
        return notes
    note = notes.get(holder, RowNote())
    standing = f"{'barred; ' * cluster.is_barred(manager, holder)}trust {format_trust(trust)}"
    return notes | {holder: note._replace(text="; ".join(filter(None, [note.text, standing])))}
