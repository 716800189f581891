"""Status lines about failed awards and attacks."""

from collections.abc import Iterator
from functools import partial

from engine.base.plural import plural
from engine.base.viewdata.panes import Headline
from engine.declarations.agent import Agent
from engine.runtime.behaviours import active_attackers, count_during_attack
from engine.tools.explanation.reasons.hooks import ExplainedHeadline
from engine.views.headline import ATTACK
from scenarios.auction.commentary.why import attacks, status
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.queries import counters, waiting
from scenarios.auction.queries.run import AuctionRun

FAILED_AWARD_RANK = 45


def explained_headlines(sim: AuctionRun) -> Iterator[ExplainedHeadline]:
    """Yield the status lines with their reasons."""
    yield from _attack_headlines(sim)
    remedy = "heal" if sim.network.cuts else ""
    for managers in waiting.managers_by_market(sim):
        leader = waiting.working_leader(sim, managers)
        if leader and not waiting.contractor_isolation(sim, leader):
            yield from _failed_awards(sim, leader, remedy)


def _attack_headlines(sim: AuctionRun) -> Iterator[ExplainedHeadline]:
    """Yield what each attack has achieved so far, unless a violation or a failed award shows that."""
    for agent in active_attackers(sim):
        if texts := _attack_texts(sim, agent):
            yield ExplainedHeadline(Headline(texts, "warn", ATTACK), partial(attacks.attack, agent=agent))


def _attack_texts(sim: AuctionRun, agent: Agent) -> tuple[str, str] | None:
    """Say what the mode of `agent` has achieved so far, in full and briefly. None if it has no count of its own."""
    count = partial(count_during_attack, sim, agent)
    if agent.mode == "shill":
        awards = plural(count(counters.SHILLED_AWARDS.name), "award")
        loss = f"{count(counters.SHILLED_CENTS.name) / 100:,.2f} in {awards}"
        return f"Fake bids have cost the contractors {loss}", f"Fake bids cost contractors {loss}"
    if agent.mode == "doubler":
        bids = plural(count(counters.DUPLICATE_BIDS.name), "duplicate bid")
        return f"The manager counts the bid that arrives first, and has ignored {bids}", f"{bids} ignored so far"
    if agent.mode == "late":
        bids = plural(count(counters.LATE_BIDS.name), "late bid")
        return f"The manager has rejected {bids} so far", f"{bids} rejected so far"
    return None


def _failed_awards(sim: AuctionRun, manager: Manager, remedy: str) -> Iterator[ExplainedHeadline]:
    """Yield a status line about the open tasks whose last award failed."""
    lost = [(task, task.failed_award) for task in manager.contract_net.open if task.failed_award is not None]
    if not lost:
        return
    unawarded = [(task, award) for task, award in lost if task.state != "awarded"]
    record, award = (unawarded or lost)[-1]
    name = record.task.id
    action = f"Re-announcing {name}" if unawarded else f"Re-awarded {name}"
    brief = action if unawarded else f"{action} to {sim.name_of(record.winner)}"
    cause = _describe_failure(sim, name, sim.name_of(award[0]))
    detailed, short = f"{brief}, because {cause}", f"{action}: {cause}"
    more = f"; {plural(len(lost) - 1, 'other task')} affected" if len(lost) > 1 else ""
    texts = dict.fromkeys((detailed + more, detailed, short, brief))
    headline = Headline(tuple(texts), "warn" if unawarded else "accent", FAILED_AWARD_RANK, remedy if unawarded else "")
    yield ExplainedHeadline(headline, partial(status.failed_award, leader=manager, record=record))


def _describe_failure(sim: AuctionRun, task: str, holder: str) -> str:
    """Return a clause on how the latest failed award of `task`, which went to `holder`, has ended."""
    for note in reversed(sim.trace.notes):
        if isinstance(note.data, notes.LeaseLost | notes.GivenBack) and note.data.task == task:
            is_returned = isinstance(note.data, notes.GivenBack)
            return f"{holder} returned it" if is_returned else f"{holder}'s lease on it had expired"
    return f"{holder} did not deliver it"
