"""Removes theoretical values from views, while a tutorial asks the user for a prediction."""

from msgspec.structs import replace

from engine.base.viewdata.main_view import StageView
from engine.base.viewdata.panes import MetricView


def metrics_without_theory(metrics: tuple[MetricView, ...]) -> tuple[MetricView, ...]:
    """Return `metrics` without their theoretical values."""
    return tuple([replace(one, theory="", theory_series=()) for one in metrics])


def main_view_without_theory(view: StageView) -> StageView:
    """Return the main `view` without its theoretical curves and its warning, which would answer a question."""
    return replace(view, parts=tuple([part.without_theory() for part in view.parts]), warning=())
