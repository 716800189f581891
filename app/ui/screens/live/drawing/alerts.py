"""Notifies the user when a run stops or its scenario raises an exception."""

from app.base.recovery.internal_errors import ErrorLog
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from engine.base.viewdata.panes import StatusView
from widgets.kit.text import format_count

HELD_PER_PAUSE = 100_000  # held messages and timers; each keeps its memory until it is released


class RunAlerts:
    """Shows each alert once, and adds exceptions to the application's error log."""

    def __init__(self, host: ScreenHost, run: ShownRun, errors: ErrorLog) -> None:
        self._host = host
        self._run = run
        self._errors = errors
        self._was_halted = False
        self._held_limit = HELD_PER_PAUSE
        self._earlier_stop = run.sim.stops.last

    @property
    def breakpoint(self) -> str:
        """The `stop when` condition at which the run is paused; empty once it has moved on."""
        sim, stop = self._run.sim, self._run.sim.stops.last
        if stop is None or stop is self._earlier_stop or stop.event != sim.events or not self._run.driver.paused:
            return ""
        return f"{stop.condition}, after event {format_count(stop.event)}"

    def check(self, status: StatusView) -> None:
        """Show the alerts that have come up since the previous frame."""
        self._check_exceptions()
        self._check_halt(status)
        self._check_held()

    def report_fatal_error(self, error: BaseException) -> None:
        """Report that the scenario raised `error` outside any agent. The driver has paused the run."""
        self._host.refuse(f"The run cannot continue: {self._errors.add(error)}", timeout=20)
        self._host.draw(everything=True)

    def _check_exceptions(self) -> None:
        """Report the scenario's exceptions that the run survived, which otherwise only the Events pane would show."""
        run = self._run
        raised = [*run.framer.raised.values(), run.driver.history.raised, *(sim.sample_error for sim in run.sims)]
        for error in raised:
            if error is not None and (report := self._errors.add_if_new(error)):
                self._host.refuse(f"The scenario raised {report}. The run continues.", timeout=10)

    def _check_halt(self, status: StatusView) -> None:
        """Report a failure that has ended the run."""
        failures = {failure.error for sim in self._run.sims for failure in sim.failures}
        is_halted = bool(status.over) and status.over in failures
        if is_halted and not self._was_halted:
            self._host.refuse(f"{status.over}. Rewind or reset the run.", timeout=20)
        self._was_halted = is_halted

    def _check_held(self) -> None:
        """Pause a playing run each time that it holds another `HELD_PER_PAUSE` messages and timers."""
        driver, held = self._run.driver, max(len(sim.holds.held) for sim in self._run.sims)
        if held >= self._held_limit and not driver.paused:
            driver.paused = True
            text = f"{held:,} messages and timers are held in memory."
            self._host.inform(text, advice="Press {command} and type “unhold” to release them.", title="Paused")
        self._held_limit = (held // HELD_PER_PAUSE + 1) * HELD_PER_PAUSE
