"""The line below the arrows: the cause of their marks."""

from collections.abc import Sequence

from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Hindrance, Lane
from widgets.kit.text import Line, clip, first_fitting
from widgets.messages.flow.marks import STOPPED, ArrowMark, missed_messages
from widgets.messages.traffic.causes import cause_texts, obstacle_of
from widgets.messages.traffic.window import RateWindow

_LOSING = frozenset(Hindrance) - {Hindrance.FROZEN, Hindrance.HOLD_COMMAND, Hindrance.DELAY, Hindrance.BYZANTINE}


def cause_lines(
    view: NetworkView,
    marks: Sequence[ArrowMark],
    hidden: Sequence[Lane],
    window: RateWindow,
    width: int,
    rows: int,
) -> list[Line]:
    """Return the line, if any, for the `marks` of the arrows and the `hidden` lanes, given that `rows` are spare.

    An active fault keeps its line between its losses, so that the line does not flicker, until the run has recovered.
    """
    hitting = {obstacle for mark in marks if mark is not STOPPED for obstacle in mark.obstacles}
    hitting.update([obstacle_of(one, view.faults) for one in missed_messages(hidden, view, window)])
    others = set() if view.faults.has_recovered else set(STOPPED.obstacles) - {Hindrance.BYZANTINE}
    causes = cause_texts(view.faults, hitting, STOPPED.obstacles if STOPPED in marks else others)
    if not causes or not rows:
        return []
    ink = "bad" if hitting & _LOSING or view.faults.down else "warn"
    return [[(first_fitting(causes, width, "") or clip(causes[-1], width), ink)]]
