"""Copying the selection or marked text, and releasing the mouse to the terminal."""

import re
from typing import Any

import pytest
from textual.pilot import Pilot
from textual.widget import Widget

from app.ui.terminal import clipboard
from app.ui.terminal.clipboard import preview_text
from tests.support.app import forward, open_live_screen, open_menu, press, settle, toasts
from widgets.events import EventsPane


async def drag(pilot: Pilot[Any], widget: Widget, start: tuple[int, int], end: tuple[int, int]) -> None:
    """Drag the mouse across a widget."""
    await pilot.mouse_down(widget, offset=start)
    await pilot.hover(widget, offset=end)
    await pilot.mouse_up(widget, offset=end)
    await settle(pilot)


@pytest.mark.integration
async def test_key_copy() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 5)
        await press(pilot, "y")
        agent, run = screen.app.clipboard.splitlines()
        assert agent.startswith("a-01: ")
        command = "swarmscope play gossip --preset defaults --seed 7 -p agents=6 -p topology=ring"
        assert run == f"({command}, at 0.000s, after event 5)"
        assert toasts(pilot.app)[0].startswith("a-01: ")


@pytest.mark.integration
async def test_an_event_is_copied_with_its_time_and_its_text_from_events() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 100)
        await press(pilot, "5", "down", "y")
        told = screen.app.clipboard.splitlines()[0]
        assert re.fullmatch(r"\d\.\d{3}s  a-\d\d is the last to receive update f1: .*", told)


@pytest.mark.integration
async def test_text_marked_with_the_mouse_is_copied() -> None:
    async with open_live_screen() as (screen, pilot):
        events = screen.query_one(EventsPane).children[0]
        said = events.render_line(0).text
        at = said.index("publishes")
        await drag(pilot, events, (at, 0), (at + 8, 0))
        assert screen.app.clipboard == "publishes"
        await press(pilot, "y")  # again, although an agent is selected
        assert screen.app.clipboard == "publishes"
        await press(pilot, "escape", "y")
        assert screen.app.clipboard.startswith("a-01: ")


@pytest.mark.integration
async def test_a_drag_marks_text_only_in_the_pane_where_it_started() -> None:
    async with open_live_screen() as (screen, pilot):
        events = screen.query_one(EventsPane).children[0]
        await pilot.mouse_down(events, offset=(14, 0))
        await pilot.hover(screen.panes.metrics, offset=(3, 3))
        assert list(screen.selections) == [events]


@pytest.mark.integration
async def test_the_menu_copies_the_shell_command_for_the_selected_entry() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "y")
        assert menu.app.clipboard == "swarmscope play gossip"


@pytest.mark.integration
async def test_the_inspector_and_the_causal_trace_are_copied_in_full() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "enter", "y")
        assert "Last events" in screen.app.clipboard
        await press(pilot, "escape", "w", "w", "y")
        assert screen.app.clipboard.startswith("Why: ")


@pytest.mark.integration
async def test_key_mouse() -> None:
    async with open_live_screen() as (_, pilot):
        await press(pilot, "M")
        assert toasts(pilot.app) == ["Cannot release the mouse in this terminal."]


def test_the_notification_shows_the_start_of_a_long_text() -> None:
    assert preview_text("one") == "one"
    assert preview_text("\n".join("abcdefg")) == "a\nb\nc\n… 7 lines"


@pytest.mark.posix
def test_inside_tmux_the_text_is_also_copied_to_its_buffer(monkeypatch: pytest.MonkeyPatch, tmp_path: Any) -> None:
    monkeypatch.delenv("TMUX", raising=False)
    assert not clipboard.copy_to_tmux("one")
    program = tmp_path / "tmux"
    program.write_text(f'#!/bin/sh\necho "$@" > {tmp_path}/asked\ncat > {tmp_path}/given\n')
    program.chmod(0o755)
    monkeypatch.setattr(clipboard, "TMUX_TIMEOUT_S", 60.0)  # the result must not depend on the machine's speed
    monkeypatch.setenv("TMUX", "/tmp/tmux-1/default,1,0")
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    assert clipboard.copy_to_tmux("one")
    assert (tmp_path / "given").read_text() == "one"
    assert (tmp_path / "asked").read_text() == "load-buffer -w -\n"
