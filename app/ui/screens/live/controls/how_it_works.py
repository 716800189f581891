"""Offers, starts and ends the story "How it works"."""

from collections.abc import Callable, Iterator
from functools import partial

from app.ui.bindings.actions import BY_ID
from app.ui.bindings.entries import ActionEntry
from app.ui.screens.live.action_wording import HOW_IT_WORKS, STORY_CONTROLS, keyed_entry
from app.ui.screens.live.controls.selection import SelectionController
from app.ui.screens.live.controls.suggestion import THIS_STORY
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.layout.layout import LayoutController
from app.ui.screens.live.shown_run import ShownRun
from engine.declarations.responses import MAX_STOPS


class HowItWorksController:
    """Connects the run's `NormalCaseLog` to the live screen. A tutorial and a comparison have no such story."""

    def __init__(
        self, host: ScreenHost, run: ShownRun, layout: LayoutController, selection: SelectionController
    ) -> None:
        self._host = host
        self._run = run
        self._driver = run.driver
        self._layout = layout
        self._selection = selection
        self._log = run.driver.sim.fault_log.normal_case
        self._has_been_seen = False
        self._restore_speed: Callable[[], None] | None = None  # if the user's was too fast for the story
        self._commands_when_told: int | None = None  # their number at the previous frame, if that had the story

    @property
    def _is_available(self) -> bool:
        return self._driver.story_pacer.is_story_shown() and self._log.is_available

    @property
    def is_offered(self) -> bool:
        """Whether the status line may offer the story: only in a new run that nothing has disturbed or will disturb."""
        driver, sim = self._driver, self._driver.sim
        if self._has_been_seen or driver.has_rewound or self._run.session.replay or driver.runs.refusal:
            return False
        return not (sim.fault_log.periods or sim.pending) and self._is_available

    def entries(self) -> Iterator[ActionEntry]:
        """Yield the entry that starts the story, if it can start here, and those that steer it while it is told."""
        if self._is_available:
            yield HOW_IT_WORKS.entry(type(self._run.scenario).title, self.start)
        if self._log.current:
            yield STORY_CONTROLS["again"].entry(THIS_STORY, self._watch_again)
            yield STORY_CONTROLS["end"].entry(THIS_STORY, partial(self._skip_to, MAX_STOPS))
            for action in BY_ID["landmark-before"], BY_ID["landmark-next"]:
                yield keyed_entry(self._host.app, action, THIS_STORY, STORY_CONTROLS[action.id])
            leave = STORY_CONTROLS["peel"]._replace(help="End it, and let the run play")
            yield leave.entry(THIS_STORY, self.leave, BY_ID["peel"])

    def start(self) -> None:
        """Begin the story at the present position, and play it."""
        driver = self._driver
        if not driver.story_pacer.waits_at(driver.speed):
            self._restore_speed = partial(driver.set_speed, driver.speed)
            driver.set_speed(type(driver.sim.scenario).default_speed)
        self._has_been_seen = True
        self._selection.release_main_view()
        self._log.begin()
        driver.paused = False
        driver.story_pacer.wait_again()
        self._host.app.clear_notifications()
        self._host.draw(everything=True)

    def leave(self) -> bool:
        """End the story, and let the run play. Return False if it is not being told."""
        if self._log.current is None:
            return False
        self._log.end()
        self._driver.paused = False
        self._host.draw(everything=True)
        return True

    def go_to_stop(self, direction: int) -> bool:
        """Go to the previous (-1) or next (1) stop, or play on after the last. Return False outside the story."""
        log, driver = self._log, self._driver
        if log.current is None:
            return False
        stops = log.stops
        if direction < 0:
            told = next((one for one in reversed(stops) if one.time < driver.sim.now), stops[0])
            driver.go_to_moment(told.event, told.time)
        elif stops[-1].is_last:
            driver.paused = False
        else:
            self._skip_to(len(stops) + 1)
        self._host.draw(everything=True)
        return True

    def _watch_again(self) -> None:
        driver, first = self._driver, self._log.all_stops[0]
        driver.paused = False
        driver.return_to(first.event, first.time)
        driver.story_pacer.wait_again()

    def _skip_to(self, number: int) -> None:
        """Pause at the stop `number`, or at the last one if the story has fewer."""
        self._driver.paused = True
        self._driver.skip_ahead(lambda _: self._way_to_stop(number))

    def _way_to_stop(self, number: int) -> int:
        """Return the next time (µs) on the way to the stop `number`, or the present time if the story has ended."""
        log = self._log
        stops = log.stops
        is_ahead = log.current and len(stops) < number and not stops[-1].is_last
        return log.next_chance if is_ahead else self._driver.sim.now

    def follow(self) -> None:
        """Before a frame, respond to a newly selected agent, and to the end of the story."""
        log, sim = self._log, self._driver.sim
        self._follow_selection()
        is_told = log.current is not None
        if not is_told and self._commands_when_told is not None and len(sim.commands) > self._commands_when_told:
            self._resume_after_command()
        if not is_told and self._restore_speed:
            self._restore_speed()
            self._restore_speed = None
        self._commands_when_told = len(sim.commands) if is_told else None
        self._layout.fit_status_line(needs_two_rows=is_told)

    def _resume_after_command(self) -> None:
        driver = self._driver
        if driver.paused and not (driver.is_seeking or driver.history.is_behind or driver.sim.stops.has_stopped):
            driver.paused = False
            driver.story_pacer.wait_again()

    def _follow_selection(self) -> None:
        """Follow the work of the selected agent. The story begins again for it, without a wait at its first stop."""
        log, selection, before = self._log, self._selection, self._log.agent
        log.select(selection.marked_agent if selection.has_chosen_agent else None)
        if log.current and log.agent not in (None, before):
            log.begin()
            self._driver.paused = False
