"""The legend below the small charts of the Metrics pane."""

from collections.abc import Sequence
from math import isfinite

from engine.base.viewdata.formatting import NOT_READY
from engine.base.viewdata.panes import ControlHeading, MetricView
from widgets.kit.text import Line, first_fitting, line_cells
from widgets.metrics.chart import control_line
from widgets.metrics.notes import luck_caveat
from widgets.metrics.pairs import DIVIDER

OTHER_RUN = THEORY_DOTS = "⠂"
CONTROL_LINE = "─"
MARK_LABELS = {
    "✕": "crash",
    "●": "restart",
    "◐": "slow or frozen",
    "◌": "join",
    "▽": "leave",
    "☠": "Byzantine fault",
    "◷": "clock skew",
    "╱": "partition",
    "✓": "heal",
    "≈": "link change",
}
"""The legend text of each mark on a chart. Any other mark is one of the scenario's own commands."""


def draw_legend(metrics: Sequence[MetricView], width: int, height: int) -> tuple[list[Line], set[str]]:
    """Return the time axis and the legend of the charts in at most `height` lines, and the marks that it explains.

    The marks of the latest commands come first.
    """
    charted = [metric for metric in metrics if metric.series]
    if not charted:
        return [], set()
    entries: list[Line] = [[("time: 0 to now", "dim")]]
    label = charted[0].control_heading.label
    if charted[0].control == NOT_READY:
        notes = [f"{NOT_READY} {text}" for text in charted[0].control_heading.problem]
        entries.insert(0, [(first_fitting(notes, width - 2, ""), "dim")])
    elif charted[0].control:
        entries.insert(0, _pair_names(charted[0].control_heading))
    if caveat := luck_caveat(metrics):
        entries.append(_entry(CONTROL_LINE, "dim", f"{label} ({caveat[-1]})"))
    elif any(any(map(isfinite, control_line(metric))) for metric in charted):
        entries.append(_entry(CONTROL_LINE, "dim", label))
    if any(metric.rival_series for metric in charted):
        entries.append(_entry(OTHER_RUN, "warn!", "other run"))
    if any(any(map(isfinite, metric.theory_series)) for metric in charted):
        entries.append(_entry(THEORY_DOTS, "plain", "theory"))
    lines: list[Line] = []
    for entry in entries:
        _append(lines, entry, width, height)
    explained = set()
    for glyph, tone in {glyph: tone for _, glyph, tone in reversed(charted[0].marks)}.items():
        if _append(lines, _entry(glyph, f"{tone}!", MARK_LABELS.get(glyph, "command")), width, height):
            explained.add(glyph)
    return lines, explained


def _pair_names(heading: ControlHeading) -> Line:
    """Return the names of the two values in the title of a chart."""
    own = f"with {heading.omits[-1]}" if heading.omits else "with fault"
    return [(own, "dim"), (DIVIDER, "faint"), (heading.label, "dim")]


def _entry(glyph: str, ink: str, meaning: str) -> Line:
    return [(f"{glyph} ", ink), (meaning, "dim")]


def _append(lines: list[Line], entry: Line, width: int, height: int) -> bool:
    """Add `entry` to the last of `lines` or to a new one. Return whether it fits."""
    if lines and line_cells(lines[-1]) + 2 + line_cells(entry) <= width:
        lines[-1] += [("  ", "dim"), *entry]
    elif len(lines) < height and line_cells(entry) < width:
        lines.append([(" ", "dim"), *entry])
    else:
        return False
    return True
