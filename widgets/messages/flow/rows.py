"""Choose the arrows that get a row, and group them under headings. The height decides, so rows stay still."""

from collections.abc import Iterable, Sequence
from itertools import groupby

from engine.base.duration import NEVER
from engine.base.viewdata.flow import FlowArrow, FlowEnd, Priority
from widgets.messages.flow.arrow_traffic import ArrowTraffic, active_since
from widgets.messages.flow.marks import IDLE, STOPPED, ArrowMark
from widgets.messages.traffic.window import RateWindow

SPARE_ROWS = {Priority.MAIN: 1, Priority.STEP: 1, Priority.SIDE: 2, Priority.RARE: 4}
"""The rows that an arrow must leave for the cause of a fault and for the list."""
_SPARE_ROWS_IN_ORDER = 4  # with fewer, a pair of roles gets only one heading

Section = list[FlowArrow]
"""The arrows under one heading."""


def choose_sections(arrows: Sequence[FlowArrow], height: int) -> list[Section]:
    """Return the rows that fit in `height`, in the protocol's order.

    If the protocol returns to a pair of roles, their heading is repeated. A low pane moves those arrows up instead.
    """
    chosen: set[int] = set()
    for index in sorted(range(len(arrows)), key=lambda index: arrows[index].priority):
        wanted = [arrows[one] for one in (*chosen, index)]
        if len(wanted) + len(set(map(_ends, wanted))) + SPARE_ROWS[arrows[index].priority] <= height:
            chosen.add(index)
    rows = [arrows[index] for index in sorted(chosen)]
    in_order = _sections(rows)
    if height_of(in_order) + _SPARE_ROWS_IN_ORDER <= height:
        return in_order
    headings = list(dict.fromkeys(map(_ends, rows)))
    return _sections(sorted(rows, key=lambda row: headings.index(_ends(row))))


def lend_rows(
    rows: Sequence[ArrowTraffic], marks: Sequence[ArrowMark], hidden: Sequence[ArrowTraffic], window: RateWindow
) -> list[ArrowTraffic]:
    """Return `rows`, in which each `hidden` arrow that is in use replaces a silent one under its heading.

    Only a response to a fault takes any silent row, and even then one arrow that has stopped stays. Routine traffic
    replaces only an arrow that has had no message, so that a healthy run keeps its rows.
    """
    shown = list(rows)
    stopped = [at for at, mark in enumerate(marks) if mark is STOPPED]
    silent = [at for at, mark in enumerate(marks) if mark is IDLE or at in stopped[1:]]
    silent.sort(key=lambda at: (marks[at] is IDLE, rows[at].arrow.priority))
    for row in sorted([one for one in hidden if one.is_in_use(window)], key=lambda one: one.arrow.priority):
        arrow, began = row.arrow, min([(lane.ended or lane.moving)[0].sent for lane in row.lanes])
        alike = [at for at, one in enumerate(rows) if one is shown[at] and _ends(one.arrow) == _ends(arrow)]
        free = [at for at in silent if at in alike]
        is_new = window.retained_from <= window.disturbed_at <= began
        if not (is_new or (arrow.is_recovery and window.disturbed_at != NEVER)):
            is_routine = not window.retained_from and began < active_since(window)
            free = [at for at in free if is_routine and not (rows[at].lanes or rows[at].arrow.is_recovery)]
        if arrow.is_recovery and arrow.priority >= Priority.SIDE:  # they take turns, as NEW-VIEW follows VIEW-CHANGE
            free += [at for at in alike if rows[at].arrow.is_recovery]
        if free:
            shown[free[-1]] = row
    return shown


def height_of(sections: Sequence[Section]) -> int:
    """Return the lines of `sections`, with their headings."""
    return sum([1 + len(section) for section in sections])


def _sections(rows: Iterable[FlowArrow]) -> list[Section]:
    return [list(section) for _, section in groupby(rows, key=_ends)]


def _ends(arrow: FlowArrow) -> tuple[FlowEnd, FlowEnd]:
    return arrow.left, arrow.right
