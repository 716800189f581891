"""The parameters of the market scenario, and the buyers' values and sellers' costs that they define."""

import re
from typing import Annotated, Literal

from engine.base.duration import SECOND
from engine.base.errors import ParameterError, abbreviate
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param

MAX_TRADERS_PER_SIDE = 1000
TRADING_MODES = ("double-auction", "call")

# The default limits of the first and the last trader, as shares of `max_price`.
VALUE_RANGE = (0.75, 0.3)
COST_RANGE = (0.275, 0.725)

_MODE_HELP = (
    "double-auction: orders trade on arrival; call: orders trade in batches at one price; solvers: agents vote on "
    "questions instead of trading"
)
_STRATEGY_HELP = (
    "how traders choose prices. zero-intelligence: at random, but never at a loss; unconstrained: at random, even at "
    "a loss; adaptive: they learn from quotes and trades (ZIP)"
)
_BOOK_HELP = "orders that stay in the book. full: each trader's latest; best: only the best bid and the best ask"


class MarketParams(NetworkParams, frozen=True, kw_only=True):
    """The auction's rules and traders, or the solvers and their questions."""

    mode: Annotated[Literal["double-auction", "call", "solvers"], param(_MODE_HELP)] = "double-auction"
    strategy: Annotated[Literal["zero-intelligence", "unconstrained", "adaptive"], param(_STRATEGY_HELP)] = (
        "zero-intelligence"
    )
    buyers: Annotated[int, param("number of buyers; each wants one unit", low=1, high=MAX_TRADERS_PER_SIDE)] = 10
    sellers: Annotated[int, param("number of sellers; each offers one unit", low=1, high=MAX_TRADERS_PER_SIDE)] = 10
    values: Annotated[
        str,
        param(
            "each buyer's value, such as 120,90,70; default: evenly spaced from 75% to 30% of max_price", is_input=True
        ),
    ] = ""
    costs: Annotated[
        str,
        param(
            "each seller's cost, such as 40,80,95; default: evenly spaced from 27.5% to 72.5% of max_price",
            is_input=True,
        ),
    ] = ""
    max_price: Annotated[int, param("highest allowed price; the lowest is 1", low=10, high=10_000)] = 200
    book: Annotated[Literal["full", "best"], param(_BOOK_HELP)] = "full"
    rate: Annotated[
        float, param("mean rate of each trader's orders; 0: only by command", unit="/s", low=0.0, high=1000.0)
    ] = 1.0
    quotes: Annotated[int, param("number of orders after which a period closes", low=1, high=1_000_000)] = 200
    periods: Annotated[int, param("number of trading periods; 0: no limit", low=0, high=100_000)] = 3
    call_interval: Annotated[float, param("time between two calls", unit="s", low=0.01, high=3600.0)] = 3.0
    solvers: Annotated[int, param("number of solvers", low=1, high=501)] = 5
    accuracy: Annotated[float, param("probability that a solver's first answer is correct", low=0.0, high=1.0)] = 0.6
    rounds: Annotated[int, param("rounds in which the solvers exchange answers", low=0, high=20)] = 1
    questions: Annotated[int, param("number of questions; 0: no limit", low=0, high=1_000_000)] = 50
    topology: Annotated[str, param("links in the network drawing; every agent can reach every topic")] = "star"

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("solvers", "accuracy", "rounds", "questions", unless={"mode": "solvers"}),
        Ignored("strategy", "buyers", "sellers", "values", "costs", "max_price", unless={"mode": TRADING_MODES}),
        Ignored("rate", "quotes", "periods", unless={"mode": TRADING_MODES}),
        Ignored("book", unless={"mode": "double-auction"}),
        Ignored("call_interval", unless={"mode": "call"}),
        Ignored("buyers", unless={"values": ""}, hint="there is one buyer for each value"),
        Ignored("sellers", unless={"costs": ""}, hint="there is one seller for each cost"),
        Ignored("strategy", when={"rate": 0.0}, hint="traders place only the orders that commands give them"),
    )

    @property
    def is_trading(self) -> bool:
        """Whether the mode is one of the two auctions."""
        return self.mode in TRADING_MODES

    def with_round_trips(self, seconds: float) -> int:
        """Return `seconds` plus the time of two round trips, in µs. Timeouts use it to allow for a slow network."""
        return round((seconds + 4 * self.latency) * SECOND)

    def buyer_values(self) -> tuple[int, ...]:
        """Return what a unit is worth to each buyer. Raises ParameterError."""
        return self._parse_limits("values", self.values) or self._spaced_limits(self.buyers, *VALUE_RANGE)

    def seller_costs(self) -> tuple[int, ...]:
        """Return what a unit costs each seller. Raises ParameterError."""
        return self._parse_limits("costs", self.costs) or self._spaced_limits(self.sellers, *COST_RANGE)

    def _spaced_limits(self, count: int, first: float, last: float) -> tuple[int, ...]:
        step = (last - first) / max(1, count - 1)
        return tuple([round(self.max_price * (first + index * step)) for index in range(count)])

    def _parse_limits(self, name: str, text: str) -> tuple[int, ...]:
        words = re.findall(r"[^\s,;]+", text)
        invalid = f"{name}={abbreviate(text)} is invalid"
        if len(words) > MAX_TRADERS_PER_SIDE:
            raise ParameterError(f"{invalid}: it has {len(words):,} prices, but the limit is {MAX_TRADERS_PER_SIDE:,}")
        if text and not (words and all(re.fullmatch(r"[1-9][0-9]{0,8}", word) for word in words)):
            raise ParameterError(f"{invalid}: give whole prices from 1, separated by commas, as in 120,90,70")
        limits = tuple(map(int, words))
        if limits and max(limits) > self.max_price:
            raise ParameterError(
                f"{invalid}: {max(limits)} is above max_price={self.max_price}; lower it, or raise max_price"
            )
        return limits
