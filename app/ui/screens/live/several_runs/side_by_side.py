"""The live screen of a side-by-side scenario. Every command applies to all sides."""

from app.runs.live.pacing.driver import Driver
from app.runs.live.session import Session
from app.runs.live.several_runs.side_by_side_frames import SidesFramer
from app.ui.screens.live.several_runs.multi_run import MultiRunScreen


class SideBySideScreen(MultiRunScreen):
    """The sides of the driver's scenario, running in step."""

    def __init__(self, driver: Driver, session: Session) -> None:
        self._sides_framer = SidesFramer(driver.runs.scenario, *[history.sim for history in driver.runs.histories])
        super().__init__(driver, session, self._sides_framer)

    def draw(self, *, everything: bool = False) -> None:
        """Draw a frame. Metrics compares the sides when it is large, or when a tutorial refers to metrics."""
        metrics = self.panes.metrics
        is_cited = self.tutorial is not None and bool(self.tutorial.runner.metrics)
        compares = metrics.zoomed or metrics.prefers_charts or is_cited
        if compares != self._sides_framer.compares_metrics:
            self._sides_framer.compares_metrics = compares
            self.update_titles()
            everything = True
        super().draw(everything=everything)

    def update_titles(self) -> None:
        super().update_titles()
        if self._sides_framer.compares_metrics:
            self.panes.metrics.heading = f"{self.panes.metrics.PANE_TITLE}: all sides"
