"""The guide to the market scenario."""

from collections.abc import Iterator

from engine.base.viewdata.chart_guides import LINE_CHART, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide
from engine.declarations.stories import LeadIn, StoryStep
from scenarios.common.agent_names import names_of
from scenarios.market.commentary.stories import Halt, has_busy_book, has_missed_trades
from scenarios.market.queries.run import MarketRun

LEAD_IN_TIMEOUT_S = 600


def faults_to_try(sim: MarketRun) -> Iterator[FaultToTry]:
    """Yield the faults to try in this run."""
    buyers, sellers = names_of(sim, "buyer"), names_of(sim, "seller")
    if not (buyers and sellers and names_of(sim, "maker")):
        return
    yield StoryStep(
        title="Crash the market maker",
        command="crash maker",
        effect="Trading halts.",
        stops="placed",
        story=Halt,
        lead_in=LeadIn(has_busy_book, LEAD_IN_TIMEOUT_S, "a busy order book") if sim.scenario.is_endless else None,
        then=StoryStep(
            title="Restart the maker",
            command="restart maker",
            effect="The book and the accounts are intact, and trading resumes.",
            causes="traded",
            lead_in=LeadIn(has_missed_trades, LEAD_IN_TIMEOUT_S, "a visible halt in trading"),
        ),
    )
    if len(buyers) > 2 and len(sellers) > 2 and not sim.params.values and sim.params.strategy != "unconstrained":
        yield FaultToTry(
            title="Crash the best buyers",
            command=f"crash {','.join(buyers[: len(buyers) // 2 + 1])}",
            effect=(
                "Efficiency has fallen. It is the share of the possible gains from trade that is realized, and the "
                "crashed buyers valued the good most."
            ),
            causes="closed 2 times and (efficiency < 70% or (time > 100s and efficiency < {start.efficiency - 0.005}))",
        )
    yield FaultToTry(
        title="Spoof the book",
        command=f"byzantine {sellers[0]} spoof",
        effect=(
            f"{sellers[0]} placed a large fake bid, and cancelled it. Such bids lure buyers into bidding more, and "
            "the market maker cannot tell them from real ones."
        ),
        causes="cancelled > {start.cancelled}",
    )


GUIDE = Guide(
    summary=(
        "Traders publish limit orders to a `bids` topic and an `asks` topic. A market maker matches them by "
        "price-time priority, and publishes the trades to a `trades` topic. In each period, every buyer wants one "
        "unit and every seller offers one. A buyer's value and a seller's cost are private."
    ),
    main_view=(
        "The order book has the best bid and the best ask at the top; the tint shows the cumulative quantity. The "
        "orders of the last three trades stay at its bottom, and each period starts with an empty book. The "
        "tape lists the latest trades. Supply and demand show the private costs and values. Efficiency is the "
        "realized surplus as a share of the area between the two curves, left of the equilibrium.\n\n"
        "In `solvers` mode, each row shows who has the correct answer, before the exchange and after each round."
    ),
    symbols={
        "×": "the quantity of an order or a trade",
        "*": "an order that was in the book when the market maker crashed",
        "→": "a trade, from the seller to the buyer",
        "⠤⠤ ⠄⠄": "the supply and demand curves, and their equilibrium",
        "◆": "the price of a trade in this period",
        "✓ ✗ ·": "a solver's answer is correct, wrong, or missing",
    },
    charts=(LINE_CHART, SEQUENCE_DIAGRAM),
    faults_for=faults_to_try,
)
