"""Keeps metrics out of the Metrics pane, or out of the few that it shows until it is zoomed."""

from collections.abc import Collection, Iterable

from msgspec.structs import replace

from engine.base.viewdata.panes import MetricView


def with_secondary(rows: Iterable[MetricView], names: Collection[str]) -> tuple[MetricView, ...]:
    """Return `rows` with those in `names` marked as secondary."""
    return tuple([replace(row, secondary=True) if row.name in names else row for row in rows])


def without_makespan(rows: Iterable[MetricView], *, is_endless: bool) -> tuple[MetricView, ...]:
    """Return `rows`, without the makespan if the run is endless: there it is only the time of the latest completion."""
    return tuple([row for row in rows if not (is_endless and row.name == "makespan")])
