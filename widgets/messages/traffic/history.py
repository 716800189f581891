"""Draw the history of a lane as a row of bars, whose heights are the messages that were delivered."""

from itertools import groupby
from operator import itemgetter

from widgets.kit.area import EIGHTHS
from widgets.kit.text import Line
from widgets.messages.traffic.readings import Reading
from widgets.messages.traffic.window import RateWindow

NOTHING, ALL_LOST = "·", "×"
_NEW = "new"
_LEVELS = 7  # a full block would touch the row above


def history_cells(
    reading: Reading, window: RateWindow, *, top: int, bar_width: int, is_lit: bool
) -> list[tuple[str, str]]:
    """Return the glyph and the ink of each cell. A bar of `top` messages has the full height.

    The bars before the last fault or repair are grey, and the last one is bright if the lane `is_lit`.
    """
    cells: list[tuple[str, str]] = []
    for start, delivered, lost in zip(window.bar_starts, reading.delivered, reading.lost, strict=True):
        end = start + window.bar
        is_before_change = start + window.bar // 2 < window.changed_at and window.changed_at > 0
        if end <= 1 or (window.retained_from and start < window.retained_from):
            cell = " ", "plain"
        elif delivered:
            bar_ink = "dim~45" if is_before_change else "accent" if is_lit and end == window.tick else "accent~30"
            cell = EIGHTHS[max(1, round(_LEVELS * delivered / top))], bar_ink
        elif lost:
            cell = ALL_LOST, "dim" if is_before_change else "bad"
        else:
            cell = NOTHING, "faint"
        cells += [cell] * bar_width
    if reading.is_new and any(reading.delivered) and all(glyph in (" ", NOTHING) for glyph, _ in cells[: len(_NEW)]):
        cells[: len(_NEW)] = [(letter, "warn") for letter in _NEW]
    return cells


def join_cells(cells: list[tuple[str, str]]) -> Line:
    """Join the adjacent cells that have the same ink."""
    return [("".join([glyph for glyph, _ in run]), ink) for ink, run in groupby(cells, key=itemgetter(1))]
