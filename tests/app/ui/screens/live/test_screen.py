"""The live screen: its keys, command prompt, dialogs, mouse handling and sizes."""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from textual.pilot import Pilot
from textual.widgets import Input, OptionList, Static

from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.bindings.actions import COMPARE, COMPARE_ONLY, HUNT, INSPECT, LIVE, MENU
from app.ui.screens.dialog import Dialog
from app.ui.screens.help.screen import HelpScreen
from app.ui.screens.live.compare import CompareScreen
from app.ui.screens.live.dialogs.byzantine import ByzantineDialog
from app.ui.screens.live.dialogs.command_form import CommandFormDialog
from app.ui.screens.live.dialogs.export import ExportDialog
from app.ui.screens.live.dialogs.links import LinkDialog
from app.ui.screens.live.dialogs.partition import PartitionDialog
from app.ui.screens.live.inspector import InspectScreen
from app.ui.screens.live.prompt_bar import PromptBar
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.live.why import WhyScreen
from app.ui.screens.menu.hunt import HuntScreen
from app.ui.screens.menu.screen import MenuScreen
from app.ui.settings.settings import Settings
from engine.base.tone import Health
from engine.runtime.observers.invariants import FirstViolation
from tests.support.app import (
    NARROW,
    WIDE,
    Clock,
    choose_action,
    forward,
    live,
    open_application,
    open_live_screen,
    press,
    resize,
    screen_text,
    selection_line,
    send,
    settle,
    toasts,
    until,
    write,
)
from tests.support.paths import ROOT
from widgets.agents.pane import AgentsPane
from widgets.events import EventsPane
from widgets.inspector.pane import Inspector
from widgets.kit.pane import Pane
from widgets.main_view.pane import MainViewPane
from widgets.messages.network import NetworkPane
from widgets.messages.pane import MessagesPane

# --- every key --------------------------------------------------------------------------------------


SCREENS = [
    (LiveScreen, LIVE),
    (CompareScreen, COMPARE),
    (MenuScreen, MENU),
    (HuntScreen, HUNT),
    (InspectScreen, INSPECT),
]


@pytest.mark.parametrize(("screen", "actions"), SCREENS)
def test_every_action_has_a_method(screen: type, actions: Any) -> None:
    for action in actions:
        assert callable(getattr(screen, f"action_{action.action.partition('(')[0]}")), action.id


def test_every_action_has_one_id_and_a_key_of_its_own() -> None:
    for actions in ((*LIVE, *COMPARE_ONLY), COMPARE, MENU, HUNT, INSPECT):
        keys = [key for action in actions for key in action.key.split(",")]
        assert len(keys) == len(set(keys))
    ids = [action.id for action in (*LIVE, *COMPARE_ONLY, *MENU, *HUNT, *INSPECT)]
    assert len(ids) == len(set(ids))


def test_every_key_of_the_live_screen_has_a_test() -> None:
    sources = [path.read_text(encoding="utf-8") for path in (ROOT / "tests" / "app").rglob("test_*.py")]
    tests = [name for source in sources for name in re.findall(r"def (test_key_\w+)", source)]
    for action in LIVE:
        name = f"test_key_{action.id.replace('-', '_').replace('.', '_')}"
        assert any(test == name or test.startswith(f"{name}_") for test in tests), action.id


def health(screen: LiveScreen, name: str) -> Health:
    return screen.sim.health(screen.sim.ids[name])


def commands(screen: LiveScreen) -> list[str]:
    """Return the executed commands without their times."""
    return [
        text.split(" ", 3)[3] if text.startswith("at event") else text.split(" ", 2)[2] for text in screen.sim.commands
    ]


async def test_key_pause() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "space")
        assert not screen.driver.paused
        await press(pilot, "space")
        assert screen.driver.paused


async def test_key_step() -> None:
    async with open_live_screen(paused=False) as (screen, pilot):
        before = screen.sim.events
        await press(pilot, "full_stop")
        assert screen.driver.paused
        assert screen.sim.events == before + 1


@pytest.mark.integration
async def test_key_step_says_when_nothing_is_left(relay: str) -> None:
    async with open_live_screen({"stumble": "yes"}, scenario=relay) as (screen, pilot):
        while screen.sim.step():
            pass
        await press(pilot, "full_stop")
        assert toasts(screen.app) == ["No events are pending. Inject a command or reset the run."]


async def test_key_back() -> None:
    async with open_live_screen() as (screen, pilot):
        sim = forward(screen, 20)
        digest = sim.digest
        sim.step()
        await press(pilot, "comma")
        assert (sim.events, sim.digest) == (20, digest)
        await press(pilot, "full_stop", "full_stop", "comma", "comma")
        assert (sim.events, sim.digest) == (20, digest)


@pytest.mark.integration
async def test_key_back_says_when_this_is_the_start() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "comma")
        assert toasts(screen.app) == ["This is the start of the run."]


async def test_key_faster() -> None:
    async with open_live_screen(speed=1.0) as (screen, pilot):
        await press(pilot, "plus", "equals_sign")
        assert screen.driver.speed == 4.0
        assert "4×" in screen_text(screen.app)


async def test_key_slower() -> None:
    async with open_live_screen(speed=1.0) as (screen, pilot):
        await press(pilot, "minus", "minus")
        assert screen.driver.speed == 0.25
        assert "1/4×" in screen_text(screen.app)


@pytest.mark.integration
async def test_key_real_time() -> None:
    async with open_live_screen(speed=16.0) as (screen, pilot):
        await press(pilot, "0")
        assert screen.driver.speed == 1.0


@pytest.mark.integration
async def test_key_flat_out() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "f")
        assert screen.driver.speed is None
        assert "max speed" in screen_text(screen.app)
        await press(pilot, "minus")
        assert screen.driver.speed == 1.0


async def test_key_crash() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2", "down", "c")
        assert health(screen, "a-02") == Health.CRASHED
        assert commands(screen) == ["crash a-02"]
        assert "a-02 ✕ crashed" in screen_text(screen.app)


@pytest.mark.integration
async def test_key_crash_refuses_an_agent_that_is_down() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "c", "c")
        [sentence] = toasts(screen.app)
        assert sentence == "Cannot crash a-01: already down."
        assert commands(screen) == ["crash a-01"]


async def test_key_restart() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "c", "r")
        assert health(screen, "a-01") == Health.UP
        assert commands(screen) == ["crash a-01", "restart a-01"]


async def test_key_partition() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "p")
        assert isinstance(screen.app.screen, PartitionDialog)
        await press(pilot, "enter")
        assert live(screen.app) is screen
        assert commands(screen) == ["partition a-01,a-02,a-03 | a-04,a-05,a-06"]
        assert "PARTITIONED 3|3" in screen_text(screen.app)


async def test_key_heal() -> None:
    async with open_live_screen() as (screen, pilot):
        screen.run_command("partition a-01 | a-02")
        await press(pilot, "h")
        assert not screen.sim.network.cuts
        assert commands(screen)[-1] == "heal"


@pytest.mark.integration
async def test_key_heal_is_refused_without_a_partition() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "h")
        assert toasts(screen.app) == ["Nothing to heal: the network is not partitioned."]
        assert screen.sim.commands == []


@pytest.mark.integration
async def test_key_links() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "l", *"20ms", "tab", *"12.5", "enter")
        assert live(screen.app) is screen
        assert commands(screen) == ["latency 20ms", "loss 12.5%"]


async def test_key_misbehave() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "b")
        assert isinstance(screen.app.screen, ByzantineDialog)
        await press(pilot, "down", "enter")
        mode = screen.sim.scenario.misbehaviours[1].name
        assert commands(screen) == [f"byzantine a-01 {mode}"]
        assert health(screen, "a-01") == Health.BYZANTINE


@pytest.mark.integration
async def test_key_misbehave_offers_the_faults_of_the_agents_role() -> None:
    async with open_live_screen({"clients": 1}, scenario="pbft") as (screen, pilot):
        await press(pilot, "2", *["down"] * 4, "b", "enter")
        assert commands(screen) == ["byzantine c-1 two-faced"]


@pytest.mark.integration
async def test_key_own() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "i", *"rumour", "enter", *"the owl has landed", "enter")
        assert live(screen.app) is screen
        assert commands(screen) == ['rumour a-01 "the owl has landed"']
        assert "the owl has landed" in screen.run.framer.event_lines()[-1].text


async def test_key_command() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":freeze a-04")
        await press(pilot, "enter")
        assert health(screen, "a-04") == Health.FROZEN
        assert not screen.query_one("#command-bar", PromptBar).is_open


async def press_a_number(number: int) -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "1" if number != 1 else "5", str(number))
        panes = [pane.number for pane in screen.query(Pane) if pane.has_focus_within]
        assert panes == [number]
    async with open_live_screen(size=NARROW) as (screen, pilot):
        await press(pilot, str(number))
        [current] = [pane for pane in screen.query(Pane) if pane.has_focus_within]
        assert current.number == number and current.display


@pytest.mark.integration
async def test_key_agents() -> None:
    await press_a_number(2)


@pytest.mark.integration
async def test_key_messages() -> None:
    await press_a_number(3)


@pytest.mark.integration
async def test_key_stage() -> None:
    await press_a_number(1)


@pytest.mark.integration
async def test_key_metrics() -> None:
    await press_a_number(4)


@pytest.mark.integration
async def test_key_story() -> None:
    await press_a_number(5)


async def test_key_zoom() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "1", "z")
        [alone] = [pane for pane in screen.query(Pane) if pane.display]
        assert alone.number == 1
        assert alone.size.width > 100 and alone.size.height > 30
        await press(pilot, "4")
        assert [pane.number for pane in screen.query(Pane) if pane.display] == [4]
        await press(pilot, "z")
        assert [pane.number for pane in screen.query(Pane) if pane.display] == [1, 2, 3, 4, 5]
        assert screen.query_one("#metrics").has_focus_within


@pytest.mark.integration
async def test_key_face() -> None:
    async with open_live_screen() as (screen, pilot):
        messages = screen.query_one(MessagesPane)
        forward(screen, 10)
        await press(pilot, "v")
        assert messages.view_name == "exchanges"
        assert "█" in "".join(messages.exchanges.draw_line(y).text for y in range(2, messages.exchanges.size.height))
        await press(pilot, "v")
        assert messages.view_name == "sequence"
        assert messages.sequence.rows >= 2
        await press(pilot, "v")
        assert messages.view_name == "log"
        assert messages.event_log.rows >= 10
        await press(pilot, "v")
        assert messages.view_name == "pending"
        assert messages.pending.rows >= 2
        await press(pilot, "v")
        assert messages.view_name == "network"


@pytest.mark.integration
async def test_key_manual() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "u")
        assert screen.panes.messages.pending.has_focus and screen.driver.paused
        await press(pilot, "u")
        assert commands(screen) == ["hold *", "hold timers", "unhold"]


@pytest.mark.integration
async def test_key_face_shows_a_hidden_messages_pane_first() -> None:
    async with open_live_screen(size=(60, 18)) as (screen, pilot):
        messages = screen.query_one(MessagesPane)
        await press(pilot, "2", "v")
        assert messages.display and messages.view_name == "network"


@pytest.mark.integration
async def test_key_next() -> None:
    for size in (WIDE, NARROW):
        async with open_live_screen(size=size) as (screen, pilot):
            seen = []
            for _ in range(5):
                await press(pilot, "tab")
                seen.append([pane.number for pane in screen.query(Pane) if pane.has_focus_within])
            assert seen == [[3], [4], [5], [1], [2]]


@pytest.mark.integration
async def test_key_previous() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "shift+tab", "shift+tab")
        assert screen.query_one(EventsPane).has_focus_within


async def test_key_inspect() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 10)
        await press(pilot, "2", "down")
        for pane in "12345":
            await press(pilot, pane, "enter")
            assert isinstance(screen.app.screen, InspectScreen), pane
            assert screen.app.screen.query_one(Inspector).agent == 1
            await press(pilot, "right_square_bracket")
            assert screen.app.screen.query_one(Inspector).agent == 2
            await press(pilot, "escape")
            assert live(screen.app) is screen


async def test_key_why() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 30)
        for pane in "12345":
            await press(pilot, pane, "w")
            assert live(screen.app) is screen  # the first press numbers the causes in the panes
            assert "w Details" in selection_line(screen.app)
            await press(pilot, "w")
            assert isinstance(screen.app.screen, WhyScreen), pane
            await press(pilot, "escape", "escape")
            assert live(screen.app) is screen


@pytest.mark.integration
async def test_key_cause() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "W")
        assert toasts(screen.app) == ["Nothing has happened yet."]
        forward(screen, 20)
        await press(pilot, "c", "W")
        assert isinstance(screen.app.screen, WhyScreen)
        assert "a-01" in screen_text(screen.app)


@pytest.mark.integration
async def test_key_broken() -> None:
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        await press(pilot, "!")
        assert toasts(screen.app) == ["No invariant is violated."]
        forward(screen, 40)
        broken = {
            "agreement": FirstViolation(3_000, 20, "two blocks"),
            "validity": FirstViolation(4_000, 30, "made up"),
        }
        screen.sim.invariant_checker.broken.update(broken)
        screen.draw(everything=True)
        for name in ("agreement", "validity", "agreement"):
            await press(pilot, "!")
            assert f"✗ {name}  violated at " in selection_line(screen.app)
        await press(pilot, "escape")
        assert "✗" not in selection_line(screen.app)
        width = screen.app.size.width
        await pilot.click("#status", offset=(width - 4, 0))
        await settle(pilot)
        assert "✗ agreement" in selection_line(screen.app)


@pytest.mark.integration
async def test_enter_goes_to_the_event_that_violated_an_invariant() -> None:
    async with open_live_screen({"requests": 40}, scenario="pbft") as (screen, pilot):
        screen.run_command("at 2s byzantine r0,r1 colluder")
        screen.driver.history.advance(5_000_000, 10_000)
        screen.draw(everything=True)
        broken = screen.sim.invariant_checker.broken["agreement"]
        await press(pilot, "!")
        assert "enter Go there" in selection_line(screen.app)
        await press(pilot, "enter")
        assert screen.sim.events == broken.index
        assert "✗ agreement" in selection_line(screen.app)
        await press(pilot, "w")
        dialog = screen.app.screen
        while not dialog.events:  # it replays the run between frames
            await pilot.pause()
        assert dialog.events[-1].index == broken.index


@pytest.mark.integration
async def test_key_peel() -> None:
    async with open_live_screen({}, scenario="pbft") as (screen, pilot):
        screen.sim.run(until=1)
        screen.draw(everything=True)
        await press(pilot, "1", "z", "right", "w")
        await write(pilot, "/r")
        await press(pilot, "enter")
        main_view = screen.panes.main_view
        selected = main_view.selected
        assert selected and screen.selection.traced is None  # going to a match changes the selection
        await press(pilot, "w")
        for left in ((True, selected), (True, ""), (False, "")):
            while screen.filters.texts.get(3) or screen.selection.traced:
                await press(pilot, "escape")
            assert (screen.pane_layout.is_zoomed, main_view.selected) == left
            await press(pilot, "escape")


@pytest.mark.integration
async def test_key_match_next() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "3")
        await write(pilot, "/a-0")
        await press(pilot, "enter")
        assert screen.selection.agent == 0
        await press(pilot, "}", "}")
        assert screen.selection.agent == 2


@pytest.mark.integration
async def test_key_match_before() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2", "{")
        assert screen.selection.agent == 0
        await press(pilot, "}", "}", "{")
        assert screen.selection.agent == 1


@pytest.mark.integration
async def test_one_item_is_selected_at_a_time() -> None:
    async with open_live_screen({}, scenario="pow") as (screen, pilot):
        screen.sim.run(until=60)
        screen.draw(everything=True)
        await press(pilot, "1", "left")
        assert "block " in selection_line(screen.app)
        await press(pilot, "5", "up")
        assert not screen.panes.main_view.selected
        assert "event " in selection_line(screen.app)
        await press(pilot, "4", "down")
        assert not screen.panes.events.selected_event
        metric = screen.panes.metrics.selected_metric
        assert metric is not None and metric.label in selection_line(screen.app)
        await press(pilot, "2", "down")
        assert screen.panes.metrics.selected_metric is None
        assert screen.run.agent_name(screen.selection.agent) in selection_line(screen.app)


@pytest.mark.integration
async def test_key_filter() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2")
        await write(pilot, "/a-03")
        await press(pilot, "enter")
        assert "5 of 6 hidden" in screen_text(screen.app)
        assert screen.selection.agent == 2
        await press(pilot, "escape")
        assert "hidden" not in screen_text(screen.app)
        await press(pilot, "3")
        await write(pilot, "/a-03")
        await press(pilot, "enter")
        assert "5 of 6 hidden" in screen_text(screen.app)  # in the network
        await press(pilot, "v", "v")
        assert re.findall(r"a-\d+", screen.query_one(MessagesPane).sequence.render_line(0).text) == ["a-03"]
        await press(pilot, "v")
        log = screen.query_one(MessagesPane).event_log
        assert 0 < log.rows < 20
        await press(pilot, "slash")
        assert screen.query_one("#filter-bar Input", Input).value == "a-03"
        await press(pilot, "escape")
        assert log.rows >= 20


@pytest.mark.integration
async def test_fault_keys_never_target_an_agent_that_the_filter_hides() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2")
        await write(pilot, "/a-03")
        await press(pilot, "enter", "c")
        assert screen.sim.commands[-1].endswith("crash a-03")


@pytest.mark.integration
async def test_fault_keys_are_refused_if_the_filter_hides_all_agents() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2")
        await write(pilot, "/nobody")
        await press(pilot, "enter", "c")
        assert not screen.sim.commands
        assert toasts(screen.app)[-1] == 'The filter "nobody" hides the selected agent, a-01. Press esc to clear it.'


@pytest.mark.integration
async def test_fault_keys_target_the_agent_selected_in_the_main_view() -> None:
    async with open_live_screen({}, scenario="scaling") as (screen, pilot):
        screen.sim.run(until=5)
        screen.draw(everything=True)
        await press(pilot, "1", "right", "right")
        chosen = screen.panes.main_view.selected
        assert chosen in screen.sim.ids
        await press(pilot, "c")
        assert screen.sim.commands[-1].endswith(f"crash {chosen}")


@pytest.mark.integration
async def test_ctrl_c_says_how_to_quit() -> None:
    async with open_live_screen() as (_, pilot):
        await press(pilot, "ctrl+c")
        assert toasts(pilot.app) == ["Press ctrl+q to quit Swarmscope."]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("scenario", "command"),
    [
        ("auction", "announce m-1"),
        ("pow", "pay miner-1 miner-2 100"),
        ("pbft", "pay c-1 c-2 5"),
        ("scaling", "spike x3 for 20s"),
    ],
)
async def test_key_own_suggests_valid_arguments(scenario: str, command: str) -> None:
    async with open_live_screen({}, scenario=scenario) as (screen, pilot):
        screen.sim.run(until=0.5)
        await press(pilot, "i", *command.split()[0], "enter", "ctrl+s")
        assert not isinstance(screen.app.screen, Dialog)
        assert screen.sim.commands[-1].endswith(command)


@pytest.mark.integration
async def test_the_main_view_shows_its_keys() -> None:
    async with open_live_screen({}, scenario="pow") as (screen, pilot):
        screen.sim.run(until=60)
        screen.draw(everything=True)
        await press(pilot, "1")
        assert "arrows select a block" in screen_text(screen.app)
        await press(pilot, "left")
        assert "esc deselects" in screen_text(screen.app)
        assert re.search(r"block \w+ at height \d+", screen_text(screen.app))
        await press(pilot, "escape", "2")
        assert "arrows select" not in screen_text(screen.app)
        await press(pilot, "?", "5")  # the section of the keys
        pages = [screen_text(screen.app)]
        for _ in range(4):
            await press(pilot, "pagedown")
            pages.append(screen_text(screen.app))
        assert any("Zoom out to show more blocks" in page for page in pages)


@pytest.mark.integration
async def test_key_save(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    async with open_live_screen() as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "s", "enter")
        assert (tmp_path / "gossip-7.swarm").read_text(encoding="utf-8").startswith("swarmscope recording 3")
        assert "swarmscope replay gossip-7.swarm" in toasts(screen.app)[-1]


@pytest.mark.integration
@pytest.mark.posix
@pytest.mark.parametrize("key", ["s", "e"])
async def test_the_screen_writes_to_new_files_only_and_waits_for_no_pipe(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, key: str
) -> None:
    monkeypatch.chdir(tmp_path)
    os.mkfifo("pipe")
    async with open_live_screen() as (screen, pilot):
        for name, said in (("pipe", "pipe already exists"), ("-", "in use by the screen"), ("", "needs a file")):
            await press(pilot, key)
            pilot.app.screen.query(Input).last().value = name
            await press(pilot, "enter")
            assert said in screen_text(screen.app)
            await press(pilot, "escape")


@pytest.mark.integration
async def test_key_export() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "e")
        assert isinstance(screen.app.screen, ExportDialog)
        await press(pilot, "escape")
        assert live(screen.app) is screen


@pytest.mark.integration
async def test_key_over() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 30)
        await press(pilot, "1", "z", "R")
        again = live(screen.app)
        assert again is not screen
        assert (again.sim.seed, again.sim.events) == (7, 0)
        assert [pane.number for pane in again.query(Pane) if pane.display] == [1]


@pytest.mark.integration
async def test_key_over_after_the_end_plays_the_run_again() -> None:
    async with open_live_screen() as (screen, pilot):
        screen.driver.paused = screen.driver.ended = True
        await press(pilot, "R")
        assert not live(screen.app).driver.paused


@pytest.mark.integration
async def test_key_new_seed() -> None:
    async with open_live_screen(speed=2.0) as (screen, pilot):
        await press(pilot, "ctrl+r")
        again = live(screen.app)
        assert (screen.sim.seed, again.sim.seed) == (7, 1)
        assert again.sim.params == screen.sim.params
        assert (again.driver.speed, again.driver.paused) == (2.0, True)


async def test_key_help() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "question_mark")
        assert isinstance(screen.app.screen, HelpScreen)
        assert "Gossip spreads updates" in screen_text(screen.app)
        await press(pilot, "escape")
        assert live(screen.app) is screen


async def test_key_menu() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "m")
        assert isinstance(screen.app.screen, MenuScreen)


async def test_key_quit() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "q")
        assert screen.app._exit
        assert screen.app.return_code == 0


# --- the command prompt -----------------------------------------------------------------------------


def line(screen: LiveScreen) -> Input:
    return screen.query_one("#command-bar Input", Input)


def hint(screen: LiveScreen) -> str:
    return str(screen.query_one("#command-bar .bar-hint", Static).content)


@pytest.mark.integration
async def test_tab_completes() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":cra")
        await press(pilot, "tab")
        assert line(screen).value == "crash"
        await press(pilot, "space", *"a-0", "tab")
        assert line(screen).value == "crash a-01"
        await press(pilot, "tab", "tab")
        assert line(screen).value == "crash a-03"


@pytest.mark.integration
async def test_completions_are_shown_above_the_prompt() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash a")
        assert "a-01  a-02  a-03" in hint(screen)


@pytest.mark.integration
async def test_up_and_down_recall_earlier_commands() -> None:
    async with open_live_screen() as (screen, pilot):
        for text in ("crash a-02", "restart a-02"):
            await press(pilot, "colon", *text, "enter")
        await write(pilot, ":fr")
        await press(pilot, "up")
        assert line(screen).value == "restart a-02"
        await press(pilot, "up", "up")
        assert line(screen).value == "crash a-02"
        await press(pilot, "down", "down")
        assert line(screen).value == "fr"


@pytest.mark.integration
async def test_an_error_keeps_the_text_and_gives_its_position() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash a-01 now")
        await press(pilot, "enter")
        assert line(screen).value == "crash a-01 now"
        assert "column 12" in hint(screen)
        assert line(screen).cursor_position == len("crash a-01 now")
        assert [piece.text for piece in line(screen).render_line(0) if piece.style.reverse][:1] == ["now"]
        assert screen.sim.commands == []
        await press(pilot, "backspace")
        assert "column" not in hint(screen)
        await press(pilot, "enter", "ctrl+u", *"heal")
        assert line(screen).value == "heal"


@pytest.mark.integration
async def test_escape_cancels_the_command() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash a-01")
        await press(pilot, "escape")
        assert screen.sim.commands == []
        assert not screen.query_one("#command-bar", PromptBar).is_open
        await press(pilot, "colon")
        assert line(screen).value == ""


@pytest.mark.integration
async def test_a_command_with_a_time_is_scheduled() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":at 2s crash a-03")
        await press(pilot, "enter")
        assert health(screen, "a-03") == Health.UP
        screen.sim.run(until=2.5)
        assert health(screen, "a-03") == Health.CRASHED


@pytest.mark.integration
async def test_keys_typed_right_after_the_colon_belong_to_the_command() -> None:
    async with open_live_screen() as (screen, pilot):
        for key in ":crash":
            send(pilot, key)
        await settle(pilot)
        assert line(screen).value == "crash"
        assert screen.sim.commands == []


@pytest.mark.integration
async def test_a_key_typed_right_after_an_arrow_acts_on_the_new_selection() -> None:
    async with open_live_screen() as (screen, pilot):
        for pane, arrow in (("2", "down"), ("3", "down")):
            await press(pilot, pane)
            send(pilot, arrow)
            send(pilot, "c")
            await settle(pilot)
            name = screen.sim.names[screen.selection.agent]
            assert commands(screen)[-1] == f"crash {name}"
            assert (
                screen.query_one(NetworkPane).selected
                == screen.query_one(AgentsPane).selected_agent
                == screen.selection.agent
            )
        assert len(set(commands(screen))) == 2


@pytest.mark.integration
async def test_opening_the_prompt_twice_keeps_its_text() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash")
        screen.action_command()
        await settle(pilot)
        assert line(screen).value == "crash"
        screen.action_filter()
        await settle(pilot)
        assert [bar.id for bar in screen.query(PromptBar) if bar.is_open] == ["filter-bar"]


# --- dialogs ----------------------------------------------------------------------------------------


async def partition(pilot: Pilot[Any], *keys: str) -> None:
    await press(pilot, "p")
    await press(pilot, *keys)


CUTS = {
    ("1", "enter"): "partition a-01,a-02,a-03 | a-04,a-05,a-06",
    ("2", "enter"): "partition a-02 | a-01,a-03,a-04,a-05,a-06",
    ("3", "enter"): "partition a-01,a-02 | a-03,a-04,a-05,a-06",
    ("4", "enter"): "partition a-01,a-03,a-05 | a-02,a-04,a-06",
    ("1", "o", "enter"): "partition a-01,a-02,a-03 > a-04,a-05,a-06",
    ("3", "down", "down", "space", "enter"): "partition a-01,a-02,a-03 | a-04,a-05,a-06",
    ("2", "ctrl+s"): "partition a-02 | a-01,a-03,a-04,a-05,a-06",
}


@pytest.mark.integration
async def test_the_selected_partition_is_applied() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2", "down")
        for keys, command in CUTS.items():
            await partition(pilot, *keys)
            assert commands(screen)[-1] == command, keys
            await press(pilot, "h")
        assert len(commands(screen)) == 2 * len(CUTS)


@pytest.mark.integration
async def test_a_partition_needs_two_sides() -> None:
    async with open_live_screen() as (screen, pilot):
        await partition(pilot, "2", "space", "enter")
        dialog = screen.app.screen
        assert isinstance(dialog, PartitionDialog)
        assert "Each side needs at least one agent" in str(dialog.query_one("#dialog-error", Static).content)
        await press(pilot, "escape")
        assert screen.sim.commands == []


@pytest.mark.integration
async def test_the_dialog_summarizes_the_partition_before_applying_it() -> None:
    async with open_live_screen() as (screen, pilot):
        await partition(pilot, "2")
        assert "1 agent (a-01)  |  5 agents (a-02, a-03 … a-06)" in screen_text(screen.app)
        await press(pilot, "o")
        assert "(a-01)  >  5" in screen_text(screen.app)


@pytest.mark.integration
async def test_enter_on_cancel_cancels() -> None:
    async with open_live_screen() as (screen, pilot):
        await partition(pilot)
        screen.app.screen.query_one("#cancel").focus()
        await press(pilot, "enter")
        assert live(screen.app) is screen
        assert screen.sim.commands == []


@pytest.mark.integration
async def test_a_single_agent_cannot_be_partitioned() -> None:
    async with open_live_screen({"agents": 2}) as (screen, pilot):
        screen.run_command("leave a-02")
        await press(pilot, "p")
        assert live(screen.app) is screen
        assert toasts(screen.app) == ["Cannot partition the network: only one agent is left."]


@pytest.mark.integration
async def test_links_of_all_or_of_the_selected_agent() -> None:
    async with open_live_screen() as (screen, pilot):
        for where, command in enumerate(("loss 50%", "loss 50% a-01 - *", "loss 50% a-01 > *")):
            await press(pilot, "l")
            dialog = screen.app.screen
            assert isinstance(dialog, LinkDialog)
            dialog.query_one("#link-from", Input).value = ("*", "a-01", "a-01")[where]
            dialog.query_one("#link-both-ways").value = where < 2
            dialog.query_one("#link-loss", Input).value = "50"
            await press(pilot, "enter")
            assert commands(screen)[where:] == [command]


@pytest.mark.integration
async def test_the_link_dialog_takes_any_agent() -> None:
    async with open_live_screen({"agents": 1000}) as (screen, pilot):
        names = screen.sim.names
        await press(pilot, "l", *"800ms", "up", "up", "up", "right", "right", "enter")
        await press(pilot, "l", *"9ms", "up", "up", "up", "x", "enter")
        assert "matches 'x'" in screen_text(screen.app)
        await press(pilot, "backspace", *names[776], "enter")
        assert commands(screen) == [f"latency 800ms {names[1]} - *", f"latency 9ms {names[776]} - *"]


@pytest.mark.integration
async def test_an_error_in_a_dialog_keeps_it_open() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "l", *"soon", "enter")
        dialog = screen.app.screen
        assert isinstance(dialog, LinkDialog)
        assert str(dialog.query_one("#dialog-error", Static).content).startswith("✗ ")
        assert dialog.query_one("#link-latency", Input).value == "soon"
        assert screen.sim.commands == []


@pytest.mark.integration
async def test_an_unknown_agent_is_reported_in_the_dialog() -> None:
    async with open_live_screen() as (screen, pilot):
        await choose_action(pilot, "rumour")
        dialog = screen.app.screen
        assert isinstance(dialog, CommandFormDialog)
        dialog.query_one("#argument-agent", Input).value = "nobody"
        dialog.query_one("#argument-text", Input).value = "news"
        await press(pilot, "enter")
        assert screen.app.screen is dialog
        assert "nobody" in str(dialog.query_one("#dialog-error", Static).content)


@pytest.mark.integration
async def test_a_missing_argument_is_named() -> None:
    async with open_live_screen() as (screen, pilot):
        await choose_action(pilot, "rumour")
        await press(pilot, "backspace", "enter")  # the text is selected
        assert "rumour requires text" in screen_text(screen.app)


@pytest.mark.integration
async def test_a_byzantine_agent_can_be_made_honest_again() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "b", "enter")
        assert health(screen, "a-01") == Health.BYZANTINE
        await press(pilot, "b")
        assert screen.app.screen.query_one(OptionList).highlighted == 0
        await press(pilot, "enter")
        assert health(screen, "a-01") == Health.UP


@pytest.mark.integration
async def test_keys_do_nothing_behind_a_dialog() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 10)
        for key in ("p", "l", "b", "i", "question_mark", "enter"):
            await press(pilot, key)
            assert screen.app.screen is not screen, key
            await press(pilot, "c", "h", "R", "f", "m")
            assert (screen.sim.commands, screen.sim.events) == ([], 10), key
            assert screen.driver.speed is not None
            await press(pilot, "escape")
            assert live(screen.app) is screen


@pytest.mark.integration
async def test_the_inspector_closes_when_its_agent_is_gone() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "enter")
        screen.run_command("leave a-01")
        inspecting = screen.app.screen
        assert isinstance(inspecting, InspectScreen)
        inspecting._show()
        await settle(pilot)
        assert live(screen.app) is screen


# --- the mouse --------------------------------------------------------------------------------------


async def click_network(pilot: Pilot[Any], screen: LiveScreen, spot: tuple[int, int], times: int = 1) -> None:
    await pilot.click(NetworkPane, offset=spot, times=times)
    await settle(pilot)


@pytest.mark.integration
async def test_a_click_on_an_agent_selects_it() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "f2", "f2")  # the layout with a large Messages pane
        network = screen.query_one(NetworkPane)
        await click_network(pilot, screen, network.positions[3])
        assert screen.selection.agent == 3
        assert screen.query_one(AgentsPane).selected_agent == 3
        await press(pilot, "c")
        assert commands(screen) == ["crash a-04"]


@pytest.mark.integration
async def test_a_double_click_on_an_agent_inspects_it() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "f2", "f2")  # the layout with a large Messages pane
        network = screen.query_one(NetworkPane)
        await click_network(pilot, screen, network.positions[3], times=2)
        assert isinstance(screen.app.screen, InspectScreen)


@pytest.mark.integration
async def test_a_click_on_a_delivered_trail_opens_the_dialog_of_its_link() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "3", "z")
        forward(screen, 12)
        await settle(pilot)
        network = screen.query_one(NetworkPane)
        lines = [network.draw_line(y).text for y in range(network.size.height)]
        cells = [(x, y) for y, text in enumerate(lines) for x in range(len(text))]
        cell, message = next(
            (cell, hit) for cell in cells if (hit := network._composition.message_at(cell)) and hit.fate != "moving"
        )
        await click_network(pilot, screen, cell)
        assert isinstance(screen.app.screen, LinkDialog)
        await press(pilot, *"5ms", "enter")
        assert commands(screen) == [
            "latency 5ms {} - {}".format(*sorted(map(screen.sim.name_of, (message.source, message.target))))
        ]


@pytest.mark.integration
async def test_a_click_on_a_message_selects_it_for_the_keys_of_the_pending_view() -> None:
    async with open_live_screen({"agents": 6, "topology": "star", "latency": 1}) as (screen, pilot):
        await press(pilot, "3", "z")
        sim = forward(screen, 1)
        while not (moving := screen.run.framer.network().moving):
            sim.step()
        sim.run_to((moving[0].sent + moving[0].due) // 2)
        screen.draw(everything=True)
        await settle(pilot)
        network = screen.query_one(NetworkPane)
        lines = [network.draw_line(y).text for y in range(network.size.height)]
        spot = next((head.start(), y) for y, text in enumerate(lines) if (head := re.search("[▶◀▲▼]", text)))
        await click_network(pilot, screen, spot)
        number = screen.panes.messages.selected_pending.number
        await press(pilot, "x")
        [dropped] = [message for message in screen.run.framer.network().moving if message.number == number]
        assert dropped.fate == "lost"


@pytest.mark.integration
async def test_a_click_on_a_pane_focuses_it() -> None:
    async with open_live_screen() as (screen, pilot):
        for number in (3, 5, 2, 4):
            pane = screen.panes.by_number[number]
            await pilot.click(pane, offset=(2, pane.size.height - 1))
            await settle(pilot)
            assert pane.has_focus_within
        await press(pilot, "z")
        assert [one.number for one in screen.query(Pane) if one.display] == [4]


@pytest.mark.integration
async def test_a_click_on_a_row_selects_its_agent() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2")
        await pilot.click(AgentsPane, offset=(5, 4))
        await settle(pilot)
        assert screen.selection.agent == 2
        assert screen.query_one(NetworkPane).selected == 2


@pytest.mark.integration
async def test_a_click_on_a_view_name_switches_to_it() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "3", "z")
        messages = screen.query_one(MessagesPane)
        start, _, face = messages._view_spans[-1]
        await pilot.click(MessagesPane, offset=(start, 0))
        await settle(pilot)
        assert messages.view_name == face == "pending"


@pytest.mark.integration
async def test_exchanges_are_beside_a_wide_network_and_below_a_tall_one() -> None:
    async with open_live_screen(size=(200, 60)) as (screen, pilot):
        messages = screen.query_one(MessagesPane)
        forward(screen, 10)
        await press(pilot, "f2", "f2")
        assert messages.network.region.bottom < messages.exchanges.region.y
        await press(pilot, "z")
        assert messages.visible_views == ("network", "exchanges")
        assert messages.network.region.right < messages.exchanges.region.x
        assert "sender" in messages.exchanges.draw_line(0).text
        assert "█" in "".join(messages.exchanges.draw_line(y).text for y in range(2, messages.exchanges.size.height))


@pytest.mark.integration
async def test_a_click_on_a_tab_goes_to_its_pane() -> None:
    async with open_live_screen(size=(60, 18)) as (screen, pilot):
        await pilot.click("#tabs", offset=(15, 0))
        await settle(pilot)
        assert [pane.number for pane in screen.query(Pane) if pane.display] == [2]


@pytest.mark.integration
async def test_a_click_in_the_footer_runs_the_action() -> None:
    async with open_live_screen() as (screen, pilot):
        at = screen_text(screen.app).splitlines()[-1].index("Crash")
        await pilot.click("KeyHints", offset=(at, 0))
        await settle(pilot)
        assert commands(screen) == ["crash a-01"]


@pytest.mark.integration
async def test_an_event_of_the_log_can_be_traced() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 30)
        await press(pilot, "3", "v", "v", "v")
        await press(pilot, "up", "up", "up")
        assert live(screen.app) is screen  # moving the cursor opens no dialog
        await press(pilot, "enter")
        assert isinstance(screen.app.screen, WhyScreen)
        assert screen.app.screen.events[-1].index == screen.query_one(MessagesPane).event_log.selected_event


# --- sizes ------------------------------------------------------------------------------------------


@pytest.mark.integration
async def test_shrinking_and_enlarging_the_terminal_restores_the_screen() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 25)
        await press(pilot, "2", "down", "down")
        before = screen_text(screen.app)
        await resize(pilot, 60, 18)
        assert [pane.number for pane in screen.query(Pane) if pane.display] == [2]
        assert "3 Messages" in screen_text(screen.app)
        await resize(pilot, 20, 5)
        sentence = " ".join(screen_text(screen.app).split())
        assert sentence == "Swarmscope needs 60×18 characters; this terminal has 20×5."
        await press(pilot, "colon")
        assert " ".join(screen_text(screen.app).split()) == sentence
        await press(pilot, "escape", "full_stop")
        await resize(pilot, 120, 40)
        await press(pilot, "comma")
        assert screen.selection.agent == 2
        now, then = without_timeline(screen_text(screen.app)), without_timeline(before)
        assert (now[0], now[2:-1]) == (then[0], then[2:-1]), (
            "all but what was done last, and what a command would begin"
        )


def without_timeline(text: str) -> list[str]:
    """Return the lines of the screen without the timeline, which depends on how far the run has been."""
    lines = text.splitlines()
    return [*lines[:-2], lines[-1]]


@pytest.mark.integration
async def test_a_small_terminal_shows_the_status_line_the_main_view_and_the_selection() -> None:
    async with open_live_screen(size=NARROW) as (screen, pilot):
        forward(screen, 25)
        await settle(pilot)
        lines = screen_text(screen.app).splitlines()
        assert len(lines) == 24
        assert "gossip" in lines[0]
        assert "have update f1" in lines[1]
        assert screen.query_one(MainViewPane).heading in lines[2]
        assert re.search("2 Agents.*3 Messages.*4 Metrics", lines[15])
        assert "a-01" in lines[-2] and "c Crash" in lines[-1] and "? Help" in lines[-1]


@pytest.mark.integration
async def test_zoom_keeps_the_status_line_in_a_small_terminal() -> None:
    async with open_live_screen(size=NARROW) as (screen, pilot):
        status = screen_text(screen.app).splitlines()[1]
        await press(pilot, "1", "z")
        assert screen_text(screen.app).splitlines()[1] == status
        assert screen.query_one(MainViewPane).outer_size == (80, 20)


@pytest.mark.integration
@pytest.mark.parametrize("size", [(60, 18), (80, 24), (100, 30), (120, 40), (200, 60)])
async def test_no_line_is_wider_than_the_terminal(size: tuple[int, int]) -> None:
    async with open_live_screen({"agents": 40}, size=size) as (screen, pilot):
        forward(screen, 100)
        await settle(pilot)
        lines = screen_text(screen.app).splitlines()
        assert len(lines) == size[1]
        assert all(len(line) <= size[0] for line in lines)


# --- starting, leaving and resetting runs -----------------------------------------------------------


def drivers(app: SwarmscopeApp) -> int:
    return sum(not worker.is_finished for worker in app.workers)


@pytest.mark.integration
async def test_returning_to_the_menu_stops_the_run() -> None:
    async with open_live_screen(paused=False) as (screen, pilot):
        app = screen.app
        assert isinstance(app, SwarmscopeApp)
        assert drivers(app) == 1
        for _ in range(3):
            await press(pilot, "m")
            assert drivers(app) == 0
            await press(pilot, "enter")
            assert drivers(app) == 1
        await press(pilot, "R")
        await press(pilot, "ctrl+r")
        assert drivers(app) == 1
        assert len(app.screen_stack) == 3


@pytest.mark.integration
async def test_virtual_time_follows_the_clock() -> None:
    clock = Clock()
    async with open_live_screen(clock=clock, speed=2.0) as (screen, pilot):
        await press(pilot, "space")
        clock.pass_by(0.25)
        await until(pilot, lambda: screen.sim.now >= 500_000)
        assert screen.sim.now == 500_000
        await press(pilot, "space")
        clock.pass_by(1.0)
        await pilot.pause(0.05)
        assert screen.sim.now == 500_000


@pytest.mark.integration
async def test_a_failed_script_command_is_reported_and_the_run_continues() -> None:
    from engine.base.commands.grammar import parse_script

    clock = Clock()
    script = tuple(parse_script("at 100ms crash a-02\nat 200ms crash a-02\nat 300ms crash a-03", {}))
    async with open_live_screen(clock=clock, speed=1.0, script=script) as (screen, pilot):
        await press(pilot, "space")
        clock.pass_by(1.0)
        await until(pilot, lambda: screen.sim.now >= 1_000_000)
        assert health(screen, "a-03") == Health.CRASHED
        await press(pilot, "space")
        assert "Command refused" in " ".join(line.text for line in screen.run.framer.event_lines())


@pytest.mark.integration
async def test_the_command_history_is_kept_across_runs() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash a-02")
        await press(pilot, "enter")
        await press(pilot, "R")
        await press(pilot, "colon", "up")
        assert line(live(screen.app)).value == "crash a-02"


@pytest.mark.integration
async def test_keys_act_on_the_agent_that_is_shown_when_the_selected_one_has_left() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2", "down", "down")
        screen.run_command("leave a-03")
        screen.draw(everything=True)
        await settle(pilot)
        shown_there = screen.query_one(AgentsPane).selected_agent
        await press(pilot, "c")
        assert shown_there is not None
        assert commands(screen)[-1] == f"crash {screen.sim.names[shown_there]}"
        assert screen.query_one(NetworkPane).selected == shown_there


@pytest.mark.integration
@pytest.mark.parametrize("pane", ["2", "3"])
async def test_another_worker_is_selected_when_the_selected_one_has_left(pane: str) -> None:
    async with open_live_screen(scenario="scaling") as (screen, pilot):
        sim = screen.sim
        await press(pilot, pane)
        last = sim.names[sim.ids["clients"] - 1]
        screen.selection.select_agent(sim.ids[last])
        screen.run_command(f"leave {last}")
        screen.draw(everything=True)
        await settle(pilot)
        await press(pilot, "c")
        crashed = commands(screen)[-1].removeprefix("crash ")
        assert sim.agents[sim.ids[crashed]].role == "worker"
        assert f"{last} has left. {crashed} is now selected." in toasts(screen.app)


@pytest.mark.integration
async def test_an_agent_that_joins_is_shown() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2")
        await write(pilot, ":join")
        await press(pilot, "enter")
        assert screen.query_one(AgentsPane).match_count == 7
        assert "joined" in screen_text(screen.app)
        await press(pilot, "comma")
        assert screen.query_one(AgentsPane).match_count == 6


@pytest.mark.integration
async def test_a_run_with_two_agents_is_shown() -> None:
    async with open_live_screen({"agents": 2}) as (screen, pilot):
        screen.sim.run(until=10.0)
        screen.draw(everything=True)
        await partition(pilot, "enter")
        assert commands(screen) == ["partition a-01 | a-02"]
        await press(pilot, "h", "c", "r", "v", "v", "v")
        assert commands(screen)[1:] == ["heal", "crash a-01", "restart a-01"]


@pytest.mark.slow
async def test_a_run_with_a_thousand_agents_is_shown() -> None:
    async with open_live_screen({"agents": 1000}) as (screen, pilot):
        screen.sim.run(until=5.0)
        screen.draw(everything=True)
        await press(pilot, "2", "end", "c", "1", "v", "v", "3", "v")
        await partition(pilot, "enter")
        assert commands(screen)[0].startswith("crash a-")
        assert len(screen.sim.reachability().groups) >= 2
        await press(pilot, "comma")
        assert commands(screen) == commands(screen)[:1]


# --- custom scenarios -------------------------------------------------------------------------------

BARE = """\
from swarmscope import SECOND, Agent, Scenario


class Counter(Agent):
    def __init__(self):
        self.count = 0

    def on_start(self):
        self.ctx.set_timer("tick", SECOND)

    def on_timer(self, name):
        self.count += 1
        self.ctx.set_timer("tick", SECOND)


class Bare(Scenario):
    name = "bare"
    title = "Nothing but agents"

    def population(self):
        return [(f"n{i}", "counter") for i in range(4)]

    def create(self, name, role):
        return Counter()
"""


@pytest.mark.integration
@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_a_scenario_without_views_gets_default_views(
    write: Callable[[str, str], str], size: tuple[int, int]
) -> None:
    async with open_live_screen({}, scenario=write("mine.py", BARE), size=size) as (screen, pilot):
        screen.sim.run(until=5.0)
        screen.draw(everything=True)
        await settle(pilot)
        for number in range(1, 6):
            await press(pilot, str(number))
            assert "bare" in screen_text(screen.app)
        await press(pilot, "b")
        assert toasts(screen.app) == ["Nothing but agents has no Byzantine faults. Use crash, freeze or slow."]
        await press(pilot, "i")
        assert "Freeze" in screen_text(screen.app) and "breaks the protocol" not in screen_text(screen.app)
        await press(pilot, "escape", "2", "enter")
        assert "count" in screen_text(screen.app)


@pytest.mark.integration
async def test_an_agent_that_raises_is_shown_as_failed(relay: str) -> None:
    async with open_live_screen({"stumble": "yes"}, scenario=relay) as (screen, pilot):
        screen.sim.run(until=5.0)
        screen.draw(everything=True)
        await settle(pilot)
        assert health(screen, "r-2") == Health.FAILED
        assert "failed" in screen_text(screen.app)
        assert "stumbled" in screen.run.framer.event_lines()[-1].text
        await press(pilot, "2", "down", "enter")
        assert "stumbled" in screen_text(screen.app)


@pytest.mark.integration
async def test_a_violated_invariant_is_shown_in_the_header(relay: str) -> None:
    async with open_live_screen({"limit": "3"}, scenario=relay) as (screen, pilot):
        screen.sim.run(events=30)
        screen.draw(everything=True)
        await settle(pilot)
        assert "invariants 1/2 VIOLATED: limit kept" in screen_text(screen.app).splitlines()[0]


@pytest.mark.integration
async def test_the_form_of_a_command_fits_any_arguments(relay: str) -> None:
    async with open_live_screen({}, scenario=relay) as (screen, pilot):
        await choose_action(pilot, "cheer")
        assert screen.app.screen.query_one("#argument-runner", Input).value == "r-1"
        await press(pilot, "ctrl+s")
        assert commands(screen) == ["cheer r-1"]


# --- settings and invalid requests ------------------------------------------------------------------


@pytest.mark.integration
async def test_the_users_theme_and_keys_are_applied() -> None:
    async with open_live_screen(settings=Settings({"crash": "x", "pause": "f5"}, "textual-light")) as (screen, pilot):
        assert screen.app.theme == "textual-light"
        assert "x Crash" in screen_text(screen.app) and "f5 Resume" in screen_text(screen.app)
        await press(pilot, "c")
        assert screen.sim.commands == []
        await press(pilot, "x")
        assert commands(screen) == ["crash a-01"]
        await press(pilot, "r", "question_mark", "5")  # the section of the keys
        assert any(" x " in row and "Crash the selected" in row for row in screen_text(screen.app).splitlines())


@pytest.mark.integration
async def test_an_unknown_theme_is_reported() -> None:
    async with open_live_screen(settings=Settings(theme="sepia")) as (screen, _):
        [told] = toasts(screen.app)
        assert told.endswith("unknown theme 'sepia'; press ctrl+p and type \"theme\" to list the themes")


@pytest.mark.integration
async def test_a_run_that_cannot_start_is_reported_in_the_menu() -> None:
    app = SwarmscopeApp(Session("gossip", {"agents": "none"}), clock=Clock(), settings=Settings())
    async with open_application(app):
        assert isinstance(app.screen, MenuScreen)
        [told] = toasts(app)
        assert "agents" in told


@pytest.mark.integration
async def test_every_dialog_fits_its_frame() -> None:
    """The buttons and the error of each dialog are visible at the smallest supported size."""
    async with open_live_screen({"agents": 40}, size=NARROW) as (screen, pilot):
        for key in ("p", "l", "b", "i r u m enter"):
            await press(pilot, *key.split())
            dialog = screen.app.screen
            assert isinstance(dialog, Dialog)
            box = dialog.query_one("#dialog").region
            assert box.contains_region(dialog.query_one("#accept").region), key
            await press(pilot, "escape")
