"""The data of a market: its order book, its trades, and its supply and demand."""

from __future__ import annotations

from msgspec import Struct

from engine.base.viewdata.main_view.part import MainViewPart


class BookOrder(Struct, frozen=True):
    """An order that rests in the book."""

    key: str  # the selection key
    trader: str
    agent: int  # the trader's id, which gives its colour
    price: int
    quantity: int


class TapeTrade(Struct, frozen=True):
    """A trade between two named traders."""

    key: str  # the selection key
    time: int
    price: int
    quantity: int
    buyer: str
    seller: str
    is_old: bool = False  # it is from an earlier period, and is dimmed
    limits: tuple[int, int] | None = None  # the prices of its bid and its ask, which the book lists as filled


class OrderBook(MainViewPart, frozen=True):
    """A limit order book, beside the tape of its trades and the supply and demand curves."""

    title: str
    bids: tuple[BookOrder, ...]  # best first, as are the asks
    asks: tuple[BookOrder, ...]
    trades: tuple[TapeTrade, ...] = ()  # newest first
    demand: tuple[int, ...] = ()  # the value of each unit, highest first
    supply: tuple[int, ...] = ()  # the cost of each unit, lowest first
    equilibrium: tuple[int, float] | None = None  # the quantity and the price
    prices: tuple[int, ...] = ()  # of this period's trades, oldest first; they are marked between the curves
