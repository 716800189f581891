"""The odds line below the timeline: a bar chart of a condition's probability over time."""

from bisect import bisect_right

from engine.base.viewdata.panes import OddsView
from widgets.kit.area import EIGHTHS
from widgets.kit.text import Line, clean, clip, fit_line, line_cells
from widgets.timeline.marks import TimeScale

LARGEST_CHANGE = "▲"


def odds_line(odds: OddsView, now: int, scale: TimeScale, left: int, width: int) -> Line:
    """Return one bar per column of `scale`, starting at cell `left`, followed by the probability at `now` (µs)."""
    line: Line = [(" " * left, "plain")]
    change_column = scale.column(odds.turned) if odds.turned >= 0 else -1
    for column in range(scale.width):
        probability = probability_at(odds, scale.time(column))
        if column == change_column:
            line.append((LARGEST_CHANGE, "accent!"))
        else:
            line.append((" ", "plain") if probability is None else (EIGHTHS[1 + round(7 * probability)], "accent"))
    current = probability_at(odds, now)
    text = ("odds of " if current is None else f"{current:.0%} odds now: ") + clean(odds.condition)
    note = f" · {odds.note}" if odds.note else ""
    if current is not None and line_cells(line) + len(f"  {text}{note}") > width:
        brief = f"{current:.0%} odds"
        if line_cells(line) + len(f"  {brief}{note}") <= width and note:
            text = brief
    line += [("  ", "plain"), (clip(text, max(0, width - line_cells(line) - 2)), "title")]
    if line_cells(line) + len(note) <= width:
        line.append((note, "dim"))
    return fit_line(line, width)


def probability_at(odds: OddsView, time: int) -> float | None:
    """Return the probability at `time` (µs), interpolated linearly, or None outside the estimated range."""
    after = bisect_right(odds.dots, (time, 2.0))
    if after == len(odds.dots):
        return odds.dots[-1][1] if odds.dots and odds.dots[-1][0] == time else None
    if after == 0:
        return None
    (since, earlier), (until, later) = odds.dots[after - 1 : after + 1]
    return earlier + (later - earlier) * (time - since) / (until - since)
