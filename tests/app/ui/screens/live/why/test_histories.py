"""`w` opens the history of the item that a line or a message names, and of an agent that a fault has touched."""

import pytest

from app.ui.screens.live.why.why import StoryScreen, WhyScreen
from engine.runtime.events import MESSAGE
from scenarios.pbft.protocol.messages import Prepare
from tests.support.app import NARROW, press, selection_line, settle
from tests.support.why_dialogs import answer, demo_at, dialog_text, select_sentence

pytestmark = pytest.mark.integration

CRASH = "at 1s crash r0"


async def test_a_warning_opens_its_history_below_its_reason_and_a_step_opens_its_chain():
    async with demo_at("pbft", 5, CRASH, 6) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: "timed out on request 5" in line.text)
        assert "w History" in selection_line(pilot.app)
        await press(pilot, "w")
        text = await answer(pilot)
        assert "History of request 5 of c-1 · now (t=6s): completed" in text
        assert text.index("r0 had been down since t=1s.") < text.index("c-1 sends request 5")
        await press(pilot, "down", "down", "w")
        assert isinstance(pilot.app.screen, WhyScreen)
        assert "Why: View 1 started with primary r1" in dialog_text(pilot)
        await press(pilot, "escape", "enter")
        assert pilot.app.screen is screen
        assert screen.run.sim.now // 1000 == 3_435


async def test_enter_on_such_a_line_and_w_on_another_open_the_chain():
    async with demo_at("pbft", 5, CRASH, 4) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: "executed by a quorum" in line.text)
        await press(pilot, "enter")
        assert isinstance(pilot.app.screen, WhyScreen)
        await press(pilot, "escape")
        await select_sentence(screen, pilot, lambda line: "made r1 the new primary" in line.text)
        assert "w Why" in selection_line(pilot.app)
        await press(pilot, "w")
        assert isinstance(pilot.app.screen, WhyScreen)


async def test_a_vote_opens_the_history_of_its_request():
    async with demo_at("pbft", 5, "", 0.4, NARROW) as (screen, pilot):
        await press(pilot, "3")
        while screen.panes.messages.view_name != "log":
            await press(pilot, "v")
        ring = screen.run.sim.trace.ring
        screen.panes.messages.select_event(
            next(index for index, one in ring.newest() if isinstance(one[MESSAGE], Prepare))
        )
        screen.draw(everything=True)
        await settle(pilot)
        assert "w History" in selection_line(pilot.app)
        await press(pilot, "w")
        assert "History of request 1 of c-" in dialog_text(pilot)
        assert "PREPARE: 9 sent" in dialog_text(pilot).partition("▸")[2][:30]


@pytest.mark.parametrize(
    ("name", "seconds", "script", "words", "last"),
    [
        ("pbft", 2, "", "Seq 2 ", "matching replies"),
        ("auction", 8, "", "t-01 awarded", "pays"),
        ("scaling", 20, "at 10s submit 1", "submit task", "accepts the result"),
        ("pow", 60, "at 20s pay miner-5 miner-6 100", "pays 100", "joins the chain"),
        ("gossip", 5, "", "publishes update", "all agents have it"),
        ("raft", 2, "at 1s put c-1 tea 5", "asks to write", "tea is written"),
    ],
)
async def test_an_ordinary_history_fits_a_small_terminal(name, seconds, script, words, last):
    async with demo_at(name, 5, script, seconds, NARROW) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: words in line.text)
        await press(pilot, "w")
        text = dialog_text(pilot)
        assert last in text
        assert all(step.text in text for step in pilot.app.screen.query_one("CauseList").steps)


async def test_the_text_of_an_update_stays_text():
    async with demo_at("gossip", 5, 'at 1s rumour a-03 "[b]{who} {0}[/]"', 3) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: "publishes update f2" in line.text)
        await press(pilot, "w")
        assert "History of update f2 v1" in dialog_text(pilot)
        assert "“[b]{who} {0}[/]”" in dialog_text(pilot)


@pytest.mark.parametrize(("agent", "dialog"), [("r3", StoryScreen), ("c-1", WhyScreen)])
async def test_an_agent_has_a_history_only_if_a_fault_has_touched_it(agent, dialog):
    async with demo_at("pbft", 5, "at 1s loss 100% r0 > r3", 4, NARROW) as (screen, pilot):
        screen.selection.select_agent(screen.run.sim.ids[agent])
        await press(pilot, "2", "w", "down")
        assert isinstance(pilot.app.screen, dialog)
        assert ("messages from r0 to r3 were lost" in dialog_text(pilot)) == (agent == "r3")
