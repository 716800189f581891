"""The details of a task that is selected in the main view."""

from __future__ import annotations

from collections.abc import Iterator

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import BoardBid, Words
from engine.simulation import Simulation
from scenarios.auction import cluster
from scenarios.auction.board import TONES, held_state_label, ranked_bids, ranked_quotes, stopped_note
from scenarios.auction.contractor import Contractor
from scenarios.auction.manager import Manager
from scenarios.auction.params import Task
from scenarios.auction.reasons import RoundReasons
from scenarios.auction.records import TaskRecord
from scenarios.auction.trader import Order, Trader

Line = tuple[str, Tone]


def detail(sim: Simulation, key: str) -> Words | None:
    """Describe the task with the id `key`."""
    for manager in cluster.acting_managers(sim):
        if record := manager.tasks.get(key):
            return Words(key, tuple(_record_lines(sim, manager, record)))
    lines: list[Line] = []
    for agent in sim.agents:
        if isinstance(agent, Trader):
            if order := agent.tasks.get(key):
                lines[:0] = _order_lines(sim, order)
            if held := agent.held.get(key):
                lines.append((f"held by {agent.name}: {held_state_label(sim, agent, held)}", "accent"))
                lines += [
                    (f"{_format_bid(quote)} {quote.text}".rstrip(), "plain")
                    for quote in ranked_quotes(sim, agent, held)
                ]
    return Words(key, tuple(lines)) if lines else None


def _record_lines(sim: Simulation, manager: Manager, record: TaskRecord) -> Iterator[Line]:
    task = record.task
    state = record.state
    sold = sim.params.is_sale
    yield from _task_lines(task, f"m-{task.market + 1}")
    yield f"{state}; {plural(record.tries, 'round')} of bidding", TONES.get(state, "plain")
    if record.why:
        yield f"because {record.why}" if record.has_ended else f"last round: {record.why}", "warn"
    if state in ("awarded", "done"):
        yield f"{sim.name_of(record.winner)} for {record.price:.3f}", "good"
        reasons = RoundReasons(record, sim.params, sim.name_of)
        if reasons.has_winner:
            yield f"price = {reasons.price_source()}", "plain"
        worker = sim.agent(record.winner)
        if isinstance(worker, Contractor):
            cost = sim.params.task_cost(task, worker.profile)
            yield f"winner's {'value' if sold else 'cost'}: {cost:.3f}", "dim"
    if state == "awarded":
        left = manager.leases.left(task.id, manager.ctx.steady)
        yield f"{100 * record.progress:.0f} % done, lease {100 * left:.0f} % left", "plain"
        if stopped := stopped_note(sim, record.winner):
            yield f"stalled: {stopped}", "warn"
    for bid in ranked_bids(sim, manager, record):
        tone: Tone = "dim" if bid.status == "refused" else TONES.get(bid.status, "plain")
        yield f"{_format_bid(bid)} {bid.status}{': ' + bid.text if bid.text else ''}", tone


def _order_lines(sim: Simulation, order: Order) -> Iterator[Line]:
    yield from _task_lines(order.task, sim.name_of(order.task.market))
    yield order.state, TONES.get(order.state, "plain")
    if order.state == "done":
        yield f"done by {sim.name_of(order.by)} for {order.price:.3f}", "good"


def _task_lines(task: Task, market: str) -> Iterator[Line]:
    yield f"{task.description()}, priority {task.priority}", "accent"
    yield f"arrived at {market} at {brief_duration(task.released)}, deadline {brief_duration(task.deadline)}", "plain"


def _format_bid(bid: BoardBid) -> str:
    return bid.name if bid.amount is None else f"{bid.name} {bid.amount:.3f}"
