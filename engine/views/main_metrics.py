"""Keeps metrics out of the few that the Metrics pane shows until it is zoomed."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from msgspec.structs import replace

from engine.base.viewdata.panes import MetricView


def with_secondary(rows: Iterable[MetricView], names: Collection[str]) -> tuple[MetricView, ...]:
    """Return `rows` with those in `names` marked as secondary."""
    return tuple([replace(row, secondary=True) if row.name in names else row for row in rows])
