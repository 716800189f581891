"""Tests of side-by-side runs, which share their setup, clock, commands and screen."""

import json
from pathlib import Path

import pytest

from app.entry.commandline.cli import main as command_line
from app.runs.live.pacing.driver import Driver
from app.runs.live.several_runs.side_by_side import RunsInStep
from app.runs.live.several_runs.side_by_side_frames import SidesFramer
from app.ui.screens.live.several_runs.side_by_side import SideBySideScreen
from engine.base.commands.grammar import parse
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import SECOND
from engine.base.errors import CommandError, ScenarioError
from engine.simulation import Simulation
from scenarios.launch import launch, launch_sides
from scenarios.registry import find
from tests.app.runs.live.support import SHOUT, Race
from tests.support.app import Clock, live, open_application, press, screen_text, toasts

PARAMS = {"agents": 8}
OWN = "from tests.app.runs.live.support import Race as Original\n\n\nclass Race(Original):\n    pass\n"


def sides(script: str = "") -> tuple[Simulation, Simulation]:
    _, left, right = launch_sides(Race, PARAMS, 3, script)
    return left, right


def timed(text: str) -> ScheduledCommand:
    command = parse(text, {spec.name: spec for spec in Race.commands})
    assert command is not None
    return command


@pytest.fixture
def race(tmp_path: Path) -> str:
    """The path of the pair, as a user's own."""
    path = tmp_path / "race.py"
    path.write_text(OWN, encoding="utf-8")
    return str(path)


# --- starting -------------------------------------------------------------------------------------


def test_both_sides_have_the_seed_the_parameters_and_the_script() -> None:
    left, right = sides("at 1s crash a-02")
    assert (left.seed, right.seed) == (3, 3)
    assert (left.params.mode, right.params.mode) == ("push", "pull")
    for sim in (left, right):
        sim.run(until=2)
        assert not sim.lifecycle.is_alive(1)


def test_a_scenario_command_goes_to_the_side_that_defines_it() -> None:
    left, right = sides("at 1s shout a-02")
    for sim in (left, right):
        sim.run(until=2)
    assert [note.kind for note in left.trace.notes].count("shouted") == 1
    assert right.commands == []


@pytest.mark.integration
def test_random_selectors_pick_the_same_agents_on_both_sides() -> None:
    for sims in (sides("at 1s shout a-02\nat 2s crash 3"), sides("at 2s crash 3")):
        struck = []
        for sim in sims:
            sim.run(until=3)
            struck.append([agent for agent in sim.present() if sim.lifecycle.is_down(agent)])
        assert len(struck[0]) == 3
        assert struck[0] == struck[1]


def test_a_pair_cannot_be_launched_as_a_single_run() -> None:
    with pytest.raises(ScenarioError, match="race is a side-by-side scenario; play it"):
        launch(Race, {}, 1)


@pytest.mark.integration
def test_the_command_line_runs_both(race: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert command_line(["run", race, "-p", "agents=8", "--json"]) == 0
    printed = json.loads(capsys.readouterr().out)
    assert list(printed) == ["push", "pull"]
    assert {one["time"] for one in printed.values()} == {Race.horizon}
    assert command_line(["run", race, "-p", "agents=8", "--until", "2"]) == 0
    assert capsys.readouterr().out.count("Invariants exercised") == 2


# --- in step --------------------------------------------------------------------------------------


def driven() -> tuple[Driver, Clock]:
    clock = Clock()
    return Driver(RunsInStep(sides(), clock), speed=1.0, clock=clock), clock


def test_the_right_run_stays_at_the_time_of_the_left_one() -> None:
    driver, clock = driven()
    for _ in range(20):
        clock.pass_by(0.1)
        driver._run_slice(0.01)
        assert driver.runs.histories[1].sim.now == driver.sim.now
    assert driver.sim.seconds == pytest.approx(2.0)


def test_a_breakpoint_in_the_right_run_stops_both_at_the_same_time() -> None:
    driver, clock = driven()
    right, reached = driver.runs.histories[1].sim, list[int]()
    right.stops.wait_for("time > 1s", lambda at: not reached.append(at.time))
    while not driver.paused:
        clock.pass_by(0.1)
        driver._run_slice(0.01)
    assert right.now == driver.sim.now
    assert SECOND < reached[0] <= right.now < 1.2 * SECOND


def test_a_command_is_executed_in_both_runs() -> None:
    driver, _ = driven()
    driver.apply(timed("crash a-03"))
    assert not driver.sim.lifecycle.is_alive(2)
    assert not driver.runs.histories[1].sim.lifecycle.is_alive(2)


def test_a_command_is_refused_only_if_neither_run_can_execute_it() -> None:
    driver, _ = driven()
    with pytest.raises(CommandError, match="no agent or role matches"):
        driver.apply(timed("crash nobody"))
    driver.apply(timed("shout a-02"))
    assert driver.runs.histories[1].sim.commands == []
    with pytest.raises(CommandError, match="no agent"):
        driver.apply(timed("shout nobody"))


@pytest.mark.integration
def test_a_rewind_undoes_the_same_commands_in_both_runs() -> None:
    driver, clock = driven()
    clock.pass_by(1.0)
    driver._run_slice(0.01)
    at, digest = driver.sim.events, driver.sim.digest
    driver.apply(timed("crash a-03"))
    assert driver.back()
    assert driver.sim.events == at
    assert driver.sim.digest == digest
    assert driver.runs.histories[1].sim.lifecycle.is_alive(2)
    _, straight = sides()
    straight.run_to(driver.sim.now)
    assert driver.runs.histories[1].sim.digest == straight.digest


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("events_before", [0, 40])
def test_a_rewind_does_not_move_the_commands_of_the_right_run(events_before: int) -> None:
    ends = []
    for rewinds in (False, True):
        driver, _ = driven()
        for _ in range(events_before):
            driver.step()
        for text in ("hold *", "hold timers", "restart 0%", "unhold"):
            driver.apply(timed(text))
            if rewinds:
                driver.go_to(0)
                driver.go_to_end()
                driver.back()
                driver.step()
        driver.step()
        ends.append([(history.sim.commands, history.sim.digest) for history in driver.runs.histories])
    assert ends[0] == ends[1]


def test_a_step_also_advances_the_right_run() -> None:
    driver, _ = driven()
    for _ in range(30):
        assert driver.step()
        assert driver.runs.histories[1].sim.now == driver.sim.now


# --- shown ----------------------------------------------------------------------------------------


def framer(until: float = 6.0) -> SidesFramer:
    pair, left, right = launch_sides(Race, PARAMS, 3, "at 2s crash a-02")
    for sim in (left, right):
        sim.run(until=until)
    return SidesFramer(pair, left, right)


def test_the_status_adds_up_both() -> None:
    both = framer()
    status = both.status()
    assert status.scenario == "race"
    assert status.events == both.sim.events + both.sims[1].events
    assert status.holding + len(status.broken) + len(status.waiting) == 2 * len(both.sim.invariants())


def test_metrics_are_labelled_with_their_side() -> None:
    both = framer()
    both.show(1)
    assert {view.name.split()[0] for view in both.metrics()} == {"pull"}
    both.compares_metrics = True
    frame = both.frame(["metrics"])
    assert frame.metrics is not None
    assert [view.label.partition(":")[0] for view in frame.metrics] == ["push", "pull", "pull"]


def test_an_event_of_both_runs_is_listed_once() -> None:
    lines = framer().event_lines()
    assert sum("volatile state" in line.text for line in lines) == 1
    assert any(line.text.startswith("push: ") for line in lines)
    assert any(line.text.startswith("pull: ") for line in lines)
    assert [line.time for line in lines] == sorted(line.time for line in lines)


def test_an_agent_is_shown_with_both_its_states() -> None:
    both = framer()
    own, twin = both.inspect(0), both.inspect_in_other_run(0)
    assert twin is not None
    assert (own.run, twin.run) == ("push", "pull")
    assert "facts" in {item.attribute for item in twin.state}


@pytest.mark.integration
async def test_every_key_acts_on_both_runs(race: str) -> None:
    from app.runs.live.session import Session
    from app.ui.application import SwarmscopeApp
    from app.ui.settings.settings import Settings

    app = SwarmscopeApp(Session(race, PARAMS, 3, paused=True), clock=Clock(), settings=Settings())
    async with open_application(app) as pilot:
        screen = live(app)
        assert isinstance(screen, SideBySideScreen)
        driver = screen.driver
        for sim in (driver.sim, driver.runs.histories[1].sim):
            sim.run(until=2)
        screen.draw(everything=True)
        await press(pilot, "c")
        assert driver.sim.commands == driver.runs.histories[1].sim.commands == ["at 2s crash a-01"]
        assert "1 push: blocks" in screen_text(app)
        assert "pull: blocks" in screen_text(app)
        await press(pilot, "1", "left")
        assert "found by nobody" in screen_text(app)
        await press(pilot, "escape")
        assert "found by nobody" not in screen_text(app)
        await press(pilot, "1", "left")
        assert "block m" in screen_text(app).partition("pull: blocks")[2]
        await press(pilot, "escape", "1")
        await press(pilot, "i")
        await press(pilot, "escape", "h")
        assert "Nothing to heal" in toasts(app)[-1]
        await press(pilot, "?")
        pages = [screen_text(app)]
        for _ in range(8):
            await press(pilot, "pagedown")
            pages.append(screen_text(app))
        assert any("Telling against asking" in page for page in pages)
        await press(pilot, "escape", "R")
        assert isinstance(live(app), SideBySideScreen)


def test_the_pair_offers_the_commands_of_both() -> None:
    assert SHOUT in Race.commands


def test_large_main_views_show_more_than_their_comparable_parts() -> None:
    pair, left, right, third = launch_sides(find("finality"), {}, 7, "")
    framer = SidesFramer(pair, left, right, third)
    kinds = [[type(part).__name__ for part in view.parts] for view in framer.main_views(("", "", ""))]
    assert kinds == [["Ledgers", "Chain"]] * 3
    whole = framer.main_views(("", "", ""), whole=True)
    assert [view.title.partition(":")[0] for view in whole] == ["PoW", "PBFT", "Hybrid"]
    assert [type(part).__name__ for part in whole[1].parts] == ["Ledgers", "Chain", "PhaseGrid", "Bars"]


def test_the_sides_share_one_checkpoint_budget(monkeypatch: pytest.MonkeyPatch) -> None:
    runs = RunsInStep(sides(), Clock())
    budget = 6 * sum(history.tree.checkpoint_bytes for history in runs.histories)
    monkeypatch.setattr("app.runs.rewinding.branches.BUDGET", budget)
    for _ in range(30):
        for history in runs.histories:
            history.advance(100 * SECOND, 1)
            history.take_checkpoint()
    assert budget / 2 < sum(history.tree.checkpoint_bytes for history in runs.histories) <= budget
