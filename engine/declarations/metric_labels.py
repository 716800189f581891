"""Collects the rows that the metrics of a scenario class declare, and derives its `metric_labels` from them."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import TYPE_CHECKING

from engine.declarations.commentary import Commentary, commentary_of
from engine.declarations.decorators import LiveMetricSpec, MetricSpec, Row

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario


class _DerivedLabels(dict[str, str]):
    """The labels that an author has `written` in `metric_labels`, followed by those of the other `rows` by place."""

    def __init__(self, written: Mapping[str, str], rows: Mapping[str, Row]) -> None:
        super().__init__(written)
        self.written, self.rows = written, rows
        for name in sorted(rows, key=lambda name: rows[name].place or math.inf):
            self.setdefault(name, rows[name].label)


def declared_rows(kind: type) -> dict[str, Row]:
    """Return the rows of the scenario class `kind` by name. A metric that is overridden without a row keeps its row."""
    lists = [vars(base).get(name) for base in reversed(kind.__mro__) for name in ("metrics", "live_metrics")]
    specs = [spec for one in lists if isinstance(one, tuple) for spec in one]
    return {spec.row_name: spec.row for spec in specs if isinstance(spec, MetricSpec | LiveMetricSpec) and spec.row}


def summary_metrics(kind: type[Scenario]) -> list[str]:
    """Return the names of the metrics that have a place in the summary, in that order.

    The summary belongs to a scenario's commentary, so a subclass that does not repeat that inherits no places from it.
    """
    others = [base for base in kind.__mro__ if commentary_of(base) not in (Commentary(), commentary_of(kind))]
    dropped = [item for base in others for item in declared_rows(base).items()]
    places = {name: row.summary_place for name, row in declared_rows(kind).items() if (name, row) not in dropped}
    return sorted([name for name in places if places[name]], key=lambda name: places[name])


def add_row_labels(kind: type[Scenario]) -> None:
    """Add the labels of its rows to the `metric_labels` of the new class `kind`.

    Labels that an author writes in `metric_labels` replace all inherited ones, including those of inherited rows.
    """
    labels = kind.metric_labels
    inherited = [item for base in kind.__bases__ for item in declared_rows(base).items()]
    own = {name: row for name, row in declared_rows(kind).items() if (name, row) not in inherited}
    if isinstance(labels, _DerivedLabels):
        of_bases = [getattr(base, "metric_labels", None) for base in reversed(kind.__bases__)]
        rows = {name: row for one in of_bases if isinstance(one, _DerivedLabels) for name, row in one.rows.items()}
        if rows | own != labels.rows:
            kind.metric_labels = _DerivedLabels(labels.written, rows | own)
    elif own and isinstance(labels, Mapping):  # validation.py reports another type
        kind.metric_labels = _DerivedLabels(labels, own)
