"""The pricing rules: what the winner of a round pays or is paid, with the words for it.

See W. Vickrey, Counterspeculation, auctions, and competitive sealed tenders, J. Finance 16, 1961.
"""

from collections.abc import Mapping
from typing import NamedTuple

from engine.declarations.notes import NameOf
from scenarios.auction.protocol.ranking import Ranking, format_trust


class RankedBids(NamedTuple):
    """The valid bids of a round.

    Attributes:
        ranking: The rule that has ordered them.
        bidders: The bidders, best first.
        amounts: Their bids. After an English auction, these are the exit prices.
        trust: The trust in each bidder, where it is below 1.
        limit: The worst price that the manager accepts.
    """

    ranking: Ranking
    bidders: list[int]
    amounts: Mapping[int, float]
    trust: Mapping[int, float]
    limit: float

    def weighted(self, bidder: int) -> float:
        """Return the amount that the bid of `bidder` counts as."""
        return self.ranking.weighted(self.amounts[bidder], self.trust.get(bidder, 1.0))

    @property
    def is_tie(self) -> bool:
        """Whether the two best bids count the same."""
        return len(self.bidders) > 1 and self.weighted(self.bidders[0]) == self.weighted(self.bidders[1])

    def describe_limit(self) -> str:
        """Name the limit as the source of a price."""
        return f"{self.ranking.limit_name} {self.limit:.2f}"


class PriceRule:
    """A pricing rule. Its methods need at least one bid.

    Attributes:
        weights_bids: Whether the manager weights each bid by its trust in the bidder.
        pays_own_bid: Whether the winner's own bid is the price. If not, truthful bidding is dominant.
        hides_price_source: Whether a sealed bid of a rival sets the price, so that the winner cannot check it.
    """

    weights_bids = True
    pays_own_bid = False
    hides_price_source = False

    def rank(self, ranking: Ranking, amounts: Mapping[int, float], trust: Mapping[int, float]) -> list[int]:
        """Return the bidders, best first."""
        return ranking.rank(amounts, trust)

    def price(self, bids: RankedBids) -> float:
        """Return the price for the best of `bids`."""
        raise NotImplementedError

    def describe(self, ranking: Ranking) -> str:
        """State the rule."""
        raise NotImplementedError

    def describe_price(self, bids: RankedBids, name_of: NameOf) -> str:
        """Return what the price equals, such as `c-02's bid 2.11`."""
        raise NotImplementedError


class FirstPrice(PriceRule):
    """The price is the winner's sealed bid."""

    pays_own_bid = True

    def price(self, bids: RankedBids) -> float:
        return bids.amounts[bids.bidders[0]]

    def describe(self, ranking: Ranking) -> str:
        return f"{ranking.describe()}, and sets the price."

    def describe_price(self, bids: RankedBids, name_of: NameOf) -> str:
        return f"{name_of(bids.bidders[0])}'s own bid"


class SecondPrice(PriceRule):
    """The price is the worst sealed bid with which the winner would still have won.

    That is the runner-up's bid if both have the same trust, or the limit if there is no close rival.
    """

    hides_price_source = True

    def price(self, bids: RankedBids) -> float:
        winner, *others = bids.bidders
        if not others:
            return bids.limit
        price = bids.ranking.unweighted(bids.weighted(others[0]), bids.trust.get(winner, 1.0))
        return bids.ranking.best_amount((bids.limit, price))

    def describe(self, ranking: Ranking) -> str:
        return f"{ranking.describe()}, and the price is the {ranking.worst} bid with which it would still have won."

    def describe_without_rival(self, ranking: Ranking) -> str:
        """State when the limit is the price."""
        return f"A winner without a close rival gets the {ranking.worst} price that the manager accepts."

    def describe_price(self, bids: RankedBids, name_of: NameOf) -> str:
        price = self.price(bids)
        if price == bids.limit:
            return bids.describe_limit()
        winner, rival = bids.bidders[:2]
        amount = f"{bids.weighted(rival):.2f}"
        if winner in bids.trust:
            return f"{amount} {bids.ranking.unweight_sign} trust {format_trust(bids.trust[winner])} = {price:.2f}"
        return f"{name_of(rival)}'s {'weighted bid' if rival in bids.trust else 'bid'} {amount}"


class English(PriceRule):
    """A clock moves the price until one bidder is left. The price is that at which the runner-up has dropped out."""

    weights_bids = False

    def rank(self, ranking: Ranking, amounts: Mapping[int, float], trust: Mapping[int, float]) -> list[int]:
        """Return the bidders as the clock has ordered them, because one that remains beats an exit at its price."""
        return list(amounts)

    def price(self, bids: RankedBids) -> float:
        return bids.amounts[bids.bidders[:2][-1]]

    def describe(self, ranking: Ranking) -> str:
        return f"The price {'rises' if ranking.rising else 'falls'} in steps until at most one bidder remains."

    def describe_price(self, bids: RankedBids, name_of: NameOf) -> str:
        price = self.price(bids)
        if price == bids.limit:
            return bids.describe_limit()
        return f"{name_of(bids.bidders[1])}'s exit {price:.2f}"


SECOND_PRICE, ENGLISH = SecondPrice(), English()
PRICE_RULES: Mapping[str, PriceRule] = {"first-price": FirstPrice(), "second-price": SECOND_PRICE, "english": ENGLISH}
"""The rules by the value of the parameter `rule`."""
