"""A presenter holds at each stop, reads a whole story as one page, shares a stop, and finds all that in the list."""

import shlex

import pytest

from app.runs.links.reader import read_link
from app.runs.live.pacing.driver import SEEK_BUDGET_S
from app.runs.live.replays import ensure_checked
from app.ui.application import SwarmscopeApp
from app.ui.screens.live.action_wording import PRESENTING
from app.ui.screens.live.why.cause_list import CauseList
from app.ui.screens.live.why.story_page import StoryPage
from app.ui.settings.settings import Settings
from engine.base.duration import SECOND
from engine.judge.sentences import describe_run
from tests.support.app import (
    Clock,
    action_list,
    choose_action,
    live,
    open_application,
    press,
    screen_text,
    toasts,
    until,
)
from tests.support.stories import open_demo, status_line

pytestmark = pytest.mark.integration

STORIES = pytest.mark.parametrize("key", ["c", "]"], ids=["fault", "how it works"])
WISHES = {
    "pause": "pause; hold; wait; step; step by step; step through; pause at each stop; hold at every stop; "
    "stop at each step; wait for me; wait for space; hold until I press space; pause after each step; presenter mode; "
    "one step at a time; don't auto advance",
    "page": "summary; overview; all steps; all stops; whole story; show all steps; list the stops; one page; recap; "
    "see the whole story; go to a stop; go to stop 3; jump to step 2",
    "text": "copy; copy the story; copy as text; copy all steps; copy summary",
    "link": "share; link; share this stop; copy link; share this moment; url",
}


async def begin(screen, pilot, key):
    """Begin a story with `key`, and return the function that gives the stops which the run has reached."""
    screen.driver.go_to_time(3 * SECOND)
    screen.draw(everything=True)
    await press(pilot, key)
    screen.driver.paused = True
    log = screen.sim.fault_log
    return lambda: log.normal_case.stops or log.stories.stops


async def open_page(pilot, words="summary"):
    await choose_action(pilot, words)
    await until(pilot, lambda: isinstance(pilot.app.screen, StoryPage) and pilot.app.screen.query_one(CauseList).steps)
    return pilot.app.screen.query_one(CauseList).steps


def play(screen, clock, seconds):
    for _ in range(10 * seconds):
        clock.pass_by(0.1)
        if not screen.driver.paused:
            screen.driver._run_slice(SEEK_BUDGET_S)
    screen.draw(everything=True)


@STORIES
async def test_the_run_pauses_at_each_stop_until_the_user_resumes(key):
    clock = Clock()
    async with open_demo("pbft", 1, clock=clock) as (screen, pilot):
        await choose_action(pilot, "hold")
        stops = await begin(screen, pilot, key)
        while not stops()[-1].is_last:
            count = len(stops())
            await press(pilot, "space")
            play(screen, clock, 30)
            assert screen.driver.paused and len(stops()) == count + 1 and screen.sim.now == stops()[-1].time
            assert "space" in screen_text(screen.app).splitlines()[0]
        await choose_action(pilot, "continue automatically")
        assert not (screen.driver.paused or screen.driver.story_pacer.pauses)


@STORIES
async def test_the_page_has_the_later_stops_leaves_the_run_alone_and_goes_to_any_stop(key):
    async with open_demo("pbft", 1) as (screen, pilot):
        stops, history = await begin(screen, pilot, key), screen.driver.history
        position = history.position
        lines = await open_page(pilot)
        assert len(lines) > 4 and history.position == position and not history.is_behind
        await press(pilot, "down", "down", "down", "enter")
        assert len(stops()) == 4 and screen.sim.now == stops()[-1].time
        assert await open_page(pilot) == lines
        await press(pilot, "up", "up", "enter")
        assert len(stops()) == 2 and screen.sim.now == stops()[-1].time
        await open_page(pilot, "copy")
        await press(pilot, *["down"] * len(lines), "enter")
        assert stops()[-1].is_last and screen.sim.now >= lines[-1].time
        copied = screen.app.clipboard.splitlines()[1:]
        assert all(line.endswith(told.stop.text) for line, told in zip(copied, stops(), strict=False))
        assert len(copied) == len(stops()) + (key == "c")
        if key == "c":
            screen.control.finish()
            verdict = screen.control.controls.verdict()
            assert verdict.has_recovered and describe_run(verdict).texts[0] in copied[-1]


async def test_the_page_is_refused_before_any_story():
    async with open_demo("pbft", 1) as (screen, pilot):
        await choose_action(pilot, "summary")
        assert screen.app.screen is screen and toasts(screen.app)


@pytest.mark.parametrize("presses", [0, 3])
async def test_a_link_opens_the_same_stop_of_how_it_works(presses):
    async with open_demo("pbft", 1) as (screen, pilot):
        stops = await begin(screen, pilot, "]")
        await press(pilot, *"]" * presses, "Y")
        link, told, sentence = shlex.split(screen.app.clipboard)[2], stops(), status_line(screen)
    app = SwarmscopeApp(ensure_checked(read_link(link)), settings=Settings())
    async with open_application(app) as pilot:
        await until(pilot, lambda: live(app).sim.fault_log.normal_case.stops == told)
        assert len(told) == presses + 1 and live(app).driver.paused and status_line(live(app)) == sentence


@STORIES
async def test_each_wish_finds_its_entry_first(key):
    async with open_demo("pbft", 1) as (screen, pilot):
        await begin(screen, pilot, key)
        find = (await action_list(pilot)).find
        wanted = {words: PRESENTING[name].title for name, wishes in WISHES.items() for words in wishes.split("; ")}
        assert {words: [(one.title, one.ignores) for one in find(words)[:1]] for words in wanted} == {
            words: [(title, ())] for words, title in wanted.items()
        }
