"""The metrics of the negotiation scenario, and the observers behind them."""

from collections.abc import Sequence
from math import fsum

from msgspec.structs import replace

from engine.base.duration import seconds
from engine.base.plural import abbreviate_list
from engine.base.portable_math import power
from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, metric, one_of, percentile
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from engine.views.memoize import memoize
from scenarios.negotiation.protocol import notes
from scenarios.negotiation.protocol.amounts import Amounts, excess, total
from scenarios.negotiation.protocol.banker import Banker, need
from scenarios.negotiation.protocol.bargaining import FIRST_PROPOSER
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.params import NegotiationParams
from scenarios.negotiation.protocol.process import RETRY_TIMER, Process
from scenarios.negotiation.protocol.table import Session
from scenarios.negotiation.queries import counters
from scenarios.negotiation.queries.offers import ACCEPTED, MILLION, OPEN, REJECTED
from scenarios.negotiation.queries.run import NegotiationRun
from scenarios.negotiation.queries.wait_for import knot_of

MAX_COUNTED_PROCESSES = 10  # for `safe_orders`
MAX_NAMED_MEMBERS = 6
MAX_KEPT_OFFERS = 32
BARGAINING_METRICS = ("proposer_share", "rounds", "granted", "denied", "fairness", "waiting_p95")
BANKER_METRICS = ("safe_orders", "deferred")


def jain_index(values: Sequence[float]) -> float | None:
    """Return Jain's fairness index: 1 if all `values` are equal, 1/n if only one is above 0, and None if none is."""
    squares = fsum([value * value for value in values])
    return power(fsum(values), 2) / (len(values) * squares) if squares else None


def _waiting_since(sim: NegotiationRun) -> dict[int, tuple[int, ...]]:
    """Return the time (µs) of each process's request, until a grant. A retry of the job keeps the earlier time."""
    return sim.meters.tables.setdefault("waiting since", {})


def open_arrivals(sim: NegotiationRun) -> list[int]:
    """Return since when (µs) each running process has waited for a grant, also while it waits to retry its job."""
    since = sim.meters.tables.get("waiting since", {})
    waiting = [one for one in sim.alive(Process) if one.pending is not None or RETRY_TIMER in one.ctx.timers]
    return [since[one.id][0] for one in waiting if one.id in since]


class NegotiationMetrics(Scenario):
    """The part of the scenario that measures a run."""

    params: NegotiationParams

    # Observers of processes and owners

    @hears(notes.JobStarted)
    def record_job_start(self, sim: NegotiationRun, noted: Noted[notes.JobStarted]) -> None:
        sim.meters.tables.setdefault("job started at", {})[noted.agent] = (noted.time,)
        _waiting_since(sim).pop(noted.agent, None)

    @hears(notes.Requested)
    def start_waiting(self, sim: NegotiationRun, noted: Noted[notes.Requested]) -> None:
        sim.meters.tables.setdefault("requesters", {})[noted.agent] = ()
        since = _waiting_since(sim)
        if noted.agent not in since or not one_of(Process, sim, noted.agent).failed_attempts:
            since[noted.agent] = (noted.time,)

    @hears(notes.Acquired)
    def count_grant(self, sim: NegotiationRun, noted: Noted[notes.Acquired]) -> None:
        counters.GRANTED.add(sim)
        counters.WAITING.add(sim, seconds(noted.time - _waiting_since(sim).pop(noted.agent)[0]))
        received = sim.meters.tables.setdefault("received", {})
        received[noted.agent] = (received.get(noted.agent, (0,))[0] + sum(noted.data.amounts.values()),)

    @hears(notes.QueueBlocked)
    def find_deadlock(self, sim: NegotiationRun, noted: Noted[notes.QueueBlocked]) -> None:
        """Count a new deadlock at this owner. It would include every holder for which a request waits."""
        owner = sim.agents[noted.agent]
        assert isinstance(owner, Owner)
        if owner.preempts:
            return
        # The banker has one queue for all resources, so only its newest request can have closed a cycle.
        waiter = owner.table.queue[-1 if isinstance(owner, Banker) else 0]
        blockers = owner.blockers(owner.table.sessions[waiter])
        if blockers and (knot := knot_of(sim, blockers[0][1].process)):
            self._record_deadlock(sim, knot)

    def _record_deadlock(self, sim: NegotiationRun, knot: list[int]) -> None:
        """Note the deadlock of the processes `knot`, unless they were found waiting for the same requests before."""
        members = [agent for agent in map(sim.agent, sorted(knot)) if isinstance(agent, Process)]
        identity = tuple([number for member in members for number in (member.id, member.attempt, member.serial)])
        known = sim.meters.tables.setdefault("deadlocks", {})
        if known.get(members[0].id) != identity:
            known[members[0].id] = identity
            sim.note(
                None,
                notes.Deadlock(len(members), abbreviate_list([member.name for member in members], MAX_NAMED_MEMBERS)),
            )

    # Observers of bargainers

    @hears(notes.Proposed)
    def record_offer(self, sim: NegotiationRun, noted: Noted[notes.Proposed]) -> None:
        offer = noted.data
        if offer.round == 1:
            counters.FIRST_OFFER_AT.set(sim, noted.time)
        else:
            counters.COUNTER_OFFERS.add(sim)
        first_share = 1 - offer.share if noted.agent == FIRST_PROPOSER else offer.share
        number = counters.OFFERS.add(sim)
        offers = sim.meters.tables.setdefault("offers", {})
        offers[number] = (offer.deal, offer.round, round(first_share * MILLION), OPEN)
        offers.pop(number - MAX_KEPT_OFFERS, None)

    @hears(notes.Rejected)
    def count_rejection(self, sim: NegotiationRun, noted: Noted[notes.Rejected]) -> None:
        counters.DENIED.add(sim)
        self._close_offer(sim, REJECTED)

    @hears(notes.Agreed)
    def count_agreement(self, sim: NegotiationRun, noted: Noted[notes.Agreed]) -> None:
        agreed = noted.data
        counters.GRANTED.add(sim)
        counters.FINISHED.add(sim)
        counters.WAITING.add(sim, seconds(noted.time - int(counters.FIRST_OFFER_AT.value(sim, 0))))
        counters.PROPOSER_SHARE.set(sim, agreed.share if noted.agent == FIRST_PROPOSER else 1 - agreed.share)
        counters.ROUNDS.set(sim, agreed.round)
        self._close_offer(sim, ACCEPTED)

    def _close_offer(self, sim: NegotiationRun, outcome: int) -> None:
        offers, latest = sim.meters.tables["offers"], counters.OFFERS.value(sim)
        offers[latest] = (*offers[latest][:-1], outcome)

    # Metrics

    granted = counter(
        counters.GRANTED,
        "requests granted in full or as an accepted counter-offer; in bargaining, agreements",
        row=Row("allocations", place=1),
    )
    denied = counter(
        counters.DENIED,
        "requests refused, not counting those that wait; in bargaining, rejected offers",
        row=Row("requests denied", place=5, short_label="denied"),
    )
    deadlocks = counter(
        notes.Deadlock,
        "deadlocks that have formed, whether or not a process detected them",
        row=Row("deadlocks", place=2),
    )
    aborted = counter(counters.VICTIMS, "jobs aborted to break a deadlock", row=Row("jobs aborted", place=3))
    waiting_p95 = percentile(
        counters.WAITING.name,
        0.95,
        "95th percentile of the time from a request to a grant, including retries",
        open_arrivals=open_arrivals,
        row=Row("waiting p95", place=4),
    )

    @metric(cumulative=True, row=Row("fairness", place=6))
    def fairness(self, sim: NegotiationRun) -> float | None:
        """fairness index (Jain) of the total granted to each process; with demands, of the amounts held now"""
        if self.params.mode == "bargaining":
            share = self.proposer_share(sim)
            return None if share is None else jain_index([share, 1 - share])
        requested = sim.meters.tables.get("requesters", {})  # includes the processes that were denied
        if self.params.has_demands:
            demanding = [process for process in sim.alive(Process) if process.job and process.id in requested]
            return jain_index([sum(process.held.values()) for process in demanding])
        received = sim.meters.tables.get("received", {})
        return jain_index([received.get(process, (0,))[0] for process in requested])

    @metric(is_share=True, theory="(1 − δ₂) / (1 − δ₁δ₂)", row=Row("share of a"))
    def proposer_share(self, sim: NegotiationRun) -> float | None:
        """the first proposer's share in the latest agreement"""
        return counters.PROPOSER_SHARE.value(sim, None)

    @metric(theory="1", row=Row("rounds"))
    def rounds(self, sim: NegotiationRun) -> int | None:
        """offers that the latest agreement took"""
        rounds = counters.ROUNDS.value(sim, None)
        return None if rounds is None else int(rounds)

    done = counter(
        counters.FINISHED,
        "jobs, meals or deals completed",
        counts_operations=True,
        row=Row("jobs done", place=7, in_summary=False),
    )
    counter_offers = counter(counters.COUNTER_OFFERS, "counter-offers made", row=Row("counteroffers", place=8))
    deferred = counter(
        notes.Deferred,
        "requests that the banker delayed because they were available but unsafe",
        row=Row("requests deferred", place=10, short_label="deferred"),
    )
    leases_expired = counter(
        counters.EXPIRED_LEASES, "expired leases that freed resources", row=Row("expiries", place=9)
    )

    @metric(row=Row("safe orders", place=11))
    def safe_orders(self, sim: NegotiationRun) -> int | None:
        """orders in which the processes can all finish; for the banker with up to 10 demands"""
        return _safe_orders(sim) if self.params.has_demands and self.params.policy == "banker" else None

    def metric_views(self, sim: NegotiationRun) -> tuple[MetricView, ...]:
        """Return the rows of the metrics that apply to the mode and the policy."""
        params = self.params
        rows = {row.name: row for row in super().metric_views(sim)}
        if params.mode == "bargaining":
            rows["granted"] = replace(rows["granted"], label="agreements")
            return tuple([rows[name] for name in BARGAINING_METRICS])
        hidden = {"proposer_share", "rounds", *(() if params.policy == "banker" else BANKER_METRICS)}
        first: tuple[str, ...] = ()
        if params.has_demands:
            first = BANKER_METRICS if params.policy == "banker" else ("fairness",)
        else:
            hidden.add("safe_orders")
        return tuple([rows[name] for name in dict.fromkeys([*first, *rows]) if name not in hidden])


def _banker(sim: NegotiationRun) -> Banker:
    return next(agent for agent in sim.agents if isinstance(agent, Banker))


@memoize(lambda sim: [(session.held, session.claim) for session in _banker(sim).table.sessions.values()])
def _safe_orders(sim: NegotiationRun) -> int | None:
    table = _banker(sim).table
    sessions = list(table.sessions.values())
    return _count_safe_orders(table.free, sessions) if 0 < len(sessions) <= MAX_COUNTED_PROCESSES else None


def _count_safe_orders(free: Amounts, sessions: Sequence[Session]) -> int:
    """Return the number of orders in which all `sessions` can finish. The time is exponential in their number."""
    orders = {frozenset[int](): 1}  # finished sessions, by index → the orders in which they can have finished
    for _ in sessions:
        longer: dict[frozenset[int], int] = {}
        for finished, count in orders.items():
            available = total([free, *[sessions[index].held for index in finished]])
            for index, session in enumerate(sessions):
                if index not in finished and not excess(need(session), available):
                    longer[finished | {index}] = longer.get(finished | {index}, 0) + count
        orders = longer
    return sum(orders.values())
