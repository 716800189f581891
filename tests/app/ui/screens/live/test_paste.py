"""Pasted text never runs without confirmation: one line goes to the prompt, and several open as a script."""

from typing import Any

import pytest
from textual import events
from textual.pilot import Pilot
from textual.widgets import Input, Static, TextArea

from app.runs.live.commands.scripts import dry_run_script, read_lines
from app.runs.live.pacing.runs import Runs
from app.ui.screens.live.dialogs.script import ScriptDialog
from app.ui.screens.live.screen import LiveScreen
from engine.base.duration import NEVER
from scenarios.launch import launch
from tests.support.app import Clock, forward, open_live_screen, press, settle, toasts

SCRIPT = "# trouble\ncrash a-02\ncrash a-02\nat 5s heal\ncrush a-03\n"


async def paste(pilot: Pilot[Any], text: str) -> None:
    pilot.app.post_message(events.Paste(text))
    await settle(pilot)


def widget_text(pilot: Pilot[Any], name: str) -> str:
    return str(pilot.app.screen.query_one(name, Static).render())


def test_each_error_is_reported_with_its_line_and_nothing_runs() -> None:
    sim = launch("gossip", {"agents": 6}, 7)
    runs = Runs(sim, Clock())
    runs.history.advance(NEVER, 20)
    before = sim.digest, sim.events
    lines, unread = read_lines(SCRIPT, {})
    assert [line.number for line in lines] == [2, 3, 4]
    assert [error.line for error in unread] == [5]
    [twice] = dry_run_script(lines, runs)
    assert (twice.line, "a-02" in twice.message) == (3, True)
    assert (sim.digest, sim.events) == before
    assert len(runs.history.tree.branches) == 1


@pytest.mark.integration
async def test_several_lines_can_be_corrected_and_run_as_a_script() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 10)
        await paste(pilot, SCRIPT)
        assert isinstance(pilot.app.screen, ScriptDialog)
        assert "line 3: " in widget_text(pilot, "#dialog-error")
        assert "line 5, column 1: " in widget_text(pilot, "#dialog-error")
        await press(pilot, "ctrl+s")
        assert isinstance(pilot.app.screen, ScriptDialog) and screen.sim.commands == []
        pilot.app.screen.query_one(TextArea).text = "crash a-02\nat 5s heal\ncrash a-03"
        await settle(pilot)
        assert widget_text(pilot, "#script-summary") == "✓ 2 commands now, 1 command later"
        await press(pilot, "ctrl+s")
        assert isinstance(pilot.app.screen, LiveScreen)
        assert [text.split("crash ")[1] for text in screen.sim.commands] == ["a-02", "a-03"]
        assert [str(timed) for timed in screen.sim.pending] == ["at 5s heal"]


@pytest.mark.integration
async def test_ctrl_z_undoes_typing_in_a_script() -> None:
    async with open_live_screen() as (_, pilot):
        await paste(pilot, "heal\nheal")
        text = pilot.app.screen.query_one(TextArea)
        await press(pilot, "x")
        assert text.text == "xheal\nheal"
        await press(pilot, "ctrl+z")
        assert text.text == "heal\nheal"


@pytest.mark.integration
@pytest.mark.parametrize("keys", [(), ("colon",)])
async def test_one_line_goes_to_the_command_prompt_and_waits_for_enter(keys: tuple[str, ...]) -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, *keys)
        await paste(pilot, "crash a-02\n")
        assert screen.query_one("#command-bar Input", Input).value == "crash a-02"
        assert screen.sim.commands == []


@pytest.mark.integration
async def test_several_lines_in_the_command_line_are_a_script_as_well() -> None:
    async with open_live_screen() as (_, pilot):
        await press(pilot, "colon")
        await paste(pilot, "crash a-02\nheal")
        assert isinstance(pilot.app.screen, ScriptDialog)


@pytest.mark.integration
async def test_too_many_lines_are_refused() -> None:
    async with open_live_screen() as (_, pilot):
        await paste(pilot, "heal\n" * 1001)
        assert toasts(pilot.app) == ["Cannot paste 1,001 lines: the limit is 1,000. Use --script FILE."]
