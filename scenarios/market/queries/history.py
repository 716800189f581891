"""The recent trades and questions that the main view shows. Observers keep them in `sim.meters`."""

from typing import NamedTuple

from scenarios.market.protocol import notes
from scenarios.market.queries.cluster import aggregator_of, solvers_of
from scenarios.market.queries.run import MarketRun

MAX_TRADES = 60
MAX_QUESTIONS = 30
NO_ANSWER, CORRECT, WRONG = range(3)


class PastTrade(NamedTuple):
    """A trade at `time` (µs), and the prices of the bid and the ask that it matched."""

    number: int
    time: int
    period: int
    buyer: int
    seller: int
    price: int
    quantity: int
    bid: int
    ask: int


class PastQuestion(NamedTuple):
    """A decided question. `marks` is as returned by `answer_marks`."""

    number: int
    is_correct: bool
    marks: list[bytes]


def record_trade(sim: MarketRun, period: int, traded: notes.Traded) -> None:
    """Add a trade that has just happened."""
    parties, limits = (traded.buyer, traded.seller), (traded.bid.price, traded.ask.price)
    row = (sim.now, period, *parties, traded.price, traded.quantity, *limits)
    _add_row(sim, "trades", traded.trade, row, MAX_TRADES)


def recent_trades(sim: MarketRun) -> list[PastTrade]:
    """Return the latest trades, oldest first."""
    return [PastTrade(number, *row) for number, row in sim.meters.tables.get("trades", {}).items()]


def answer_marks(sim: MarketRun) -> list[bytes]:
    """Return how the solvers have answered the latest question: a row before the exchange, and one after each round."""
    question = aggregator_of(sim).questions.records[0]
    solvers = solvers_of(sim)
    rows = [bytearray(len(solvers)) for _ in range(sim.params.rounds + 1)]
    for column, solver in enumerate(solvers):
        if solver.question == question:
            for row, answer in zip(rows, solver.answers, strict=False):
                row[column] = CORRECT if answer == question.solution else WRONG
    return [bytes(row) for row in rows]


def record_question(sim: MarketRun, decided: notes.Decided, marks: list[bytes]) -> None:
    """Add a question that has just been decided."""
    _add_row(sim, "questions", decided.question, (decided.is_correct, *b"".join(marks)), MAX_QUESTIONS)


def recent_questions(sim: MarketRun) -> list[PastQuestion]:
    """Return the latest decided questions, oldest first."""
    questions = []
    for number, (is_correct, *marks) in sim.meters.tables.get("questions", {}).items():
        width = len(marks) // (sim.params.rounds + 1)
        rows = [bytes(marks[start : start + width]) for start in range(0, len(marks), width)]
        questions.append(PastQuestion(number, bool(is_correct), rows))
    return questions


def _add_row(sim: MarketRun, name: str, key: int, row: tuple[int, ...], limit: int) -> None:
    table = sim.meters.tables.setdefault(name, {})
    table[key] = row
    if len(table) > limit:
        del table[next(iter(table))]
