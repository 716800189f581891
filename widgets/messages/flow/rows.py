"""Choose the arrows that get a row, and group them under headings. Only the height decides, so rows stay still."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import groupby

from engine.base.viewdata.flow import FlowArrow, FlowEnd, Priority

SPARE_ROWS = {Priority.MAIN: 1, Priority.STEP: 1, Priority.SIDE: 2, Priority.RARE: 4}
"""The rows that an arrow must leave for the cause of a fault and for the list."""
_SPARE_ROWS_IN_ORDER = 4  # with fewer, a pair of roles gets only one heading

Row = list[FlowArrow]
"""An arrow, and those that take turns with it."""
Section = list[Row]
"""The rows under one heading."""


def choose_sections(arrows: Sequence[FlowArrow], height: int) -> list[Section]:
    """Return the rows that fit in `height`, in the protocol's order.

    If the protocol returns to a pair of roles, their heading is repeated. A low pane moves those arrows up instead.
    """
    chosen: set[int] = set()
    for index in sorted(range(len(arrows)), key=lambda index: arrows[index].priority):
        wanted = [arrows[one] for one in (*chosen, index)]
        if len(wanted) + len(set(map(_ends, wanted))) + SPARE_ROWS[arrows[index].priority] <= height:
            chosen.add(index)
    rows: list[Row] = []
    for index, arrow in enumerate(arrows):
        if index in chosen:
            rows.append([arrow])
        elif arrow.shares_row and rows and rows[-1][-1] is arrows[index - 1]:
            rows[-1].append(arrow)
    in_order = _sections(rows)
    if height_of(in_order) + _SPARE_ROWS_IN_ORDER <= height:
        return in_order
    headings = list(dict.fromkeys([_ends(row[0]) for row in rows]))
    return _sections(sorted(rows, key=lambda row: headings.index(_ends(row[0]))))


def height_of(sections: Sequence[Section]) -> int:
    """Return the lines of `sections`, with their headings."""
    return sum([1 + len(section) for section in sections])


def _sections(rows: Iterable[Row]) -> list[Section]:
    return [list(section) for _, section in groupby(rows, key=lambda row: _ends(row[0]))]


def _ends(arrow: FlowArrow) -> tuple[FlowEnd, FlowEnd]:
    return arrow.left, arrow.right
