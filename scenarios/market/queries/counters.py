"""The counters of a run of `market`."""

from engine.declarations.counters import Count, Gauge
from scenarios.market.protocol import notes

# Trading
TRADES = Count.of(notes.Traded)
UNITS = Count("units")
TURNOVER = Count("turnover")
SURPLUS = Count("surplus")  # of the closed periods
POSSIBLE_SURPLUS = Count("possible surplus")
FAKE_ORDERS = Count("fake orders")
PRICE = Gauge("price")  # of the latest trade
PRICE_ERROR = Gauge("price error")

# Solvers
VERDICTS = Count.of(notes.Decided)
CORRECT_VERDICTS = Count("correct verdicts")
FIRST_ANSWERS = Count("first answers")
CORRECT_FIRST_ANSWERS = Count("correct first answers")
FINAL_ANSWERS = Count("final answers")
CORRECT_FINAL_ANSWERS = Count("correct final answers")
