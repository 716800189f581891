"""Draw a running timer as a bar that shrinks towards the left, followed by the remaining time."""

from collections.abc import Sequence
from math import ceil

from engine.base.viewdata.countdown_text import ELAPSED, HALF_CELL, REMAINING, format_remaining, remaining_bar
from engine.base.viewdata.main_view import Countdown, Wait
from widgets.kit.glyphs import TONE
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, first_fitting, line_cells

INK = "good~1"
SAMPLE = REMAINING + HALF_CELL + ELAPSED
_TEXT_WIDTH = len("expired")
_MIN_BAR_WIDTH = 8  # the text is dropped before the bar gets shorter than this
FULL_WIDTH = _MIN_BAR_WIDTH + 1 + _TEXT_WIDTH
"""The least width of a timer that has both its bar and its time."""
_WARNING_SHARE = 1 / 3  # of the timer's duration
_WAIT_GAP = "   "
_WAIT_FRAME_WIDTH = len("! ") + 1 + FULL_WIDTH  # of a wait without its text


def timer_line(timer: Countdown, max_duration: int, width: int) -> Line:
    """Return `timer` in exactly `width` cells.

    Timers up to `max_duration` share one scale, so the shortest bar expires first. A longer timer is scaled to fit.
    """
    has_text = width >= FULL_WIDTH
    bar_width = width - _TEXT_WIDTH - 1 if has_text else width
    full = max(1, max_duration, timer.duration, timer.remaining)
    bar = remaining_bar(timer.remaining, full, bar_width)
    elapsed = ELAPSED * (ceil(bar_width * timer.duration / full) - len(bar))
    is_late = timer.remaining <= _WARNING_SHARE * timer.duration
    line: Line = [(bar, "warn" if is_late else INK), (elapsed.ljust(bar_width - len(bar)), "faint")]
    if has_text:
        line.append((format_remaining(timer.remaining).rjust(1 + _TEXT_WIDTH), "warn!" if is_late else "dim"))
    return [piece for piece in line if piece[0]]


def draw(sheet: Sheet, timer: Countdown, max_duration: int, x: int, y: int, width: int) -> None:
    """Draw `timer` in `width` cells from (x, y) on, as `timer_line` does."""
    sheet.put_line(x, y, timer_line(timer, max_duration, width))


def min_wait_width(wait: Wait) -> int:
    """Return the width of `wait` with its shortest text."""
    return cells(wait.texts[-1]) + _WAIT_FRAME_WIDTH


def waits_line(waits: Sequence[Wait], width: int) -> Line:
    """Return a line of at most `width` cells with the first of `waits`, and the others as far as they fit."""
    line: Line = []
    waits = [wait for wait in waits if wait.timer.remaining > 0]  # its text needs a time, as in "times out in"
    for index, wait in enumerate(waits):
        gap = _WAIT_GAP if line else ""
        room = width - line_cells(line) - len(gap) - _WAIT_FRAME_WIDTH
        texts = [clean(text) for text in wait.texts]
        if line and cells(texts[-1]) > room:
            break
        reserved = len(_WAIT_GAP) + min_wait_width(waits[index + 1]) if index + 1 < len(waits) else 0
        text = first_fitting(texts, room - reserved, "") or first_fitting(texts, room, clip(texts[-1], max(1, room)))
        line += [(f"{gap}{TONE[wait.tone]} {text} ", f"{wait.tone}!"), *timer_line(wait.timer, 0, FULL_WIDTH)]
    return line
