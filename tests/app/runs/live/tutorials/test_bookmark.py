"""An unfinished tutorial resumes at its step, as long as its saved run exists."""

from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from app.runs.live.tutorials.bookmark import BOOKMARKS, load_bookmark
from app.runs.live.tutorials.headless import complete_step, play_headless, start_headless
from app.ui.screens.live.screen import LiveScreen
from scenarios.launch import read_script
from scenarios.registry import find
from tests.app.ui.screens.menu.support import enter
from tests.support.app import live, open_live_screen, open_menu, press, screen_text, toasts

pytestmark = pytest.mark.integration

TUTORIAL: dict[str, Any] = {"scenario": "gossip", "params": {"agents": 40}, "tutorial": "partition"}


def leave(screen: LiveScreen, file: Path) -> None:
    """Save the run and the bookmark, as leaving the screen does."""
    assert screen.tutorial is not None
    screen.lifecycle.recording.start(str(file))
    screen.lifecycle.recording.end()
    screen.tutorial.save_bookmark(str(file))


@pytest.fixture
async def left(tmp_path: Path) -> Path:
    """The run of a tutorial that was left at its third step, after the network was cut."""
    file = tmp_path / "left.swarm"
    async with open_live_screen(**TUTORIAL) as (screen, pilot):
        for _ in range(2):
            screen.tutorial.runner.skip(screen.commands.run)
        screen.draw()
        assert "3 of 5" in screen_text(pilot.app)
        leave(screen, file)
    return file


async def test_it_resumes_at_the_step_where_it_was_left(left: Path) -> None:
    async with open_live_screen(**TUTORIAL) as (screen, pilot):
        text = screen_text(pilot.app)
        assert "3 of 5" in text and f"✓ {screen.tutorial.runner.tutorial.steps[1].seen[:16]}" in text
        assert "Resumed. R starts over." in text and not toasts(pilot.app)
        assert screen.sim.network.cuts and screen.driver.paused
        await press(pilot, "T")
        assert screen.sim.commands[-1].endswith('rumour a-01 "the bridge is closed"')
        await press(pilot, "backspace")
        assert "2 of 5" in screen_text(pilot.app) and not screen.sim.network.cuts
        await press(pilot, "R")
        assert "1 of 5" in screen_text(pilot.app)
        assert not live(pilot.app).sim.events


@pytest.mark.parametrize(("stored", "expected"), [("near half", {3: 1}), ("", {})])
def test_an_answer_is_restored_by_its_text_because_a_release_can_reorder_them(stored: str, expected: dict) -> None:
    kind = find("gossip")
    tutorial = next(one for one in kind.experiments if one.name == "partition")
    runner = start_headless(kind, tutorial, tutorial.seed)
    for _ in range(3):
        complete_step(runner)
        runner.next_step()
    runner.answer(2)
    bookmark, _ = runner.bookmark()
    assert bookmark.answer == "near half"
    runner.resume(replace(bookmark, chosen={3: 0}, answer=stored))
    assert (runner.number, runner.chosen_answers, runner.is_asking) == (3, expected, not expected)


async def test_the_menu_says_where_it_resumes(left: Path) -> None:
    async with open_menu(scenario="gossip") as (menu, pilot):
        await press(pilot, "tab", "down", "down")
        assert "enter Resume at step 3 of 5" in screen_text(menu.app)
        await press(pilot, "enter")
        assert live(menu.app).session.bookmark.step == 2


async def test_the_menu_does_not_offer_to_resume_with_another_seed(left: Path) -> None:
    async with open_menu(scenario="gossip") as (menu, pilot):
        await press(pilot, "tab", "down", "down")
        await enter(pilot, menu, "seed", "8")
        await press(pilot, "escape")
        assert "Resume" not in screen_text(menu.app) and "enter Start again" in screen_text(menu.app)


async def test_without_its_run_it_starts_over_with_a_notice(left: Path) -> None:
    left.unlink()
    async with open_live_screen(**TUTORIAL) as (_, pilot):
        assert "1 of 5" in screen_text(pilot.app)
        assert "Cannot resume the tutorial at step 3: its saved run was deleted." in toasts(pilot.app)[-1]


async def test_with_another_seed_it_is_another_run(left: Path) -> None:
    async with open_live_screen(**TUTORIAL, seed=8) as (_, pilot):
        assert "1 of 5" in screen_text(pilot.app)
        assert not toasts(pilot.app)


async def test_no_bookmark_is_kept_at_the_first_step_or_after_the_last(left: Path, tmp_path: Path) -> None:
    async with open_live_screen(**TUTORIAL) as (screen, _):
        for _ in range(3):
            screen.tutorial.runner.skip(screen.commands.run)
        leave(screen, tmp_path / "done.swarm")
    assert load_bookmark("gossip", "partition") is None
    async with open_live_screen(**TUTORIAL) as (screen, _):
        leave(screen, tmp_path / "begun.swarm")
    assert load_bookmark("gossip", "partition") is None


async def test_a_bookmark_beyond_the_last_step_starts_over(left: Path) -> None:
    [file] = Path.home().rglob("bookmarks.json")
    file.write_text(file.read_text(encoding="utf-8").replace('"step":2', '"step":9'), encoding="utf-8")
    async with open_live_screen(**TUTORIAL) as (_, pilot):
        assert "1 of 5" in screen_text(pilot.app)
        assert toasts(pilot.app)[-1].endswith("at step 10: it has only 5 steps.")


@pytest.mark.parametrize(
    ("scenario", "name", "skipped", "has_starts"),
    [
        pytest.param("finality", "crash", 3, True, id="current"),
        pytest.param("raft", "minority", 4, False, id="released"),
    ],
)
async def test_a_step_left_after_its_action_resumes_before_it(tmp_path, scenario, name, skipped, has_starts) -> None:
    async with open_live_screen({}, scenario=scenario, tutorial=name) as (screen, _):
        runner = screen.tutorial.runner
        for _ in range(skipped):
            runner.skip(screen.commands.run)
        digests = [history.sim.digest for history in runner.runs.histories]
        runner.perform_action(screen.commands.run)
        runner.fast_forward(max_events=1)
        leave(screen, tmp_path / "left.swarm")
        result = play_headless(find(scenario), runner.tutorial, 7).results[skipped]
    if not has_starts:
        BOOKMARKS.update(lambda stored: {key: [replace(place, starts={})] for key, [place] in stored.items()})
    async with open_live_screen({}, scenario=scenario, tutorial=name) as (screen, _):
        runner = screen.tutorial.runner
        assert runner.number == skipped and runner.needs_action and runner.can_go_back == has_starts
        assert [history.sim.digest for history in runner.runs.histories] == digests
        runner.perform_action(screen.commands.run)
        runner.fast_forward()
        assert runner.attempt.result == result


async def test_a_resumed_tutorial_keeps_the_rest_of_its_script(tmp_path) -> None:
    [tutorial] = [experiment for experiment in find("raft").experiments if experiment.name == "figure-8"]
    script = tuple(read_script(tutorial.script, find("raft")))
    options = {"params": dict(tutorial.params), "scenario": "raft", "tutorial": tutorial.name, "script": script}
    async with open_live_screen(**options) as (screen, _):
        runner = screen.tutorial.runner
        for _ in range(2):
            runner.skip(screen.commands.run)
        runner.answer(1)
        runner.fast_forward(max_events=10)
        leave(screen, tmp_path / "left.swarm")
    async with open_live_screen(**options) as (screen, _):
        runner = screen.tutorial.runner
        for _ in range(2):
            runner.skip(screen.commands.run)
        assert runner.results[3] == play_headless(find("raft"), tutorial, 7).results[3]
