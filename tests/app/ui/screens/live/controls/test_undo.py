"""Undo on the live screen, and the notice of a replay."""

import pytest
from textual.events import Paste

from engine.base.commands.specs import CommandSpec
from engine.declarations.stories import screen_time
from scenarios.registry import find
from tests.support.app import (
    NARROW,
    forward,
    live,
    open_live_screen,
    open_menu,
    press,
    screen_text,
    settle,
    toasts,
    write,
)
from tests.support.autosave import leave
from tests.support.commentary import set_stories

pytestmark = pytest.mark.integration


def status_line(screen):
    return screen_text(screen.app).splitlines()[1]


async def test_one_key_or_dialog_is_one_action(monkeypatch):
    set_stories(monkeypatch, find("gossip"), None)  # so that `N` gives a command
    async with open_live_screen(find("gossip").presets["demo"]) as (screen, pilot):
        digests = []
        for keys in (["c"], ["l", *"9ms", "tab", "5", "enter"], ["h"], ["N"], None, ["u"]):
            digests.append(forward(screen, 20).digest)
            if keys is None:
                pilot.app.post_message(Paste("loss 1%\nat 99s heal\n"))
                await settle(pilot)
            await press(pilot, *(keys or ["ctrl+s"]))
            assert screen.sim.digest != digests[-1]
        for digest in reversed(digests):
            await press(pilot, "backspace")
            assert screen.sim.digest == digest
        assert not screen.driver.future_commands()
        assert toasts(pilot.app) == ["Undid “crash a-01”. Branch 1 still has it."]
        await press(pilot, "backspace")
        assert toasts(pilot.app)[0].startswith("Nothing to undo")


@pytest.mark.parametrize(
    ("faults", "keys", "title"),
    [
        ([], ["N"], "Crash a busy contractor"),
        ([], ["u"], "Manual mode"),
        ([], ["u", "u"], "End manual mode"),
        (["loss 5%", "latency 1s"], ["h"], "Heal"),
        (["loss 5%", "crash c-01"], ["i", *"fix all", "enter"], "Repair all faults"),
    ],
)
async def test_an_undo_names_what_the_user_has_chosen(faults, keys, title):
    async with open_live_screen(find("auction").presets["demo"], scenario="auction", size=NARROW) as (screen, pilot):
        forward(screen, 200)
        for fault in faults:
            screen.run_command(fault)
        await press(pilot, *keys, "backspace")
        assert toasts(pilot.app)[-1] == f"Undid “{title}”. Branch 1 still has it."


async def test_undo_can_be_typed_unless_the_scenario_has_its_own(monkeypatch):
    async with open_live_screen() as (screen, pilot):
        await write(pilot, "c:und")
        await press(pilot, "tab", "enter")
        assert screen.sim.commands == [] and not screen.commands.prompt.is_open
        given = []
        monkeypatch.setattr(type(screen.commands), "specs", {"undo": CommandSpec("undo")})
        monkeypatch.setattr(screen.driver, "apply", given.append)
        await write(pilot, ":undo")
        await press(pilot, "enter")
        assert [str(timed) for timed in given] == ["undo"]


async def test_a_rewound_run_names_the_command_that_will_happen_again_and_the_key_that_drops_it():
    async with open_live_screen(size=NARROW) as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "c")
        assert "Replay" not in status_line(screen)
        await press(pilot, ",")
        assert "Replay: crash a-01" in status_line(screen) and status_line(screen).endswith("n Drop")
        await press(pilot, "n", "enter")
        assert "Replay" not in status_line(screen) and forward(screen, 20).commands == []


async def test_a_scheduled_command_is_a_replay_only_if_it_has_happened():
    async with open_live_screen() as (screen, pilot):
        screen.run_command("when a-03 crashed restart a-03")
        screen.run_command("at 2s crash a-02")
        screen.driver.go_to_time(1_000_000)
        await press(pilot, ",")
        assert "Replay" not in status_line(screen)
        screen.driver.go_to_time(3_000_000)
        screen.driver.go_to_time(1_000_000)
        await press(pilot, ",")
        assert "Replay: crash a-02 again at 2.00s" in status_line(screen)


@pytest.mark.parametrize(("watched_s", "listed"), [(0, [1, 3]), (5, [1, 2, 3])])
async def test_two_undos_leave_no_empty_branch_in_the_timeline_or_the_comparison(watched_s, listed):
    async with open_live_screen(find("gossip").presets["demo"], size=(120, 40)) as (screen, pilot):
        for key in "cr":
            forward(screen, 20)
            await press(pilot, key)
        await press(pilot, "backspace")
        screen.driver.history.advance(screen.sim.now + screen_time(screen.sim, watched_s) - 1, 10**9)
        await press(pilot, "backspace")
        assert toasts(pilot.app) == [f"Undid “crash a-01”. Branch {listed[-2]} still has it."]
        assert screen.panes.timeline.size.height == len(listed)
        chosen = []
        screen.playback.choose_other_run("", chosen.append)
        await settle(pilot)
        assert chosen == ([] if watched_s else [1])  # a dialog asks if there are several


@pytest.mark.integration
async def test_a_fault_of_a_saved_run_is_undone():
    leave(1, "crash a-03")
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab", "enter", "backspace")
        screen = live(menu.app)
        assert toasts(menu.app) == ["Undid “crash a-03”. Branch 1 still has it."]
        assert (screen.sim.now, screen.sim.commands, screen.driver.future_commands()) == (3_000_000, [], [])
