"""The guide to the market scenario."""

from engine.base.viewdata.chart_guides import LINE_CHART, SEQUENCE_DIAGRAM
from engine.base.viewdata.guide import FaultToTry, Guide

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
        "→": "a trade, from the seller to the buyer",
        "⠤⠤ ⠄⠄": "the supply and demand curves, and their equilibrium",
        "◆": "the price of a trade in this period",
        "✓ ✗ ·": "a solver's answer is correct, wrong, or missing",
    },
    faults=(
        FaultToTry(
            title="Crash the market maker",
            command="crash maker",
            effect="Trading halts.",
            stops="placed",
            then=FaultToTry(
                title="Restart the maker",
                command="restart maker",
                effect="Trading resumes from the durable book.",
                causes="traded",
            ),
        ),
        FaultToTry(
            title="Crash the best buyers",
            command="crash b-1,b-2,b-3,b-4",
            effect=(
                "Efficiency falls once a whole period has closed without them. That can take 30 seconds. These "
                "buyers have the highest values."
            ),
            causes="closed 2 times and (efficiency < 70% or (time > 100s and efficiency < {start.efficiency - 0.005}))",
        ),
        FaultToTry(
            title="Spoof the book",
            command="byzantine s-1 spoof",
            effect="s-1 places fake bids and cancels them.",
            causes="cancelled > {start.cancelled}",
        ),
    ),
    charts=(LINE_CHART, SEQUENCE_DIAGRAM),
)
