"""Export metrics over virtual time as CSV, with a row per sample and a column per metric."""

import csv
import math
from collections.abc import Mapping
from itertools import chain
from typing import Any, TextIO

from app.base.reports.spreadsheet import guard_formula
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import Progress, TimeSpan
from engine.base.duration import seconds
from engine.base.plural import plural
from engine.simulation import Simulation
from scenarios.common.side_by_side import runs_by_label

DEFAULT_ROWS = 200  # Approximate; used without --every.


def write_metrics(file: TextIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Sample the metrics at regular intervals, including both ends of the time span, and return a summary.

    A per-agent metric gets a column `name.agent` for each agent. Missing values are empty.
    """
    since, until = request.time_span(span.end)
    every = request.every or _round_step((until - since) / DEFAULT_ROWS)
    sims = [history.sim for history in span.runs.histories]
    sides = {f"{label}.": sim for label, sim in runs_by_label(type(span.runs.scenario), sims).items()} or {"": span.sim}
    rows = []
    for moment in chain(range(since, until, every), [until]):
        span.go_to(moment)
        rows.append((seconds(moment), _sample_metrics(sides)))
        progress((moment - since) / max(1, until - since), f"{seconds(moment):,.1f} s")
    metrics = [prefix + spec.name for prefix, sim in sides.items() for spec in sim.scenario.metrics]
    names = list(dict.fromkeys(name for metric in metrics for name in _metric_columns(metric, rows)))
    writer = csv.writer(file, lineterminator="\n")
    writer.writerow(["time", *map(guard_formula, names)])
    writer.writerows([time, *(_format_cell(values.get(name)) for name in names)] for time, values in rows)
    return f"{plural(len(rows), 'row')} of {plural(len(names), 'metric')}"


def _sample_metrics(sides: Mapping[str, Simulation]) -> dict[str, Any]:
    """Return the value of each column. `sides` maps the prefix of a run's columns to the run."""
    flat: dict[str, Any] = {}
    for prefix, sim in sides.items():
        for name, value in sim.metrics().items():
            if isinstance(value, dict):
                flat |= {f"{prefix}{name}.{agent}": agent_value for agent, agent_value in value.items()}
            else:
                flat[prefix + name] = value
    return flat


def _metric_columns(metric: str, rows: list[tuple[float, dict[str, Any]]]) -> list[str]:
    """Return the per-agent columns of `metric` in order of appearance, or just `metric` if it has none."""
    parts = [name for _, values in rows for name in values if name.startswith(f"{metric}.")]
    return parts or [metric]


def _format_cell(value: Any) -> Any:
    """Return the CSV value of a metric. None, NaN and infinity become empty cells."""
    if value is None or (isinstance(value, float) and not math.isfinite(value)):
        return ""
    return guard_formula(value)


def _round_step(micros: float) -> int:
    """Round `micros` up to 1, 2 or 5 times a power of ten, and to at least 1."""
    power: int = 10 ** math.floor(math.log10(max(1.0, micros)))
    return next(power * factor for factor in (1, 2, 5, 10) if power * factor >= micros - 1e-9)
