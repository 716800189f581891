"""Computes the histogram and the other-seed runs for the enlarged metric while it is visible."""

from app.runs.live.background.other_seeds import OtherSeedRuns
from app.runs.live.pacing.driver import Driver
from engine.base.viewdata.panes import FigureView, OtherSeeds
from engine.views.metrics import histogram
from widgets.metrics.pane import MetricsPane


class MetricDetailController:
    """Feeds the Metrics pane. Side-by-side runs get no other seeds, since they are compared with each other."""

    def __init__(self, pane: MetricsPane, driver: Driver) -> None:
        self._pane = pane
        self._driver = driver
        is_single_run = len(driver.runs.histories) == 1
        self._other_runs = OtherSeedRuns(driver.history, driver.clock) if is_single_run else None
        self._shown_seeds: OtherSeeds | None = None
        self.hides_other_seeds = False
        """True while a tutorial asks for a prediction, which the other seeds would give away."""

    def refresh(self) -> None:
        """Show the details of the enlarged metric, if there is one, and request idle time for the missing runs."""
        self._show_details()
        if self._shown_seeds is not None and self._shown_seeds.runs < self._shown_seeds.wanted:
            self._driver.wake()

    def _show_details(self) -> None:
        name = self._pane.detail_metric
        other_runs = None if self.hides_other_seeds else self._other_runs
        self._shown_seeds = other_runs.view(name) if other_runs is not None and name else None
        if name:
            self._pane.show_details(FigureView(name, self._shown_seeds, histogram(self._driver.sim, name)))

    def finish_other_seed_runs(self) -> None:
        """Complete all other-seed runs at once, for a screenshot."""
        if self._other_runs is not None and self._pane.detail_metric:
            self._other_runs.finish()
            self.refresh()

    def work(self, seconds: float) -> bool:
        """Continue the other-seed runs for about `seconds`. Return True if work remains."""
        if self._other_runs is None or not self._pane.detail_metric or self.hides_other_seeds:
            return False
        has_more = self._other_runs.work(seconds)
        if self._other_runs.view(self._pane.detail_metric) is not self._shown_seeds:
            self._show_details()
        return has_more
