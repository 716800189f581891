"""The keys of the pending view, and manual mode."""

import re
from typing import Any

import pytest
from textual.pilot import Pilot

from app.ui.bindings.keymap import KeyBindings
from app.ui.screens.live.screen import LiveScreen
from engine.runtime.execution.matching import pending_messages
from scenarios.registry import find
from tests.app.ui.screens.live.support import click_network, commands
from tests.support.app import (
    forward,
    open_live_screen,
    play_to,
    press,
    screen_state,
    screen_text,
    settle,
    toasts,
    write,
)
from widgets.messages.network import NetworkPane

MINERS = {"miners": 3, "transactions": 0}
TWO_REQUESTS = {"clients": 2, "requests": 2}


def given(screen: LiveScreen) -> list[str]:
    """Return the commands of the run without their triggers."""
    return [text.split(" ", 3)[3] for text in screen.sim.commands]


def rows(screen: LiveScreen) -> list[str]:
    return [f"{item.agent} {item.timer_name or item.label}" for item in screen.panes.messages.pending.view.items]


async def choose(screen: LiveScreen, pilot: Pilot[Any], row: str, *keys: str, nth: int = 0) -> None:
    """Move the cursor to the `nth` row of this agent and name with the arrow keys, and press `keys`."""
    index = [index for index, text in enumerate(rows(screen)) if text == row][nth]
    distance = index - screen.panes.messages.pending.cursor
    await press(pilot, *["down" if distance > 0 else "up"] * abs(distance), *keys)


@pytest.mark.integration
async def test_two_miners_find_a_block_at_once_and_a_rewind_restores_manual_mode() -> None:
    async with open_live_screen(MINERS, scenario="pow", size=(80, 24)) as (screen, pilot):
        await press(pilot, "u")
        assert "enter Fire" in screen_text(pilot.app) and "u Auto" in screen_text(pilot.app)
        await choose(screen, pilot, "miner-1 find", "enter")
        assert "miner-2 +◂ miner-1 inv" in screen_text(pilot.app) and "enter Deliver" in screen_text(pilot.app)
        await choose(screen, pilot, "miner-2 find", "enter")
        assert given(screen) == ["hold *", "hold timers", "fire miner-1 find", "fire miner-2 find"]
        assert screen.sim.now == 0 and len(pending_messages(screen.sim)) == 4
        await press(pilot, "u")
        assert given(screen)[-1] == "unhold" and screen.driver.paused and not screen.pending.is_manual
        await press(pilot, "comma")
        assert screen.pending.is_manual and "▷ manual" in screen_text(pilot.app)


@pytest.mark.integration
async def test_each_key_gives_a_command_that_names_the_selected_message() -> None:
    async with open_live_screen(TWO_REQUESTS, scenario="pbft", notifications=True) as (screen, pilot):
        await press(pilot, "u", "x")
        assert "Cannot drop a timer" in toasts(pilot.app)[-1]
        await press(pilot, "enter", "enter")
        assert given(screen)[2:] == ["fire c-1 ask", "deliver request c-1 > r0"]
        assert "sends PRE-PREPARE" in screen_text(pilot.app)
        await choose(screen, pilot, "r2 PRE-PREPARE", "D")
        await choose(screen, pilot, "r2 PRE-PREPARE", nth=1)
        copy = screen.panes.messages.selected_pending.number
        await press(pilot, "x")
        await choose(screen, pilot, "r3 PRE-PREPARE", "x")
        await choose(screen, pilot, "r1 PRE-PREPARE", "equals_sign", "tab", "x", "enter")
        assert "seq needs a JSON value" in screen_text(pilot.app)
        await press(pilot, "ctrl+u")
        await write(pilot, "7")
        await press(pilot, "enter")
        assert given(screen)[4:] == [
            "duplicate pre-prepare r0 > r2",
            f"drop m{copy}",
            "drop pre-prepare r0 > r3",
            "edit pre-prepare r0 > r1 seq=7",
        ]
        assert [(event[2], event[5].seq) for event in pending_messages(screen.sim)] == [(1, 7), (2, 1)]
        await press(pilot, "o")
        assert "Receiver's rule" in screen_text(pilot.app)


@pytest.mark.integration
async def test_a_delivery_that_was_rewound_halfway_is_not_given_twice() -> None:
    async with open_live_screen(TWO_REQUESTS, scenario="pbft") as (screen, pilot):
        await press(pilot, "u", "enter", "enter", "comma")
        before = given(screen)
        await press(pilot, "ctrl+home", "enter")
        assert given(screen) == before and "r1 PRE-PREPARE" in rows(screen)


@pytest.mark.integration
async def test_selecting_pauses_the_run_and_a_held_message_waits_until_it_is_released() -> None:
    async with open_live_screen(TWO_REQUESTS, scenario="pbft") as (screen, pilot):
        while not pending_messages(screen.sim):
            screen.driver.step()
        await press(pilot, "3", *"vvvv", "space", "down")
        assert screen.driver.paused
        item = screen.panes.messages.selected_pending
        await press(pilot, "H")
        screen.driver.go_to_time(item.due + 1)
        screen.draw(everything=True)
        await settle(pilot)
        assert list(screen.sim.holds.held) == [item.number] and "H Unhold" in screen_text(pilot.app)
        await press(pilot, "H")
        assert given(screen)[0] == f"hold m{item.number}" and "r1 PRE-PREPARE" in rows(screen)


@pytest.mark.integration
async def test_a_clicked_message_that_has_just_arrived_is_pending_again() -> None:
    async with open_live_screen(TWO_REQUESTS, scenario="pbft") as (screen, _):
        while not (messages := pending_messages(screen.sim)):
            screen.driver.step()
        due, number = messages[0][:2]
        screen.driver.go_to_time(due + 1)
        screen.pending.select_message(number)
        assert screen.panes.messages.selected_pending.number == number


def test_the_users_keys_win_over_those_of_the_pending_view() -> None:
    keys = KeyBindings()
    for action, key in (("crash", "x"), ("list.down", "o"), ("back", "u")):
        assert keys.bind(action, [key]) == []
    changed = keys.changed_keys()
    assert (changed["pending.drop"], changed["pending.open"], changed["manual"]) == ("delete", "", "")


@pytest.mark.integration
async def test_enter_fires_no_timeout_while_messages_wait_and_the_export_is_an_exercise() -> None:
    async with open_live_screen({"clients": 1, "requests": 1}, scenario="pbft") as (screen, pilot):
        await press(pilot, "u", *["enter"] * 8)
        assert [text.split()[0] for text in given(screen)[2:]] == ["fire", *["deliver"] * 7]
        await press(pilot, "e")
        assert "Exercise: commands" in screen_text(pilot.app)


@pytest.mark.integration
async def test_end_selects_the_last_row_and_then_goes_to_the_latest_event() -> None:
    async with open_live_screen(MINERS, scenario="pow", size=(80, 24)) as (screen, pilot):
        await press(pilot, "u", "enter")
        latest = screen.sim.events
        await press(pilot, "comma", "ctrl+home", "end")
        assert screen.panes.messages.pending.cursor == len(rows(screen)) - 1 > 0
        assert screen.sim.events < latest
        await press(pilot, "end")
        assert screen.sim.events == latest


@pytest.mark.integration
async def test_leaving_manual_mode_restores_the_pause_the_view_the_focus_and_the_selection() -> None:
    async with open_live_screen(find("pbft").presets["demo"], scenario="pbft", notifications=True) as (screen, pilot):
        await play_to(screen, pilot, 10, everything=False)
        seen = []
        for keys in ("down", "1 down", "4 down", "5 up", "3 v v up", "v up", "2 z", "z t", "escape f2", "space"):
            await press(pilot, *keys.split())
            before = screen_state(screen)
            assert before not in seen, keys
            seen.append(before)
            await press(pilot, "u", "down", "down", "escape")
            assert screen.pending.is_manual and toasts(pilot.app)[-1].startswith("Press u to leave manual mode")
            await press(pilot, "u")
            assert screen_state(screen) == before, keys
        await press(pilot, "space")
        before = screen_state(screen)
        await press(pilot, "u", "backspace")
        assert screen_state(screen) == before


@pytest.mark.integration
async def test_key_manual() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "u")
        assert screen.panes.messages.pending.has_focus and screen.driver.paused
        await press(pilot, "u")
        assert commands(screen) == ["hold *", "hold timers", "unhold"]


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
        await click_network(pilot, spot)
        number = screen.panes.messages.selected_pending.number
        await press(pilot, "x")
        [dropped] = [message for message in screen.run.framer.network().moving if message.number == number]
        assert dropped.fate == "lost"
