"""Collects the rows that the metrics of a scenario class declare, and derives its `metric_labels` from them."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import TYPE_CHECKING

from engine.declarations.authoring.members import is_built_in
from engine.declarations.decorators import LiveMetricSpec, MetricSpec, Row
from engine.declarations.stories import rules_of, stories_of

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
    """Return the rows in the table of the class `kind` by name. A metric that is overridden without a row keeps it."""
    lists = [vars(base).get(name) for base in reversed(kind.__mro__) for name in ("metrics", "live_metrics")]
    specs = [spec for one in lists if isinstance(one, tuple) for spec in one]
    in_table = [
        one for one in specs if isinstance(one, MetricSpec) or (isinstance(one, LiveMetricSpec) and one.in_table)
    ]
    return {spec.row_name: spec.row for spec in in_table if spec.row}


def summary_rows(kind: type[Scenario]) -> dict[str, Row]:
    """Return the `declared_rows` that apply to the summary. Those of a built-in scenario with other rules do not."""
    dropped = [item for base in _bases_with_other_rules(kind) for item in declared_rows(base).items()]
    return {name: row for name, row in declared_rows(kind).items() if (name, row) not in dropped}


def summary_only_metrics(scenario: Scenario) -> list[LiveMetricSpec]:
    """Return the live metrics that are not in the table, except those of a built-in scenario with other rules."""
    dropped = [spec for base in _bases_with_other_rules(type(scenario)) for spec in base.live_metrics]
    return [spec for spec in scenario.live_metrics if not spec.in_table and spec not in dropped]


def _bases_with_other_rules(kind: type[Scenario]) -> list[type[Scenario]]:
    bases = [base for base in kind.__mro__[1:] if stories_of(base) and is_built_in(base.__module__)]
    return [base for base in bases if base is not rules_of(kind)]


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
