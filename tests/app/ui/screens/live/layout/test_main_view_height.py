"""The height that a scenario states for its main view, and the rules between the panes below it."""

import pytest

from engine.base.viewdata.main_view import StageView
from scenarios.launch import read_script
from scenarios.registry import SCENARIOS, find
from tests.support.app import open_live_screen, play_to, press, screen_text, within
from tests.support.cases import cases

pytestmark = pytest.mark.integration

GROWING = """
from swarmscope import Agent, Role, Scenario, StageView, Words


class Ticker(Agent):
    def on_start(self):
        self.ctx.set_timer("tick", 100_000)

    def on_timer(self, name):
        self.on_start()


class Growing(Scenario):
    name = "growing"
    title = "Growing"
    roles = (Role("t{}", Ticker),)

    def stage(self, sim):
        return StageView("Notes", (Words("", (("text", "plain"),)),), height=HEIGHT)
"""


def regions(screen):
    return [pane.region for pane in screen.panes.by_number.values()]


def growing(tmp_path, height):
    path = tmp_path / "growing.py"
    path.write_text(GROWING.replace("HEIGHT", height))
    return str(path)


@pytest.mark.parametrize(
    "scenario", [name if name == "raft" else pytest.param(name, marks=pytest.mark.slow) for name in SCENARIOS]
)
async def test_the_layout_does_not_change_during_a_run(scenario):
    kind = find(scenario)
    faults = [(at / 4, command) for at, command in cases()[scenario].faults]
    script = "\n".join(f"at {at * kind.default_speed:.3f}s {command}" for at, command in faults)
    options = {"scenario": scenario, "size": (120, 36), "script": tuple(read_script(script, kind))}
    async with open_live_screen({}, **options) as (screen, pilot):
        at_start = regions(screen)
        for second in range(1, 6):
            await play_to(screen, pilot, second, everything=True)
            assert regions(screen) == at_start
        await press(pilot, "1", "down")
        assert regions(screen) == at_start


@pytest.mark.parametrize("scenario", ["raft", "streams", "membership", "pbft"])
async def test_a_short_main_view_leaves_room_for_all_agents(scenario):
    async with open_live_screen(find(scenario).presets["demo"], scenario=scenario, size=(120, 36)) as (screen, pilot):
        await play_to(screen, pilot, 5, everything=True)
        lines = screen_text(pilot.app).splitlines()
        agents = "\n".join(within(screen.panes.agents, lines))
        assert all(name in agents for name in screen.sim.names) and " more" not in agents
        assert any(line.strip(" │") for line in within(screen.panes.main_view, lines)[-4:-1])


async def test_only_the_first_height_of_a_users_view_counts(tmp_path):
    scenario = growing(tmp_path, "8 + sim.now // 100_000")
    async with open_live_screen({}, scenario=scenario, size=(120, 36)) as (screen, pilot):
        assert screen.panes.main_view.size.height == 8
        await play_to(screen, pilot, 1, everything=True)
        assert screen.panes.main_view.body._view.height == 18 and screen.panes.main_view.size.height == 8


async def test_an_invalid_height_is_reported_in_the_pane(tmp_path):
    async with open_live_screen({}, scenario=growing(tmp_path, "0.5"), size=(120, 36)) as (_, pilot):
        assert "height must be a number of rows" in screen_text(pilot.app)


@pytest.mark.parametrize(("height", "expected"), [("tall", ()), (9, (9,)), ([17, 12], (12, 17)), (range(3, 5), (3, 4))])
def test_a_height_is_a_number_several_numbers_or_a_word(height, expected):
    assert StageView("", (), height=height).useful_heights() == expected


async def test_in_a_small_terminal_a_rule_with_a_blank_on_each_side_separates_messages_from_metrics():
    async with open_live_screen({}, scenario="membership", size=(80, 24)) as (screen, pilot):
        await play_to(screen, pilot, 5, everything=True)
        lines = screen_text(pilot.app).splitlines()
        messages, metrics = (within(pane, lines)[1:] for pane in (screen.panes.messages, screen.panes.metrics))
        assert all(line.startswith("│ ") and line.endswith(" ") for line in messages)
        assert all(line[:2].rstrip() == "│" for line in metrics)
        await press(pilot, "3", "z")
        assert not any(line.startswith("│") for line in screen_text(pilot.app).splitlines())
