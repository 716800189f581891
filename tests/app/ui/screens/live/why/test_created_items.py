"""The footer offers the history of the item that the user has just created, and `w` opens it."""

import pytest

from engine.base.duration import NEVER, SECOND
from tests.support.app import NARROW, choose_action, press, screen_text, settle, until, write
from tests.support.why_dialogs import demo_at, dialog_text

pytestmark = pytest.mark.integration


def footer(pilot):
    return screen_text(pilot.app).splitlines()[-1]


async def type_command(pilot, text):
    await press(pilot, ":")
    await write(pilot, text)
    await press(pilot, "enter")


@pytest.mark.parametrize(
    ("name", "seconds", "command", "item", "first_step"),
    [
        ("scaling", 10, "submit 3", "task 38", "submit"),
        ("auction", 6, "announce m-1", "x-01", "x-01"),
        ("pbft", 2, "pay c-1 c-2 5", "request 6 of c-1", "c-1"),
        ("pow", 30, "pay miner-5 miner-6 100", "", "pays 100"),
        ("gossip", 3, "rumour a-03 hello", "f2", "hello"),
    ],
)
async def test_w_opens_the_offered_history_after_a_fault(name, seconds, command, item, first_step):
    async with demo_at(name, 5, "", seconds, NARROW) as (screen, pilot):
        assert "History" not in footer(pilot)
        await type_command(pilot, command)
        offered = footer(pilot).partition("w History of ")[2].partition("  ")[0]
        assert item in offered and offered and "c Crash" in footer(pilot)
        await type_command(pilot, "loss 10%")
        screen.driver.history.advance((seconds + 2) * SECOND, NEVER)
        await press(pilot, "w")
        text = dialog_text(pilot)
        assert f"History of {offered}" in text
        assert f"▸{seconds}.000s" in text and first_step in text.partition("▸")[2][:90]


async def test_a_request_that_waits_at_a_busy_client_is_offered():
    async with demo_at("pbft", 5, "at 1s crash r0,r1", 4) as (screen, pilot):
        client = screen.sim.agent(screen.sim.ids["c-1"])
        assert client.pending is not None
        await type_command(pilot, "pay c-1 c-2 5")
        assert f"w History of request {client.timestamp + len(client.backlog)} of c-1  " in footer(pilot)
        assert "w Why" not in footer(pilot)


async def test_a_form_makes_the_offer_and_another_item_replaces_it():
    async with demo_at("scaling", 5, "", 10) as (_, pilot):
        await choose_action(pilot, "submit 2")
        if "History" not in footer(pilot):
            await press(pilot, "enter")
        assert "w History of task 38  " in footer(pilot)
        await type_command(pilot, "submit 1")
        assert "w History of task 40  " in footer(pilot)


@pytest.mark.parametrize("key", ["down", "2", "5", "tab", "backspace", "escape"])
async def test_the_offer_ends(key):
    async with demo_at("scaling", 5, "", 10) as (screen, pilot):
        await type_command(pilot, "submit 1")
        assert "History of task 38" in footer(pilot)
        await press(pilot, key)
        await until(pilot, lambda: not screen.driver.is_seeking)
        assert "History" not in footer(pilot)


async def test_a_new_item_replaces_the_selected_line():
    async with demo_at("scaling", 5, "", 10) as (_, pilot):
        await press(pilot, "5", "up")
        await type_command(pilot, "submit 1")
        await press(pilot, "w")
        assert "History of task 38" in dialog_text(pilot)


async def test_scripts_suggested_faults_and_other_commands_make_no_offer():
    async with demo_at("pbft", 5, "at 1s pay c-1 c-2 5", 2, rate=0) as (screen, pilot):
        assert screen.selection.offered_item is None
        await press(pilot, "N")
        await until(pilot, lambda: not screen.driver.is_seeking)
        assert any(
            given.time >= 2 * SECOND and "pay" in str(given.command) for given in screen.sim.series.latest_commands
        )
        assert screen.selection.offered_item is None
    async with demo_at("scaling", 5, "", 10) as (screen, pilot):
        for command in ("kill 1", "spike x2 for 5s", "at 12s submit 1"):
            await type_command(pilot, command)
            assert screen.selection.offered_item is None


async def test_w_asks_about_the_last_line_of_the_focused_events():
    async with demo_at("paxos", 5, "", 2) as (screen, pilot):
        await press(pilot, "5")
        await settle(pilot)
        last = screen.run.framer.event_lines()[-1].text.removesuffix(".")
        await press(pilot, "w")
        assert f"Why: {last}" in dialog_text(pilot)
