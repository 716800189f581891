"""Stepping through a run by one or more events, with a summary of the last step."""

from collections.abc import Callable

from app.runs.live.pacing.driver import Driver
from app.runs.live.pacing.step_summary import step_headline
from app.runs.rewinding.lookahead import Lookahead
from engine.base.viewdata.panes import Headline, Item
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.runtime.events import TARGET, Event
from engine.runtime.trace.step_filters import StepFilter
from engine.views.state import state_of


class Stepper:
    """Steps a driver, and describes the event at which it stopped for as long as it stays there."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._position = (0, -1)  # the branch and the event that the summary is for
        self._before: tuple[int, tuple[Item, ...]] = (-1, ())  # the event's agent, and its state before the event
        self._skipped = (0, "")  # the number of skipped events, and their noun
        self._summary: Headline | None = None

    @property
    def summary(self) -> Headline | None:
        """The summary of the last step's event; None once the run has moved or resumed."""
        driver = self._driver
        moves = not driver.paused or (driver.is_seeking and not driver.is_searching)
        if moves or self._position != self._current_position:
            return None
        if self._summary is None:
            agent, before = self._before
            self._summary = step_headline(driver.sim, before, self._format_state(agent), *self._skipped)
        return self._summary

    @property
    def _current_position(self) -> tuple[int, int]:
        return self._driver.history.branch.number, self._driver.sim.events

    def step_forward(self) -> bool:
        """Step forward by one event. Return False if none is left."""
        self._remember_next_agent()
        done = self._driver.step()
        self._mark_step()
        return done

    def step_back(self) -> bool:
        """Step back by one event. Return False at the start."""
        if not self._driver.sim.events:
            return self._driver.back()
        self._step_to(self._driver.sim.events - 1)
        return True

    def step_forward_by(self, step_filter: StepFilter, missed: Callable[[Lookahead], None]) -> None:
        """Step to the next event that `step_filter` stops at. If there is none, stay and call `missed`."""
        first = self._driver.sim.events

        def go_to_found_event(lookahead: Lookahead) -> None:
            if lookahead.found:
                self._step_to(lookahead.found, (lookahead.found - first - 1, step_filter.passes))
            else:
                missed(lookahead)

        self._driver.look_ahead(lambda ahead: step_filter.stops_at(ahead.sim), go_to_found_event)

    def step_back_by(self, step_filter: StepFilter) -> bool:
        """Step back to the previous event that `step_filter` stops at. Return False if the trace has none."""
        self._driver.paused = True
        events = self._driver.sim.events
        index = step_filter.previous_stop(self._driver.sim)
        if index:
            self._step_to(index, (events - index - 1, step_filter.passes))
        return bool(index)

    def _step_to(self, index: int, skipped: tuple[int, str] = (0, "")) -> None:
        """Seek to the event `index` by way of the previous one, so that its changes are known."""
        self._before = (-1, ())
        if index:
            self._driver.go_to(index - 1)
            if not self._driver.is_seeking:
                self._remember_next_agent()
        self._driver.go_to(index)
        self._mark_step(index, skipped)

    def _mark_step(self, index: int | None = None, skipped: tuple[int, str] = (0, "")) -> None:
        branch, here = self._current_position
        self._position = (branch, here if index is None else index)
        self._skipped = skipped
        self._summary = None

    def _remember_next_agent(self) -> None:
        """Remember the current state of the agent that the next event targets."""
        event: Event | None = next(iter(self._driver.sim.calendar), None)
        agent = -1 if event is None else event[TARGET]
        self._before = agent, self._format_state(agent)

    def _format_state(self, agent: int) -> tuple[Item, ...]:
        """Return the formatted state of `agent`; empty if it does not exist or formatting raises."""
        sim = self._driver.sim
        if not 0 <= agent < len(sim.agents):
            return ()
        try:
            return state_of(sim, sim.agents[agent])
        except SCENARIO_ERRORS:
            return ()
