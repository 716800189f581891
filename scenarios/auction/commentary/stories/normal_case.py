"""The normal case of a market, told about one task or item."""

from typing import Any

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.normal_case import NormalCase
from engine.declarations.stories import StoryStop, stage
from engine.runtime.trace.trace import Noted
from scenarios.auction.commentary.awards import RoundReasons
from scenarios.auction.commentary.stories import sentences
from scenarios.auction.commentary.stories.followed_task import FollowedTask
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.queries import cluster, counters
from scenarios.auction.queries.run import AuctionRun
from scenarios.common.paced_story import PacedStory
from scenarios.common.stops import fitting_stop

OPENINGS = {
    "contract-net": "A manager has tasks, and contractors do them for pay. Only each contractor knows its own cost, so "
    "the manager holds an auction.",
    "single-item": "Only each bidder knows its value for an item. So the seller, called the manager, holds an auction.",
    "neighbours": "Each agent gets tasks, and knows only its own costs. There is no manager, so neighbours trade.",
}


class OneTask(PacedStory):
    """Follows a task from its announcement to its payment, or to its failure."""

    hears = (notes.Announced, notes.Awarded, notes.Traded, notes.Began, notes.Paid, notes.Expired, notes.Untaken)

    def __init__(self, sim: AuctionRun, agent: int | None) -> None:
        super().__init__(sim, agent)
        self.task = ""
        self.followed: FollowedTask | None = None  # from the award on
        self._facts: dict[type, Noted[Any]] = {}  # the first note of each class about the task
        self._round_trip = 2 * sim.params.latency * SECOND
        self.omit(*(("awarded", "priced", "leased") if sim.params.is_peer_trading else ("traded", "started")))
        if sim.params.is_sale:
            self.omit("leased")
        self.expect(sim, sim.params.gap * SECOND)

    def stage_timeout(self, sim: AuctionRun) -> int:
        return super().stage_timeout(sim) + round(10 * (sim.params.deadline + sim.params.gap) * SECOND)

    def follow(self, sim: AuctionRun) -> None:
        super().follow(sim)
        heard: list[Noted[Any]] = [note for kind in self.hears for note in self.take(kind)]
        for note in heard:
            self.task = self.task or (note.data.task if isinstance(note.data, notes.Announced) else "")
            if note.data.task == self.task:
                self._facts.setdefault(type(note.data), note)
        if self.followed:
            self.followed.update(sim)

    def _record(self, sim: AuctionRun) -> TaskRecord:
        return one_of(Manager, sim, self._facts[notes.Announced].agent).tasks[self.task]

    def _tell_failure(self, sim: AuctionRun) -> StoryStop | None:
        """Return the ending if the task or its award has failed."""
        if self.followed and (failed := sentences.failed_award(sim, self.followed)):
            text = f"{failed.brief} A failed award lowers the trust in the winner, and reopens the auction."
            return failed._replace(text=text, tone="warn", is_ending=True)
        if ended := self._facts.get(notes.Expired) or self._facts.get(notes.Untaken):
            why = "its deadline had passed" if isinstance(ended.data, notes.Expired) else ended.data.why
            return fitting_stop(f"{self.task} was dropped: {why}.", note=ended, tone="warn", is_ending=True)
        return None

    def open(self, sim: AuctionRun) -> StoryStop:
        return StoryStop(OPENINGS[sim.params.mode], "Costs and values are private, so the agents use a market.")

    @stage("Wait for an announcement", "Nothing was announced")
    def announced(self, sim: AuctionRun) -> StoryStop | None:
        call, is_sale = self._facts.get(notes.Announced), sim.params.is_sale
        if call is None:
            has_more = sim.params.continuous or counters.ANNOUNCED.value(sim) < cluster.count_all_tasks(sim)
            if has_more or any(one.contract_net.count("waiting") for one in cluster.acting_managers(sim)):
                return None
            return StoryStop("No auction is left to follow. Rewind the run to see one.", is_ending=True)
        self.expect(sim, self._round_trip)
        event = f"{sim.names[call.agent]} announced {self.task} to ask for bids."
        if sim.params.is_peer_trading:
            rule = "Each neighbour replies with a quote: what the task would cost it."
        elif sim.current_params.rule == "english":
            rule = f"The price {'rises' if is_sale else 'falls'} in steps. A bidder exits when it would make a loss."
        else:
            bid = "the price that a bidder offers" if is_sale else "the pay that a contractor asks"
            rule = f"A bid is {bid}. It is sealed: no rival sees it."
        return StoryStop(f"{event} {rule}", event, call)

    @stage("See the bids", "Nobody won")
    def awarded(self, sim: AuctionRun) -> StoryStop | None:
        award, record = self._facts.get(notes.Awarded), self._record(sim)
        if award:
            self.followed = FollowedTask(sim, award)
            self.expect(sim, self._round_trip / 2)
            return _tell_win(sim, record, award)
        if record.state != "waiting" or self.plan.count("awarded") > 1:
            return self._tell_failure(sim)
        self.plan = ["announced", "awarded", "awarded", "priced", "paid"]  # the failed round takes one of the six stops
        self.expect(sim, sim.params.lease * SECOND)
        event = f"Nobody won {self.task}. {_describe_absentees(record) or 'No bid could be accepted.'}"
        return StoryStop(f"{event} The manager repeats such a round until the task's deadline.", event, tone="warn")

    @stage("See the price", "The award did not arrive")
    def priced(self, sim: AuctionRun) -> StoryStop | None:
        assert self.followed is not None
        if not sim.params.is_sale and self.followed.is_award_pending(sim):
            return None
        self.expect(sim, self._round_trip if sim.params.is_sale else self.followed.promised / 2)
        reasons = RoundReasons(sim, self._record(sim))
        return self._tell_failure(sim) or _tell_price(sim, reasons, self._facts[notes.Awarded].data)

    @stage("See the work", "The work did not begin")
    def leased(self, sim: AuctionRun) -> StoryStop | None:
        assert self.followed is not None
        lease, half = self.followed.leases[0], self.followed.promised / 2
        if sim.now < min(lease.start + half, lease.end):
            return None
        self.expect(sim, half)
        holder, length = sim.names[lease.holder], format_span(sim.params.task_lease.length)
        return StoryStop(
            f"{holder} might never deliver, so it got {self.task} only on a lease. Without a progress report for "
            f"{length}, the manager would auction it again.",
            f"{holder} had to report within {length}, or lose {self.task}.",
        )

    @stage("See the quotes", "Nobody took the task")
    def traded(self, sim: AuctionRun) -> StoryStop | None:
        trade = self._facts.get(notes.Traded)
        if trade is None:
            return self.pass_on(sim) if notes.Began in self._facts else self._tell_failure(sim)
        self.expect(sim, self._round_trip + sim.params.gap * SECOND)
        tie_rule = sim.params.ranking.describe_tie()
        why = f" in a tie, because {tie_rule}" if trade.data.is_tie else ", whose quote was lowest"
        event = f"{sim.names[trade.data.by]} traded {self.task} to {sim.names[trade.data.to]}{why}."
        return StoryStop(f"{event} The price, {trade.data.price:.2f}, splits the saving, so both gain.", event, trade)

    @stage("See the work", "Nobody started the task")
    def started(self, sim: AuctionRun) -> StoryStop | None:
        began = self._facts.get(notes.Began)
        if began is None:
            return self._tell_failure(sim)
        self.expect(sim, began.data.lasts)
        event = f"{sim.names[began.agent]} started {self.task}, because no cheaper neighbour took it."
        return StoryStop(f"{event} An agent asks only its neighbours, so it can miss a cheaper one.", event, began)

    @stage("See the payment", "Nobody was paid")
    def paid(self, sim: AuctionRun) -> StoryStop | None:
        paid, failure = self._facts.get(notes.Paid), self._tell_failure(sim)
        if failure or paid is None:
            return failure
        winner, amount = sim.names[paid.data.to], f"{paid.data.amount:.2f}"
        if sim.params.is_sale:
            event = f"{winner} bought {self.task} for {amount}."
            rule = "A sale counts only once the winner confirms it, because the winner might have crashed."
        elif paid.agent == paid.data.to:
            event, rule = f"{winner} completed {self.task}.", "The task was its own, so it had nobody else to pay."
        else:
            event = f"{winner} delivered {self.task}, and {sim.names[paid.agent]} paid it {amount}."
            rule = "Payment follows the result, so a winner that never delivers earns nothing."
        return StoryStop(f"{event} {rule}", event, paid, "good")


def _describe_absentees(record: TaskRecord) -> str:
    """Return a sentence on the contractors that have not bid in a closed round, or an empty string."""
    if record.awaiting:
        return f"{plural(len(record.awaiting), 'contractor')} did not reply in time."
    busy = sum([refusal.busy for refusal in record.refusals.values()])
    return f"{plural(busy, 'busy contractor')} refused to bid." if busy else ""


def _tell_win(sim: AuctionRun, record: TaskRecord, award: Noted[notes.Awarded]) -> StoryStop:
    """Return the stop on who has won the latest round of `record`, and why."""
    event, weight = sentences.describe_win(sim, record), " after weighting by trust" if record.trust else ""
    is_pruned = len(record.bids) < award.data.bids  # the task has ended, and the manager has kept only the best bids
    if is_pruned and not record.ranked_bids(sim.params).is_tie:
        event = f"{sim.names[record.winner]} won {record.task.id} with the best of {award.data.bids:,} bids."
    rule = "" if record.step else f"{sim.names[award.agent]} picks the {sim.params.ranking.best} bid{weight}. "
    outcome = f"{event} {_describe_absentees(record)}".rstrip()
    return fitting_stop(rule + outcome, outcome, event, note=award)


def _tell_price(sim: AuctionRun, reasons: RoundReasons, award: notes.Awarded) -> StoryStop:
    """Return the stop on where the price comes from, and which bid that rewards."""
    worth, side = ("value", "below") if award.sold else ("cost", "above")
    source, ranking = reasons.price_source() if reasons.has_winner else f"{award.price:.2f}", sim.params.ranking
    if reasons.is_lone_bid_at_limit:
        source, name = f"{award.price:.2f}", f"the {ranking.limit_name}"
        reason = f"That is the {ranking.worst} price that the manager accepts, and no rival's bid set a better one."
    elif award.rule == "first-price":
        name, reason = "the first price", f"A bidder gains only by bidding {side} its {worth}, at the risk of losing."
    elif award.rule == "english":
        name, reason = "where the bidding ended", f"So a bidder should stay in until the price reaches its {worth}."
    else:
        name, reason = "the second price", f"So a winner gains nothing by bidding {side} its {worth}, and might lose."
    full, short = f"The price was {source}, {name}.", f"The price was {award.price:.2f}, {name}."
    return fitting_stop(f"{full} {reason}", f"{short} {reason}", full, short)


def _problem(sim: AuctionRun) -> tuple[str, ...]:
    sale, work = "Items need the keenest buyer, but values", "Tasks need the cheapest worker, but costs"
    brief = f"{sale if sim.params.is_sale else work} are private."
    return f"The problem: {brief.lower()}", brief


def _status(sim: AuctionRun) -> tuple[str, ...]:
    workers = [one for one in cluster.workers(sim) if sim.is_up(one.id)]
    managers, done = cluster.acting_managers(sim), counters.DONE.value(sim) - counters.FAKED.value(sim)
    host = managers[0].name if len(managers) == 1 else "Each manager"
    if sim.params.is_sale:
        return (f"{host} auctions its items to {plural(len(workers), 'bidder')} · {done:,} sold",)
    busy = f"{sum([bool(one.running_tasks()) for one in workers]):,} of {len(workers):,}"
    brief = f"{host} auctions each new task · {busy} contractors at work"
    if sim.params.is_peer_trading:
        brief = f"Agents pass tasks to cheaper neighbours · {busy} agents at work"
    return f"{brief} · {plural(done, 'task')} completed", brief


NORMAL_CASE = NormalCase(_problem, OneTask, status=_status)
