"""The lines below the arrows: the cause of their marks, and the types without a row that miss messages too."""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.viewdata.flow import FlowArrow
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Obstacle
from widgets.kit.text import Line, clean, clip, first_fitting, shorten
from widgets.messages.flow.marks import STOPPED, ArrowMark, missed_messages
from widgets.messages.traffic.causes import cause_texts, obstacle_of
from widgets.messages.traffic.readings import outcome_ink, outcome_of
from widgets.messages.traffic.window import RateWindow

_ROWS_FOR_TWO_LINES = 3
_LOSING = frozenset(Obstacle) - {Obstacle.FROZEN, Obstacle.HOLD_COMMAND, Obstacle.DELAY, Obstacle.BYZANTINE}


def cause_lines(
    view: NetworkView,
    drawn: Sequence[tuple[FlowArrow, ArrowMark]],
    hidden: Sequence[Lane],
    window: RateWindow,
    width: int,
    rows: int,
) -> list[Line]:
    """Return the lines for the `drawn` arrows and the `hidden` lanes, given that `rows` are spare.

    An active fault keeps its line between its losses, so that the line does not flicker, until the run has recovered.
    """
    marks = [mark for _, mark in drawn]
    reported = {arrow.words for arrow, mark in drawn if mark.has_missed}
    unreported = [lane for lane in hidden if lane.words not in reported]
    missing = [(lane, missed) for lane in unreported if (missed := missed_messages([lane], window))]
    hitting = {obstacle for mark in marks if mark is not STOPPED for obstacle in mark.obstacles}
    hitting.update([obstacle_of(one, view.faults) for _, missed in missing for one in missed])
    others = set() if view.faults.has_recovered else set(STOPPED.obstacles) - {Obstacle.BYZANTINE}
    causes = cause_texts(view.faults, hitting, STOPPED.obstacles if STOPPED in marks else others)
    if not causes or not rows:
        return []
    ink = "bad" if hitting & _LOSING or view.faults.down else "warn"
    if not missing:
        return [_fitting(causes, width, ink)]
    outcome = outcome_of([one for _, missed in missing for one in missed])
    names = list(dict.fromkeys([clean(lane.words) for lane, _ in missing]))
    lead = f"also {outcome}" if reported else outcome
    listed = [f"{lead}: {', '.join(names)}"]
    listed += [f"{lead}: {names[0]} and {len(names) - 1} more"] * (len(names) > 1)
    unnamed = f"other messages {outcome}", f"more messages {outcome}"
    if rows >= _ROWS_FOR_TWO_LINES:
        return [_fitting(causes, width, ink), _fitting([*listed, *unnamed], width, outcome_ink(outcome))]
    whole_causes = causes[:3]
    joined = [f"{cause}; {rest}" for rest in listed for cause in whole_causes]
    joined += [f"{cause}; {rest}" for cause in causes for rest in unnamed]
    ending = f"; more {outcome}"
    joined += [cause + ending for cause in (*causes, _clip_name(causes[-1], width - len(ending)))]
    return [_fitting(joined, width, ink)]


def _clip_name(cause: str, width: int) -> str:
    """Fit a `cause` such as `coordinator down` into `width` cells, and keep its last word."""
    name, space, state = cause.rpartition(" ")
    return shorten(name, max(1, width - len(space + state))) + space + state


def _fitting(texts: Sequence[str], width: int, ink: str) -> Line:
    return [(first_fitting(texts, width, "") or clip(texts[-1], width), ink)]
