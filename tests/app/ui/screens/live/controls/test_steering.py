"""A presenter goes back and forth between stops, watches a story again, leaves it, and finds these in the list."""

import pytest

from app.runs.live.pacing.driver import SEEK_BUDGET_S
from app.ui.screens.live.dialogs.branches import ChoiceDialog
from engine.base.duration import SECOND
from engine.declarations.stories import screen_time
from tests.app.ui.screens.live.support import commands
from tests.support.app import WIDE, Clock, action_list, choose_action, press, screen_text, toasts
from tests.support.stories import open_demo, press_next, status_line

pytestmark = pytest.mark.integration


def position(screen):
    return [history.position for history in screen.driver.runs.histories]


def view(screen):
    """Return the position of the run, its sentence and its picture."""
    region = screen.panes.by_number[1].region
    return position(screen), status_line(screen), screen_text(screen.app).splitlines()[region.y : region.bottom]


def play(screen, clock, seconds):
    """Play for these real `seconds`, and return the stops at which the run has waited."""
    driver, waits = screen.driver, {}
    for _ in range(10 * seconds):
        clock.pass_by(0.1)
        driver._run_slice(SEEK_BUDGET_S)
        if driver.story_pacer.is_waiting:
            waits[driver.sim.fault_log.stories.count] = driver.sim.fault_log.stories.stops[-1]
    return list(waits.values())


async def crash_primary(screen, pilot, presses=0):
    screen.driver.go_to_time(3 * SECOND)
    await press(pilot, "c", *"N" * presses)
    return screen.sim.fault_log.stories


async def test_the_brackets_show_each_stop_as_it_was():
    async with open_demo("pbft", 1, WIDE) as (screen, pilot):
        log = await crash_primary(screen, pilot)
        assert "[ Prev" in screen_text(screen.app)
        seen = [view(screen)]
        while log.next_stage:
            await press(pilot, "]")
            seen.append(view(screen))
        assert [one[0][0].now for one in seen] == [told.time for told in log.stops] and len(seen) > 3
        for key, expected in (("[", seen[-2::-1]), ("]", seen[1:])):
            for stop in expected:
                await press(pilot, key)
                assert view(screen) == stop


@pytest.mark.parametrize("name", ["raft", "voting", "delegation"])
async def test_the_keys_retrace_the_stops_of_several_faults_on_one_branch(name):
    async with open_demo(name, 3) as (screen, pilot):
        screen.driver.go_to_time(screen_time(screen.sim, 10))
        seen = []
        for _ in range(7):
            await press_next(screen, pilot)
            seen.append(position(screen))
        given = commands(screen)
        for forwards in (lambda: screen.action_key_event(1), screen.action_next_fault):
            for move, expected in ((lambda: screen.action_key_event(-1), seen[-2::-1]), (forwards, seen[1:])):
                for stop in expected:
                    move()
                    assert position(screen) == stop
        assert commands(screen) == given and len(given) > 1 and len(screen.driver.history.tree.branches) == 1


async def test_an_undone_fault_leaves_no_stop_behind():
    async with open_demo("raft", 3, WIDE) as (screen, pilot):
        screen.driver.go_to_time(screen_time(screen.sim, 10))
        await press_next(screen, pilot)
        stops, injected_at = screen.suggestions.walkthrough.stops, screen.sim.now
        assert stops.is_in_story
        screen.driver.undo()
        screen.driver.go_to_time(injected_at)
        assert not commands(screen) and not stops.is_in_story


async def test_a_comparison_has_no_stops():
    async with open_demo("pbft", 1) as (screen, pilot):
        await crash_primary(screen, pilot, 2)
        await press(pilot, "d")
        assert pilot.app.screen is not screen and not pilot.app.screen.suggestions.go_to_stop(-1)


async def test_a_story_is_played_again_with_a_wait_at_each_stop_even_before_its_repair():
    clock = Clock()
    async with open_demo("pbft", 1, clock=clock) as (screen, pilot):
        log = await crash_primary(screen, pilot)
        await choose_action(pilot, "skip to the end of the story")
        stops, outcome_time = list(log.stops), screen.sim.now
        assert stops[-1].is_last and outcome_time > stops[-1].time and "Recovered" in screen.renderer.headline.texts[0]
        await press(pilot, "r", "[", "f")
        await choose_action(pilot, "show that again")
        assert screen.sim.now == 3 * SECOND and not screen.driver.paused
        assert [told.time for told in play(screen, clock, 50)][: len(stops) + 1] == [
            *[told.time for told in stops],
            outcome_time,
        ]
        assert commands(screen) == ["crash r0", "restart r0"]


async def test_escape_clears_the_zoom_first_and_then_ends_the_waiting_for_one_story():
    clock = Clock()
    async with open_demo("pbft", 1, clock=clock) as (screen, pilot):
        log = await crash_primary(screen, pilot, 1)
        await press(pilot, "z", "escape")
        assert not screen.pane_layout.is_zoomed and not toasts(screen.app)
        await press(pilot, "escape")
        assert toasts(screen.app) == ["The run no longer waits at the stops of this story. Press space to resume."]
        await press(pilot, "space")
        assert not play(screen, clock, 20) and log.stops[-1].is_last
        await press(pilot, "r")
        assert play(screen, clock, 1)


@pytest.mark.parametrize(
    ("downs", "given", "branches"),
    [(0, ["crash r0"], 1), (1, ["crash primary"], 2), (2, ["crash r0", "crash primary"], 1)],
)
async def test_a_story_asks_first_while_another_fault_is_active(downs, given, branches):
    async with open_demo("pbft", 1) as (screen, pilot):
        await crash_primary(screen, pilot, 3)
        before = position(screen)
        await choose_action(pilot, "kill the leader")
        assert isinstance(screen.app.screen, ChoiceDialog) and position(screen) == before
        assert "The crash of r0 is still active." in screen.app.screen.DESCRIPTION
        await press(pilot, *["down"] * downs, "enter")
        assert (commands(screen), len(screen.driver.history.tree.branches)) == (given, branches)
        assert sum(map(screen.sim.lifecycle.is_down, screen.sim.present())) == len(given)


async def test_a_story_asks_before_it_leaves_out_later_commands():
    async with open_demo("pbft", 1) as (screen, pilot):
        await crash_primary(screen, pilot, 1)
        await press(pilot, "home")
        await choose_action(pilot, "lying primary")
        await press(pilot, "enter")
        assert [command.split()[0] for command in commands(screen)] == ["byzantine"]
        assert not screen.driver.future_commands() and "Branch 1 keeps" in toasts(screen.app)[0]


WISHES = {
    "Watch it again": ["again", "replay", "repeat", "rewind", "play it again", "one more time", "restart the story"],
    "Back to the previous stop": ["back", "go back", "previous", "go back one step"],
    "Next stop": ["next", "next step"],
    "Skip to the end of the story": ["skip", "skip to the end", "jump to the conclusion"],
    "Leave the story": ["leave", "stop waiting", "don't wait"],
    "Enlarge the diagram": ["enlarge", "bigger", "make the picture bigger"],
    "Follow an item": ["follow", "earlier request", "what about that request?"],
    "Export: GIF": ["gif", "animation", "animation for a slide"],
    "Slower": ["slow down"],
    "Pause or resume": ["stop", "play"],
    "Undo": ["undo that"],
    "Explain": ["why", "Why did that happen?"],
    "Help": ["what is a view", "what does quorum mean?"],
    "Inspect r2": ["what does r2 know"],
    "Story: Let the primary lie": ["lying primary", "malicious leader", "jump to the lying primary"],
    "Crash r1, r2, r3": ["crash backups"],
    "Partition the network": ["partition"],
}


async def test_the_list_finds_the_wishes_of_a_presenter():
    async with open_demo("pbft", 1) as (screen, pilot):
        await crash_primary(screen, pilot, 1)
        dialog = await action_list(pilot)
        found = {wish: dialog.find(wish)[0] for wishes in WISHES.values() for wish in wishes}
        assert {wish: (entry.title, entry.ignores) for wish, entry in found.items()} == {
            wish: (title, ()) for title, wishes in WISHES.items() for wish in wishes
        }


@pytest.mark.parametrize(
    ("name", "stories", "others"),
    [
        ("raft", {"kill the leader": "crash"}, ["crash a follower", "slow down", "split the network"]),
        ("pow", {"double spend": "double-spend"}, ["partition the network"]),
        ("auction", {"cheating contractor": "byzantine"}, ["crash c-02"]),
    ],
)
async def test_a_story_comes_first_only_if_all_words_describe_it(name, stories, others):
    async with open_demo(name, 1) as (screen, pilot):
        screen.driver.go_to_time(screen_time(screen.sim, 10))
        dialog = await action_list(pilot)
        faults = {f"Story: {fault.title}": fault for fault in screen.suggestions.walkthrough.faults}
        for wish, verb in stories.items():
            assert any(verb in step.command.split() for step in faults[dialog.find(wish)[0].title].steps())
        assert not [wish for wish in others if dialog.find(wish)[0].title in faults]
