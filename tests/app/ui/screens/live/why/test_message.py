"""The dialog that `enter` opens on a message, and labels in the log's filter."""

import re

import pytest

from app.ui.screens.live.why.message import MessageScreen, details_of_event, details_of_message
from app.ui.screens.live.why.why import WhyScreen
from engine.runtime.events import IN_FLIGHT, KIND, NUMBER
from scenarios.pow.protocol.chain import decode_target
from scenarios.pow.queries.cluster import canonical_chain
from tests.support.app import forward, open_live_screen, press, screen_text, settle
from widgets.inspector.message_details import page_lines
from widgets.kit.text import line_cells

pytestmark = pytest.mark.integration


def first_delivery(sim, kind):
    return next(event for event in sim.trace.events() if event.kind == "deliver" and event.summary.startswith(kind))


async def test_a_delivered_message_shows_its_fields_the_rule_and_the_changes_and_leaves_the_run_alone():
    async with open_live_screen({"prevote": False}, scenario="raft") as (screen, pilot):
        sim = forward(screen, 40)
        request = first_delivery(sim, "request-vote")
        screen.causes.inspect_event(request.index)
        await settle(pilot)
        text = screen_text(pilot.app)
        assert f"RequestVote  {request.peer} → {request.agent}  delivered" in text
        assert re.search(r"lastLogIndex +0 +the index of the candidate's last log entry", text)
        assert "Receiver's rule" in text
        assert re.search(rf"votedFor +none → {request.peer}", text)
        assert screen.sim.events == 40
        await press(pilot, "w")
        assert isinstance(pilot.app.screen, WhyScreen)

        details = details_of_event(screen.driver.history, request.index)
        assert max(map(line_cells, page_lines(details, 72))) <= 72

        pending = next(event for event in screen.sim.calendar if event[KIND] in IN_FLIGHT)
        in_flight = details_of_message(screen.driver.history, pending[NUMBER])
        assert in_flight.outcome.startswith("in flight") and in_flight.effects is None


async def test_enter_opens_the_selected_message_in_the_sequence_and_in_the_filtered_log():
    async with open_live_screen({"prevote": False}, scenario="raft") as (screen, pilot):
        forward(screen, 40)
        await press(pilot, "3", "v", "v")
        screen.draw(everything=True)
        await press(pilot, "up", "enter")
        assert isinstance(pilot.app.screen, MessageScreen)
        await press(pilot, "escape", "escape", "v")
        screen.panes.messages.set_filter("RequestVoteReply")
        screen.draw(everything=True)
        await press(pilot, "up", "enter")
        assert isinstance(pilot.app.screen, MessageScreen)
        assert re.search(r"voteGranted +yes", screen_text(pilot.app))


@pytest.mark.parametrize("size", [(80, 24), (120, 40)])
async def test_enter_on_a_block_shows_its_nonce_and_its_whole_hash_above_the_target(size):
    async with open_live_screen({"bits": 8.0, "transactions": 2.0}, scenario="pow", size=size) as (screen, pilot):
        sim = forward(screen, 1500)
        await press(pilot, "1", "left", "enter")
        tip = canonical_chain(sim).tip
        lines = screen_text(pilot.app).splitlines()
        row = next(index for index, line in enumerate(lines) if f"hash   {tip.id.hex()}" in line)
        assert tip.height and f"nonce  {tip.body.header.nonce} " in lines[row - 1]
        assert lines[row + 1].index(f"{decode_target(tip.body.header.target):064x}") == lines[row].index(tip.id.hex())
        await press(pilot, "w")
        assert isinstance(pilot.app.screen, WhyScreen)


async def test_a_click_on_the_label_of_a_listed_message_opens_it():
    async with open_live_screen() as (screen, pilot):
        forward(screen, 40)
        await settle(pilot)
        lines = screen_text(pilot.app).splitlines()
        y, row = next(
            (y, row) for y, line in enumerate(lines) if (row := re.search(r"s (push) .* (a-\d+ → a-\d+) ", line))
        )
        await pilot.click(offset=(row.start(1), y))
        await settle(pilot)
        assert isinstance(pilot.app.screen, MessageScreen)
        assert f"Push  {row[2]}  delivered" in screen_text(pilot.app)
