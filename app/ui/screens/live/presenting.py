"""Serves a user who presents a story: the pause at each stop, the page of the story, and a link to a stop."""

from collections.abc import Iterator
from functools import partial

from app.runs.control_run.controls import has_control_runs
from app.ui.bindings.actions import BY_ID
from app.ui.bindings.entries import ActionEntry
from app.ui.guides.whole_story import WholeStory
from app.ui.screens.live.action_list.action_list import CONTROLS
from app.ui.screens.live.action_wording import OUTSIDE_STORY, PRESENTING, keyed_entry
from app.ui.screens.live.controls.selection import SelectionController
from app.ui.screens.live.controls.suggestion import THIS_STORY, SuggestionController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.shown_run import ShownRun
from app.ui.screens.live.why.story_page import StoryPage
from engine.declarations.normal_case import TITLE


class PresentingController:
    """Works for the story of a fault, and for "How it works"."""

    def __init__(
        self, host: ScreenHost, run: ShownRun, selection: SelectionController, suggestions: SuggestionController
    ) -> None:
        self._host = host
        self._driver = run.driver
        self._selection = selection
        self._stops = suggestions.walkthrough.stops
        self._log = run.driver.sim.fault_log
        replay = run.session.replay
        self._linked_start = replay.normal_case if replay and replay.opens_at_end else None

    @property
    def _is_in_story(self) -> bool:
        return self._stops.is_in_story or self._log.normal_case.current is not None

    @property
    def _has_story(self) -> bool:
        return bool(self._log.normal_case.stops or self._log.stories.stops)

    def entries(self) -> Iterator[ActionEntry]:
        """Yield the presenter's entries. During a story, they come before the keys that have similar names."""
        pacer, is_in_story = self._driver.story_pacer, self._is_in_story
        if not (pacer.is_story_shown() and self._log.stories.has_stories):
            return
        group = THIS_STORY if is_in_story else ""
        yield PRESENTING["pause"].entry(group or CONTROLS, self._pause_at_stops)
        if pacer.pauses:
            yield PRESENTING["continue"].entry(group or CONTROLS, self._continue_after_stops)
        if has_control_runs(self._driver.sim):
            for wording, copies in (PRESENTING["page"], False), (PRESENTING["text"], True):
                entry = wording.entry(group, partial(self._open_page, copies=copies))
                yield entry._replace(has_effect=self._has_story)
        if is_in_story:
            yield keyed_entry(self._host.app, BY_ID["link"], group, PRESENTING["link"])
            for action_id, wording in OUTSIDE_STORY.items():
                yield keyed_entry(self._host.app, BY_ID[action_id], "", wording)

    # The pause at each stop

    def _pause_at_stops(self) -> None:
        driver = self._driver
        if not driver.story_pacer.waits_at(driver.speed):
            driver.set_speed(type(driver.sim.scenario).default_speed)
        driver.story_pacer.pause_at_stops()
        advice = "Press {pause} to play to the next one." if self._is_in_story else "Press {next-fault} to start one."
        self._host.inform("The run now pauses at each stop of a story.", advice=advice)
        self._host.draw(everything=True)

    def _continue_after_stops(self) -> None:
        self._driver.story_pacer.pauses = False
        self._driver.paused = False
        self._host.inform("The run now waits a few seconds at each stop, and then continues.")
        self._host.draw(everything=True)

    # The page

    def _open_page(self, *, copies: bool) -> None:
        sim, story = self._driver.sim, WholeStory(self._driver.history)
        if not self._has_story:
            self._host.refuse("No story has begun yet.", advice="Press {next-fault} to start one.")
            return
        title = f"{TITLE if story.is_normal_case else 'The whole story'}: {type(sim.scenario).title}, seed {sim.seed}"
        self._host.app.push_screen(StoryPage(sim, story, title, copies=copies), partial(self._go_to_line, story))

    def _go_to_line(self, story: WholeStory, position: int | None) -> None:
        if position is None:
            return
        driver = self._driver
        self._selection.release_main_view()
        if story.verdict and position == len(story.stops):
            driver.go_to_moment(story.verdict.index, story.verdict.time)
        elif not story.is_normal_case:
            moment = self._stops.moment_of(story.stops[position])
            driver.go_to_moment(moment.events, moment.now)
        elif (told := story.stops[position]).time <= driver.sim.now:
            driver.go_to_moment(told.event, told.time)
        else:
            self._tell_normal_case_until(told.time)
        self._host.draw(everything=True)

    def _tell_normal_case_until(self, time: int) -> None:
        """Pause and skip to `time` (µs), by way of each moment at which "How it works" can have a stop."""
        self._driver.paused = True
        self._driver.skip_ahead(lambda _: min(time, self._log.normal_case.next_chance))

    # Links

    def follow_link(self) -> None:
        """Once the run has reached the moment of its link, tell "How it works" up to there, if the link has it."""
        driver, log, start = self._driver, self._log.normal_case, self._linked_start
        if start is None or driver.is_seeking:
            return
        self._linked_start, end = None, driver.sim.now
        if start.now <= end and log.is_available:
            driver.return_to(start.events, start.now)
            if log.is_available:
                log.select(start.agent)
                log.begin()
            self._tell_normal_case_until(end)
