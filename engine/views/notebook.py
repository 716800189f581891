"""Renders a run as HTML for notebooks: a summary, its metrics, and charts of those that changed."""

from __future__ import annotations

from collections.abc import Sequence
from html import escape
from math import isfinite
from typing import TYPE_CHECKING

from engine.base.duration import spaced_duration
from engine.base.viewdata.panes import MetricView
from engine.views.metrics import listed_metric_views

if TYPE_CHECKING:
    from engine.simulation import Simulation

WIDTH, HEIGHT = 220, 60  # of a chart, in pixels
MAX_CHARTS = 4  # charts side by side
COLOUR = "#2a8fa0"


def as_html(sim: Simulation) -> str:
    """Return the summary of `sim` as HTML without scripts."""
    views = listed_metric_views(sim)
    ended = f"; {escape(sim.over)}" if sim.over else ""
    head = (
        f"<b>{escape(type(sim.scenario).title)}</b>, seed {sim.seed}: {spaced_duration(sim.now)} of virtual time, "
        f"{sim.events:,} events{ended}"
    )
    charts = "".join([_svg_chart(view) for view in views if len(set(filter(isfinite, view.series))) > 1][:MAX_CHARTS])
    cells = [(view.label, f"{view.value} {view.unit}", view.theory, view.help) for view in views]
    rows = "".join([f"<tr>{''.join([f'<td>{escape(cell)}</td>' for cell in row])}</tr>" for row in cells])
    names = "<tr><th>metric</th><th>value</th><th>theory</th><th></th></tr>"
    return f"<p>{head}</p><div>{charts}</div><table>{names}{rows}</table>"


def _svg_chart(view: MetricView) -> str:
    """Return an SVG chart of one metric over time, with the theory dashed."""
    values = [0.0, *filter(isfinite, (*view.series, *view.theory_series))]
    low, high = min(values), max(values)
    theory = f'<path d="{_svg_path(view.theory_series, low, high)}" fill="none" stroke="#888" stroke-dasharray="3"/>'
    return (
        f'<svg width="{WIDTH}" height="{HEIGHT + 22}" role="img"><text x="2" y="13" font-size="12" '
        f'fill="currentColor">{escape(view.label)} {escape(view.value)}</text>'
        f'<g transform="translate(2 20)">{theory if view.theory_series else ""}'
        f'<path d="{_svg_path(view.series, low, high)}" fill="none" stroke="{COLOUR}" stroke-width="2"/></g></svg>'
    )


def _svg_path(values: Sequence[float], low: float, high: float) -> str:
    """Return an SVG path through the finite `values`, with a gap at each other value."""
    path, pen = [], "M"
    across, down = (WIDTH - 12) / max(1, len(values) - 1), HEIGHT / ((high - low) or 1.0)
    for at, value in enumerate(values):
        if isfinite(value):
            path.append(f"{pen}{at * across:.1f} {(high - value) * down:.1f}")
        pen = "L" if isfinite(value) else "M"
    return "".join(path)
