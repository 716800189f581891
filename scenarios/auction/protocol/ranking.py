"""The ranking of bids: which of two is better, how trust weights them and who wins a tie, with the words for it."""

from collections.abc import Iterable, Mapping

from msgspec import Struct


def format_trust(trust: float) -> str:
    """Format a trust from 0 to 1 as a percentage, with at most one decimal."""
    return f"{round(100 * trust, 1):g}%"


class Ranking(Struct, frozen=True):
    """The order of bids. It is `rising` in a sale, where the highest bid wins. In procurement, the lowest wins."""

    rising: bool

    # Amounts

    def prefers(self, amount: float, other: float) -> bool:
        """Return whether a manager prefers a bid of `amount` to one of `other`."""
        return amount > other if self.rising else amount < other

    def best_amount(self, amounts: Iterable[float]) -> float:
        """Return the amount that a manager prefers to all others."""
        return max(amounts) if self.rising else min(amounts)

    @property
    def best(self) -> str:
        """The adjective for the best amount."""
        return "highest" if self.rising else "lowest"

    @property
    def worst(self) -> str:
        """The adjective for the worst amount."""
        return "lowest" if self.rising else "highest"

    def describe(self) -> str:
        """Return a clause that says which bid wins."""
        return f"The {self.best} bid wins"

    # The limit, which is the worst amount that a manager accepts

    def meets(self, amount: float, limit: float) -> bool:
        """Return whether `amount` is at least as good for the manager as `limit`."""
        return not self.prefers(limit, amount)

    @property
    def limit_name(self) -> str:
        """The name of the limit."""
        return "reserve" if self.rising else "ceiling"

    def describe_limit(self) -> str:
        """State which bids are beyond the limit."""
        return f"A manager ignores bids {'below its reserve' if self.rising else 'above its highest'} price."

    def describe_beyond(self, limit: float) -> str:
        """Return the text that follows an amount which does not meet `limit`."""
        return f"{'<' if self.rising else '>'} {self.limit_name} {limit:.2f}"

    # Trust

    def weighted(self, amount: float, trust: float) -> float:
        """Return the amount that a bid counts as. A `trust` below 1 makes it worse."""
        return amount * trust if self.rising else amount / trust

    def unweighted(self, weighted: float, trust: float) -> float:
        """Return the bid that counts as `weighted` at this `trust`."""
        return weighted / trust if self.rising else weighted * trust

    @property
    def weight_verb(self) -> str:
        """The verb for what `weighted` does to a bid."""
        return "multiplies" if self.rising else "divides"

    @property
    def weight_sign(self) -> str:
        """The operator between an amount and a trust in `weighted`."""
        return "×" if self.rising else "÷"

    @property
    def unweight_sign(self) -> str:
        """The operator between an amount and a trust in `unweighted`."""
        return "÷" if self.rising else "×"

    def describe_trust(self) -> str:
        """State how trust weights a bid."""
        return f"A manager {self.weight_verb} each bid by its trust in the bidder. A failed award lowers that trust."

    # Ties. Managers, traders, the board and the stories all follow these two methods.

    def break_ties(self, bidders: Iterable[int]) -> list[int]:
        """Return the `bidders` in the order in which they win with equal bids. Pass them in order of arrival."""
        return sorted(bidders)

    def describe_tie(self) -> str:
        """Return a clause that says who wins a tie."""
        return "the lower id wins"

    # All of it

    def rank(self, amounts: Mapping[int, float], trust: Mapping[int, float]) -> list[int]:
        """Return the bidders by their weighted bids, best first.

        `amounts` has the bids in order of arrival. A bidder that `trust` omits has full trust.
        """
        if trust:
            amounts = {bidder: self.weighted(amount, trust.get(bidder, 1.0)) for bidder, amount in amounts.items()}
        return sorted(self.break_ties(amounts), key=amounts.__getitem__, reverse=self.rising)


SALE = Ranking(rising=True)
PROCUREMENT = Ranking(rising=False)
