"""Feeds the Findings view of the Events pane, and acts on the selected finding."""

from collections.abc import Callable

from app.runs.live.background.findings import LiveFindings
from app.runs.rewinding.history import History
from app.ui.screens.live.controls.filters import FilterController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.layout.layout import LayoutController
from app.ui.screens.live.layout.layout_presets import EVENTS
from app.ui.screens.live.shown_run import ShownRun
from engine.analysis.findings import Finding, FindingKind
from engine.base.duration import SECOND
from engine.base.tone import Tone
from engine.base.viewdata.panes import NarrationLine
from widgets.events import EVENTS_VIEW, FINDINGS_VIEW, EventsPane

CATCH_UP_S = 0.3  # seconds spent on missed events when the view opens
CATCH_UP_AT_MAX_SPEED_S = 0.15  # per redraw; max speed leaves no idle time
TONES: dict[FindingKind, Tone] = {
    "violation": "bad",
    "anomaly": "warn",
    "bottleneck": "warn",
    "recommendation": "accent",
    "pattern": "plain",
}


class FindingsController:
    """Analyzes the selected side while the Findings view is active, and not otherwise."""

    def __init__(
        self, host: ScreenHost, run: ShownRun, pane: EventsPane, layout: LayoutController, filters: FilterController
    ) -> None:
        self._host = host
        self._run = run
        self._pane = pane
        self._layout = layout
        self._filters = filters
        self._sides: dict[History, LiveFindings] = {}
        self._shown: dict[NarrationLine, Finding] = {}

    @property
    def is_active(self) -> bool:
        """Whether the Events pane shows the findings."""
        return self._pane.view_name == FINDINGS_VIEW

    def toggle(self) -> None:
        """Open and focus the Findings view. If it has the focus already, return to the events."""
        is_focused = self.is_active and self._layout.current == EVENTS
        self._pane.view_name = EVENTS_VIEW if is_focused else FINDINGS_VIEW
        self._layout.go_to_pane(EVENTS)

    def follow_view(self) -> None:
        """Start or stop the analysis, after the pane has changed its view."""
        if self.is_active:
            self._analysis().catch_up(CATCH_UP_S)
        else:
            for side in self._sides.values():
                side.stop()
        self._host.draw(everything=True)

    def _analysis(self) -> LiveFindings:
        history = self._run.history
        if history not in self._sides:
            self._sides[history] = LiveFindings(history)
        self._sides[history].start()
        return self._sides[history]

    def draw(self) -> None:
        """Show the current findings."""
        driver, analysis = self._run.driver, self._analysis()
        if driver.speed is None and not driver.paused:
            analysis.catch_up(CATCH_UP_AT_MAX_SPEED_S)
        self._shown = {_as_line(finding): finding for finding in analysis.findings(is_playing=not driver.paused)}
        self._pane.show_findings(self._filters.apply("events", tuple(self._shown)), self._run.sim.events)
        if analysis.is_behind:
            self._pane.corner = f"analyzing {analysis.progress:.0%}"
            driver.wake()
        elif self._recommendation() is not None and not self._run.is_side_by_side:
            self._pane.set_hint("{try} tries the recommendation", "{try} tries it")
        else:
            self._pane.corner = ""

    def work(self, seconds: float) -> bool:
        """Analyze missed events for about `seconds`. Return True if work remains."""
        if not self.is_active or not self._analysis().is_behind:
            return False
        has_more = self._analysis().catch_up(seconds)
        if self._run.driver.paused:  # no frames are drawn then
            self.draw()
        return has_more

    def _selected(self) -> Finding | None:
        line = self._pane.selected_finding
        return None if line is None else self._shown.get(line)

    def go_to_selected(self) -> None:
        """Pause the run and go to the moment of the selected finding."""
        finding, driver = self._selected(), self._run.driver
        if finding is None:
            return
        if self._run.sim is driver.sim:
            driver.go_to(finding.event)
        else:  # the first side sets the pace, and the others follow by time
            driver.go_to_time(round(finding.time * SECOND))
        self._host.draw(everything=True)

    def _recommendation(self) -> Finding | None:
        """Return the selected recommendation, or else the latest one."""
        candidates = [self._selected(), *reversed(self._shown.values())]
        return next((one for one in candidates if one and one.evidence.get("type") == "parameter"), None)

    def try_recommendation(self, vary: Callable[[str, str], None]) -> None:
        """Pass the parameter and the value of a recommendation to `vary`, or say why there is none."""
        if not self.is_active:
            self._host.inform(advice="Press {findings} to see the findings, then try one of their recommendations.")
        elif (finding := self._recommendation()) is None:
            self._host.inform("There is no recommendation for this run so far.")
        else:
            vary(finding.evidence["parameter"], finding.evidence["value"])


def _as_line(finding: Finding) -> NarrationLine:
    text = f"{finding.kind.capitalize()}: {finding.message}"
    return NarrationLine(round(finding.time * SECOND), text, TONES[finding.kind], finding.event)
