"""Items of the main view that mark the subject of a story. Only built-in scenarios use them."""

from __future__ import annotations

from engine.base.viewdata.main_view import Blackboard, BookOrder, PartitionStrip


class MarkedOrder(BookOrder, frozen=True):
    """An order with an asterisk after its trader's name."""


class MarkedStrip(PartitionStrip, frozen=True):
    """A partition with brackets around its name."""


class MarkedBlackboard(Blackboard, frozen=True):
    """A blackboard that lists only the entry `subject` and its `dependents`, and has brackets around its digit."""

    subject: int = 0
    dependents: tuple[int, ...] = ()
