"""The dialogs for partitions, link faults and Byzantine faults, and the forms of a scenario's commands."""

from typing import Any

import pytest
from textual.geometry import Region
from textual.pilot import Pilot
from textual.widgets import Input, OptionList, Static

from app.ui.screens.dialog import Dialog
from app.ui.screens.live.dialogs.command_form import CommandFormDialog
from app.ui.screens.live.dialogs.links import LinkDialog
from app.ui.screens.live.dialogs.partition import PartitionDialog
from app.ui.screens.sized import MIN_HEIGHT, MIN_WIDTH
from engine.base.tone import Health
from tests.app.ui.screens.live.support import click_network, commands, health
from tests.support.app import (
    choose_action,
    forward,
    live,
    open_live_screen,
    press,
    screen_text,
    settle,
    toasts,
)
from widgets.messages.network import NetworkPane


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
async def test_key_own() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "i", *"rumour", "enter", *"the owl has landed", "enter")
        assert live(screen.app) is screen
        assert commands(screen) == ['rumour a-01 "the owl has landed"']
        assert "the owl has landed" in screen.run.framer.event_lines()[-1].text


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
async def test_the_form_of_a_command_fits_any_arguments(relay: str) -> None:
    async with open_live_screen({}, scenario=relay) as (screen, pilot):
        await choose_action(pilot, "cheer")
        assert screen.app.screen.query_one("#argument-runner", Input).value == "r-1"
        await press(pilot, "ctrl+s")
        assert commands(screen) == ["cheer r-1"]


@pytest.mark.integration
async def test_a_click_on_a_delivered_trail_opens_the_dialog_of_its_link() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "3", "z")
        forward(screen, 12)
        await settle(pilot)
        network = screen.query_one(NetworkPane)
        lines = [network.draw_line(y).text for y in range(network.size.height)]
        cells = [(x, y) for y, text in enumerate(lines) for x in range(len(text))]
        cells = [cell for cell in cells if network._composition.agent_at(cell) is None]  # a name comes first
        cell, message = next(
            (cell, hit) for cell in cells if (hit := network._composition.message_at(cell)) and hit.fate != "moving"
        )
        await click_network(pilot, cell)
        assert isinstance(screen.app.screen, LinkDialog)
        await press(pilot, *"5ms", "enter")
        assert commands(screen) == [
            "latency 5ms {} - {}".format(*sorted(map(screen.sim.name_of, (message.source, message.target))))
        ]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("opening_keys", "invalid_keys"),
    [("p", "2 space enter"), ("l", "x enter"), ("b", ""), ("i r u m enter", "backspace enter")],
)
async def test_every_dialog_fits_its_frame(opening_keys: str, invalid_keys: str) -> None:
    """The buttons and the error of each dialog are visible at the smallest supported size."""

    def check_visible(*selectors: str) -> None:
        box = dialog.query_one("#dialog")
        assert Region(0, 0, MIN_WIDTH, MIN_HEIGHT).contains_region(box.region)
        for selector in selectors:
            region = dialog.query_one(selector).region
            assert region.area and box.content_region.contains_region(region), selector

    async with open_live_screen({"agents": 40}, size=(MIN_WIDTH, MIN_HEIGHT)) as (screen, pilot):
        await press(pilot, *opening_keys.split())
        dialog = screen.app.screen
        assert isinstance(dialog, Dialog)
        check_visible("#accept", "#cancel")
        if invalid_keys:
            await press(pilot, *invalid_keys.split())
            check_visible("#dialog-error", "#accept", "#cancel")
