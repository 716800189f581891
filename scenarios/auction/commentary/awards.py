"""The words for a manager's decisions: why a round had this winner and price, or why it had none."""

import sys
from collections.abc import Callable, Iterator

from msgspec.structs import replace

from engine.base.plural import plural
from engine.declarations.decorators import hears
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.auction.protocol import notes
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.protocol.pricing import PRICE_RULES
from scenarios.auction.protocol.ranking import Ranking, format_trust
from scenarios.auction.queries.run import AuctionRun

MAX_PASSED_OVER = 2  # better bids that one sentence explains


class DecisionNotes(Scenario):
    """The observer that words the managers' decisions."""

    @hears(notes.Decided)
    def record_decision(self, sim: AuctionRun, noted: Noted[notes.Decided]) -> None:
        """Record a manager's note with its reason."""
        note, record = noted.data.note, noted.data.record
        is_award = isinstance(note, notes.Awarded)
        why = RoundReasons(sim, record).award_reason() if is_award else describe_failure(sim, record)
        sim.note(noted.agent, replace(note, why=why))


class RoundReasons:
    """Describes how the bids of a task's latest round counted, and where its price comes from."""

    def __init__(self, sim: AuctionRun, record: TaskRecord) -> None:
        self._bids = record.ranked_bids(sim.params)
        self.ranking = self._bids.bidders
        self._record = record
        self._sim = sim
        self._order = sim.params.ranking
        # A late result or a takeover can give the task a winner that this round did not choose.
        self.has_winner = (
            record.state in ("awarded", "done")
            and self.ranking[:1] == [record.winner]
            and record.winner in record.bids
            and record.bids[record.winner].round == record.round
        )

    # Bids

    def amount(self, bidder: int) -> float:
        """Return the bid of `bidder`. After an English auction, that is its exit price if it dropped out."""
        return (
            self._bids.amounts[bidder]
            if self.has_winner and bidder in self._bids.amounts
            else self._record.bids[bidder].amount
        )

    def is_ignored(self, bidder: int) -> bool:
        """Return whether the manager has excluded the bid of `bidder`."""
        return self._record.valid_bids is not None and bidder not in self._bids.amounts

    def adjustment(self, bidder: int, places: int = 2) -> str:
        """Return the text that follows a bid which was ignored or weighted by trust, and otherwise ""."""
        if self.is_ignored(bidder):
            return _describe_ignored(self._order, self.amount(bidder), self._bids.limit)
        if bidder not in self._record.trust:
            return ""
        trust = format_trust(self._record.trust[bidder])
        return f"{self._order.weight_sign} trust {trust} = {self._bids.weighted(bidder):.{places}f}"

    def passed_over(self) -> list[int]:
        """Return the bidders that would have come first or second, had their bids counted in full."""
        record = self._record
        if not self.ranking or (not record.trust and len(self.ranking) == len(record.bids)):
            return []
        leaders = self.ranking[:2]
        others = [one for one in record.bids if one not in leaders]
        if len(leaders) == 1:
            return others
        return [one for one in others if self._order.prefers(self.amount(one), self._bids.weighted(leaders[1]))]

    # The price

    @property
    def is_lone_bid_at_limit(self) -> bool:
        """Whether the winner had no rival, so that the ceiling or the reserve is the price."""
        record = self._record
        return len(self.ranking) == 1 and record.price == self._bids.limit and not PRICE_RULES[record.rule].pays_own_bid

    def price_source(self) -> str:
        """Return what the price equals, such as `c-02's bid 2.11`. The round must have a winner."""
        record = self._record
        rule = PRICE_RULES[record.rule]
        if len(self.ranking) == 1 and record.step:
            return f"{self._sim.name_of(record.winner)}'s last bid"
        if rule.hides_price_source and record.price == self.amount(record.winner) != rule.price(self._bids):
            return f"fake second bid {record.price:.2f}"
        return rule.describe_price(self._bids, self._sim.name_of)

    # Sentences

    def award_reason(self) -> str:
        """Say why the winner won, and how the price follows. The round must have a winner."""
        amounts = {bidder: self.amount(bidder) for bidder in self.passed_over()}
        return "; ".join([self._win_and_price(), *_bid_clauses(self._sim, amounts, self._bid_text)])

    def _win_and_price(self) -> str:
        record = self._record
        winner = record.winner
        if len(self.ranking) == 1:
            only = "only bid" if len(record.bids) == 1 else "only valid bid"
            return f"the {only} was {self.amount(winner):.2f}; price = {self.price_source()}"
        rival = self.ranking[1]
        places = _places_that_differ(self._bids.weighted(winner), self._bids.weighted(rival))
        own_bid = self._bid_text(winner, places)
        rival_bid = f"{self._sim.name_of(rival)}'s {self._bid_text(rival, places)}"
        if self._bids.is_tie:
            win = f"its bid {own_bid} tied with {rival_bid}, and {self._order.describe_tie()}"
        elif record.rule == "english":
            win = "last remaining bidder"
        else:
            win = f"its bid {own_bid} beat {rival_bid}"
            if PRICE_RULES[record.rule].hides_price_source and record.price == self._bids.weighted(rival):
                return f"{win}, which sets the price"
        return f"{win}; price = {self.price_source()}"

    def _bid_text(self, bidder: int, places: int = 2) -> str:
        return f"{self.amount(bidder):.{places}f} {self.adjustment(bidder, places)}".rstrip()


def describe_failure(sim: AuctionRun, record: TaskRecord) -> str:
    """Say why the latest round or award of `record` failed, or why its task ended without a result; else return ""."""
    why, order = record.why, sim.params.ranking
    if isinstance(why, str):
        return why
    limit = sim.params.price_limit(record.task)
    texts = {bidder: f"{bid:.2f} {_describe_ignored(order, bid, limit)}" for bidder, bid in why.ignored.items()}
    clauses = list(_bid_clauses(sim, why.ignored, texts.__getitem__))
    if why.busy:
        verb = "has" if why.busy == 1 else "have"
        clauses.append(f"{why.busy} of {why.called} {verb} no free slot (open bids also hold slots)")
    return "; ".join(clauses) or "no bid arrived"


def _describe_ignored(order: Ranking, amount: float, limit: float) -> str:
    """Return the text that follows a bid which the manager has excluded."""
    return "ignored: barred" if order.meets(amount, limit) else order.describe_beyond(limit)


def _bid_clauses(sim: AuctionRun, amounts: dict[int, float], text_of: Callable[[int], str]) -> Iterator[str]:
    """Yield why the best of these bids did not count in full. `text_of` describes a bidder's bid."""
    for bidder in sim.params.ranking.rank(amounts, {})[:MAX_PASSED_OVER]:
        yield f"{sim.name_of(bidder)}'s bid {text_of(bidder)}"
    if len(amounts) > MAX_PASSED_OVER:
        yield f"{plural(len(amounts) - MAX_PASSED_OVER, 'more bid')} ignored or weighted"


def _places_that_differ(one: float, other: float) -> int:
    """Return the fewest decimal places, at least two, that tell two amounts apart. Equal amounts get two."""
    return next((places for places in range(2, sys.float_info.dig) if round(one, places) != round(other, places)), 2)
