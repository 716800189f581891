"""The order book, its tape, and supply and demand."""

import pytest

from engine.base.viewdata.main_view import BookOrder, OrderBook, TapeTrade
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds.order_book import view as order_book

BIDS = tuple(BookOrder(f"order {n}", f"b-{n}", n, 100 - n, 1) for n in range(1, 9))
ASKS = (BookOrder("order 9", "s-1", 9, 104, 12),)
TRADES = (TapeTrade("trade 1", 1_500_000, 101, 3, "b-9", "s-2"),)
BOOK = OrderBook("Order book", BIDS, ASKS, TRADES, (150, 110, 60), (55, 95, 145), (2, 102.5), (101,))


def draw(part, width, height):
    return order_book.draw(part, width, height, DEFAULT_VIEWPORT)


def test_the_three_panels_fit_a_small_terminal():
    picture = draw(BOOK, 76, 12)
    lines = text_lines(picture)
    assert " ".join(lines[0].split()) == "Order book spread 5 │ Trades │ Supply and demand ◆ trade"
    assert lines[2].split()[:6] == ["b-1", "×1", "99", "104", "×12", "s-1"]
    assert "101 ×3 s-2→b-9" in lines[1]
    assert all(text in "\n".join(lines[1:]) for text in ("demand", "supply", "◆", "equilibrium: 2 at 102.5"))
    assert {item.key for item in picture.items} == {order.key for order in (*BIDS, *ASKS, *TRADES)}


def test_a_crossed_book_and_hidden_orders_are_labelled():
    lines = text_lines(draw(OrderBook("Order book", BIDS, (BookOrder("order 9", "s-1", 9, 99, 1),)), 30, 6))
    assert lines[0].endswith("crossed")
    assert lines[-1].strip() == "⋯ more"


@pytest.mark.parametrize(
    "part", [BOOK, OrderBook("", (), ()), OrderBook("flat", (), (), (), (5,), (5,), (1, 5.0), (9, 1))]
)
def test_nothing_is_drawn_outside_the_pane(part):
    for width, height in ((2, 1), (26, 2), (50, 5), (76, 5), (196, 20)):
        picture = draw(part, width, height)
        assert len(picture.lines) <= height and all(line_cells(line) <= width for line in picture.lines)
        assert all(item.y < height and item.x + item.width <= width for item in picture.items)
