"""A tutorial on the screen: its keys, its questions and its highlighted pane."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest
from textual.pilot import Pilot
from textual.widgets._toast import Toast, ToastRack

from app.runs.live.pacing.driver import Driver
from app.runs.live.tutorials.runner import TutorialRunner
from app.ui.screens.live.screen import LiveScreen
from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Step
from scenarios.launch import launch
from scenarios.pbft.scenario import Pbft
from tests.support.app import NARROW, WIDE, forward, open_live_screen, press, resize, screen_text


@asynccontextmanager
async def in_tutorial(size: tuple[int, int] = WIDE) -> AsyncIterator[tuple[LiveScreen, Pilot[Any]]]:
    """Open gossip's partition tutorial at its start."""
    async with open_live_screen(scenario="gossip", params={"agents": 40}, tutorial="partition", size=size) as (
        screen,
        pilot,
    ):
        yield screen, pilot


@pytest.mark.integration
async def test_key_tour_on_does_what_a_step_asks_for() -> None:
    async with in_tutorial() as (screen, pilot):
        assert "1 of 5" in screen_text(pilot.app)
        skip_to(screen, 2)
        assert not screen.sim.commands
        await press(pilot, "T")
        assert screen.sim.network.cuts
        assert screen.sim.commands[-1].endswith("partition a-0*,a-1*,a-20 | *")


@pytest.mark.integration
@pytest.mark.parametrize(
    ("key", "command", "has_dialog"),
    [
        ("b", "byzantine r0 withhold:pre-prepare:r3", False),
        ("b", "byzantine r0 liar", True),
        ("p", "partition r0 | r1", False),
        ("p", "partition r0 | r1 | *", False),
        ("p", "partition r0,r1 > *", True),
        ("p", "at 5s partition r0 | *", False),
        ("l", "loss 10% r0 > r1", True),
    ],
)
async def test_a_key_and_enter_give_the_command_of_the_step(monkeypatch, key, command, has_dialog) -> None:
    step = Step("disturb", text="Press the key.", command=command, when="time > 9s")
    monkeypatch.setattr(Pbft, "experiments", (Experiment("mine", "Mine", "", steps=(step,), strict=True),))
    async with open_live_screen(scenario="pbft", tutorial="mine") as (screen, pilot):
        await press(pilot, key)
        assert ("Filled in by the tutorial" in screen_text(pilot.app)) == has_dialog
        await press(pilot, "enter")
        runner = screen.tutorial.runner
        assert not runner.problem and not runner.attempt.remaining_commands


@pytest.mark.integration
async def test_key_tour_on_speeds_up_a_step_that_waits_for_the_run() -> None:
    async with in_tutorial() as (screen, pilot):
        assert screen.tutorial is not None
        speed = screen.driver.speed
        await press(pilot, "T")
        await until_paused(screen, pilot)
        assert screen.tutorial.runner.number == 0 and screen.tutorial.runner.is_step_complete
        await press(pilot, "space")
        assert screen.tutorial.runner.number == 1 and screen.driver.speed == speed


@pytest.mark.integration
async def test_key_tour_back_goes_to_the_step_before() -> None:
    async with in_tutorial() as (screen, pilot):
        assert "1 of 5" in screen_text(pilot.app)
        skip_to(screen, 2)
        assert "2 of 5" in screen_text(pilot.app)
        await press(pilot, "backspace")
        assert "1 of 5" in screen_text(pilot.app) and screen.sim.events == 0


@pytest.mark.integration
async def test_key_tour_leave_keeps_the_run() -> None:
    async with in_tutorial() as (screen, pilot):
        await press(pilot, "E")
        assert "1 of 5" not in screen_text(pilot.app)
        assert not any(pane.dimmed for pane in screen.panes.by_number.values())
        assert forward(screen, 100).events == 100


@pytest.mark.integration
async def test_all_panes_but_the_highlighted_one_are_dimmed() -> None:
    async with in_tutorial() as (screen, _):
        assert [pane.id for pane in screen.panes.by_number.values() if not pane.dimmed] == ["main_view"]


@pytest.mark.integration
async def test_a_question_is_answered_by_its_number_before_anything_happens() -> None:
    async with in_tutorial() as (screen, pilot):
        assert screen.tutorial is not None
        skip_to(screen, 4)
        assert screen.tutorial.runner.step.ask.text in screen_text(pilot.app)
        assert screen.driver.paused
        focused = screen.pane_layout.current
        await press(pilot, "3")
        assert screen.tutorial.runner.chosen_answers == {3: 2}
        assert screen.pane_layout.current == focused != 3, "the digit answered the question and did not focus a pane"


@pytest.mark.integration
async def test_only_digits_answer_a_question_whatever_the_keys_of_the_panes_are() -> None:
    async with in_tutorial() as (screen, pilot):
        pilot.app.set_keymap({"stage": "f5", "agents": "f6", "messages": "1"})
        skip_to(screen, 4)
        await press(pilot, *["tab"] * 5, "shift+tab", "f5", "f6")
        assert screen.tutorial.runner.is_asking
        await press(pilot, "1")
        assert screen.tutorial.runner.chosen_answers == {3: 0}


@pytest.mark.integration
async def test_a_step_completes_as_soon_as_its_key_is_pressed() -> None:
    async with open_live_screen(scenario="gossip", params={"agents": 40}, tutorial="first") as (screen, pilot):
        assert screen.tutorial is not None
        skip_to(screen, 2)
        await press(pilot, ".", ",")
        assert "space  continue" in screen_text(pilot.app)


@pytest.mark.integration
async def test_a_step_with_several_targets_selects_each_in_turn() -> None:
    async with open_live_screen(scenario="paxos", params={"proposers": 4, "backoff": 0.0}, tutorial="duel") as (
        screen,
        pilot,
    ):
        assert screen.tutorial is not None
        skip_to(screen, 2)
        for crashed in ("p-2", "p-3", "p-4"):
            assert not screen.tutorial.runner.is_step_complete
            await press(pilot, "c")
            assert screen.sim.commands[-1].endswith(f" crash {crashed}")
            assert screen.driver.paused
        assert screen.tutorial.runner.is_step_complete


def skip_to(screen: LiveScreen, number: int) -> None:
    """Skip to the step `number`, counted from 1."""
    runner = screen.tutorial.runner
    while runner.number + 1 < number:
        runner.skip(screen.commands.run)
    screen.draw(everything=True)


async def until_paused(screen: LiveScreen, pilot: Pilot[Any]) -> None:
    while not screen.driver.paused:
        await pilot.pause(0.02)
    screen.draw(everything=True)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "tutorial", "step", "key", "given"),
    [
        ("messaging", "two-generals", 1, "p", "partition a-02 > a-01,"),
        ("messaging", "at-least-once", 3, "l", "loss 50%"),
        ("pow", "majority", 3, "i", "double-spend miner-8 miner-1 3"),
        ("scaling", "wave", 3, "i", "policy target-utilisation"),
    ],
)
async def test_a_dialog_is_filled_in_and_beside_the_step(
    scenario: str, tutorial: str, step: int, key: str, given: str
) -> None:
    async with open_live_screen({}, scenario=scenario, tutorial=tutorial, size=(120, 40)) as (screen, pilot):
        skip_to(screen, step)
        await press(pilot, key)
        assert pilot.app.screen.query_one("#dialog").region.right <= screen.query_one("#tutorial").region.x
        await press(pilot, "enter")
        assert given in screen.sim.commands[-1]


@pytest.mark.integration
async def test_a_step_s_metric_is_visible_at_any_size() -> None:
    async with open_live_screen({}, scenario="pow", tutorial="retarget", size=(120, 40)) as (_, pilot):
        assert pilot.app.screen.panes.metrics.table.render_line(0).text.startswith("▸difficulty")
        await resize(pilot, *NARROW)
        await press(pilot, ".")
        assert pilot.app.screen.panes.metrics.table.render_line(0).text.startswith("▸difficulty")


@pytest.mark.parametrize("chunk", [53, 100], ids=["the run ends with a chunk", "within a chunk"])
def test_at_max_speed_a_run_continues_past_its_end_to_a_step_s_goal(chunk: int) -> None:
    driver = Driver(launch("gossip", {"agents": 8}, 7))
    driver._chunk = chunk
    runner = TutorialRunner(driver.runs, Experiment("late", "Late", "", steps=(Step("wait", "", "time > 20s"),)))
    driver.set_speed(None)
    driver.paused = False
    while not driver.paused:
        driver._run_slice(60)
    assert driver.sim.over and driver.sim.now > 20_000_000 and runner.is_step_complete


@pytest.mark.integration
async def test_a_step_may_give_several_commands() -> None:
    async with open_live_screen({"generals": 3, "m": 1, "traitors": 0}, scenario="generals", tutorial="three") as (
        screen,
        pilot,
    ):
        assert screen.tutorial is not None
        skip_to(screen, 3)
        await press(pilot, "T")
        assert [line.split()[-1] for line in screen.sim.commands[1:]] == ["honest", "split", "attack"]


@pytest.mark.integration
@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_a_wrong_action_is_named_and_one_key_retries_the_step(size) -> None:
    async with open_live_screen({}, scenario="raft", tutorial="leader", size=size) as (screen, pilot):
        runner = screen.tutorial.runner
        skip_to(screen, 3)
        leader, start = screen.selection.agent, screen.sim.digest
        follower = (leader + 1) % 5
        screen.selection.mark_agent(follower)
        await press(pilot, "c")
        assert f"You ran “crash {screen.sim.names[follower]}”" in screen_text(pilot.app)
        assert "⌫  retry this step" in screen_text(pilot.app) and not runner.is_step_complete
        await press(pilot, "backspace")
        assert (screen.sim.digest, screen.selection.agent, runner.number) == (start, leader, 2)
        await press(pilot, "c")
        assert runner.is_step_complete


@pytest.mark.integration
@pytest.mark.parametrize("keys", ["space", ".", "f space"])
async def test_no_key_runs_past_a_step_that_waits_for_an_action(keys) -> None:
    async with open_live_screen({"requests": 2, "backoff": 0.0}, scenario="paxos", tutorial="late") as (screen, pilot):
        await press(pilot, *keys.split())
        await until_paused(screen, pilot)
        assert (screen.sim.events, screen.sim.now) == (0, 0)
        assert "Waiting for your action." in screen_text(pilot.app)


@pytest.mark.integration
async def test_the_first_tutorial_survives_rewinding_the_event_that_completed_a_step() -> None:
    async with open_live_screen({"agents": 40}, tutorial="first") as (screen, pilot):
        runner = screen.tutorial.runner
        screen.driver.go_to_time(10_000_000)
        screen.draw()
        await press(pilot, "space", ",", "space", "i", "enter", "space", "i", "enter", "space", "1", "T")
        await until_paused(screen, pilot)
        assert runner.number == 4 and runner.attempt.result.correct_answer == 0
        await press(pilot, "space", "i", "enter", "T")
        await until_paused(screen, pilot)
        assert runner.has_reached_end
        await press(pilot, "E", "backspace")
        assert screen.sim.lifecycle.is_down(0)


@pytest.mark.integration
@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_notifications_do_not_cover_the_panel(size) -> None:
    async with in_tutorial(size) as (screen, pilot):
        await screen.mount(rack := ToastRack())
        await pilot.pause()
        screen.app.notify("Something happened.")
        await pilot.pause()
        rack.show(screen.app._notifications)
        await pilot.pause()
        assert screen.query_one(Toast).region.area
        assert not screen.query_one(Toast).region.overlaps(screen.query_one("#tutorial").region)
