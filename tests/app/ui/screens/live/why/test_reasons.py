"""The dialogs of `w` and `W` start with the scenario's reason."""

import pytest

from app.ui.screens.live.why.why import StoryScreen, WhyScreen
from engine.base.duration import NEVER, SECOND
from engine.runtime.events import KIND, Kind
from scenarios.pbft.commentary.why.hooks import REASONS
from scenarios.pbft.queries import observed
from scenarios.pbft.scenario import Pbft
from tests.support.app import NARROW, press, screen_text, settle, within
from tests.support.commentary import reasons_of
from tests.support.guilty_faults import history_of
from tests.support.why_dialogs import answer, demo_at, dialog_text, select_sentence
from widgets.kit.text import wrap

pytestmark = pytest.mark.integration

CRASH = "at 3s crash r0"
TIMEOUT_RULE = "A replica asks for a new view if a request that it knows of has not executed within 1s."


def rows_of(pilot):
    box = pilot.app.screen.query_one("#why-box")
    return [row.strip("│▐ ") for row in within(box, screen_text(pilot.app).splitlines())][1:-1]


def footer(pilot):
    return screen_text(pilot.app).splitlines()[-1]


async def ask_about_agent(screen, pilot, name):
    screen.selection.select_agent(screen.sim.ids[name])
    await press(pilot, "2", "w", "down")


async def test_the_reason_appears_before_the_search(monkeypatch):
    monkeypatch.setattr("app.ui.screens.live.why.why.PAUSE_S", 0.3)  # the search cannot end before the test looks
    async with demo_at("pbft", 1, CRASH, 8, NARROW) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: "timed out waiting" in line.text)
        await press(pilot, "w")
        assert dialog_text(pilot).index(TIMEOUT_RULE) < dialog_text(pilot).index("Replaying the run")
        monkeypatch.setattr("app.ui.screens.live.why.why.PAUSE_S", 0)
        assert "Replaying" not in await answer(pilot)


async def test_a_past_harm_has_its_rules_in_order_with_a_blank_row_above_each():
    async with demo_at("pbft", 1, CRASH, 8, NARROW) as (_, pilot):
        await press(pilot, "W")
        text = await answer(pilot)
        assert text.index("A client resends") < text.index(TIMEOUT_RULE)
        assert "Without it" not in text and "other seeds" not in text
        rows = rows_of(pilot)
        assert all(rows[rows.index(wrap(point.text, 76)[0]) - 1] == "" for point in pilot.app.screen.reason.points)


async def test_w_on_an_untouched_agent_opens_its_reason_above_the_chain_of_its_latest_change():
    async with demo_at("pbft", 1, "", 2) as (screen, pilot):
        await ask_about_agent(screen, pilot, "r2")
        assert isinstance(pilot.app.screen, WhyScreen) and pilot.app.screen.reason.points
        assert "Why: r2 at t=2s" in dialog_text(pilot) and "What last changed r2" in dialog_text(pilot)
        await press(pilot, "escape")
        assert screen.selection.traced is None


async def test_w_on_a_touched_agent_lists_the_faults_and_leads_to_its_latest_change():
    async with demo_at("pbft", 1, CRASH, 8, NARROW) as (screen, pilot):
        await ask_about_agent(screen, pilot, "r1")
        assert isinstance(pilot.app.screen, StoryScreen) and pilot.app.screen.reason.points
        assert "What the faults did to r1" in dialog_text(pilot) and "Latest event" not in dialog_text(pilot)
        assert "w Latest change" in footer(pilot)
        await press(pilot, "w")
        assert "Why: what last changed r1" in dialog_text(pilot)
        await press(pilot, "escape", "down")
        assert "w Why" in footer(pilot)


async def test_w_on_an_agent_before_the_first_event_opens_a_dialog_without_a_list():
    async with demo_at("raft", 1, "", 0, NARROW) as (screen, pilot):
        screen.driver.history.seek_start(index=0)
        await settle(pilot)
        await ask_about_agent(screen, pilot, "s2")
        assert "A follower starts an election" in dialog_text(pilot)
        await press(pilot, "w", "down", "y", "escape", "escape")
        assert pilot.app.screen is screen


async def test_w_on_a_fault_says_what_it_did_and_does_not_repeat_the_command():
    async with demo_at("gossip", 5, "at 2s partition a-01,a-02,a-03 | *", 9) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: line.role == "fault")
        await press(pilot, "w")
        lost = sum([event[KIND] == Kind.CUT for event in screen.sim.trace.ring])
        assert f"{lost} messages have been lost" in dialog_text(pilot)
        assert "command “partition" not in dialog_text(pilot)


async def test_a_routine_warning_after_a_harmless_fault_gets_only_the_list():
    async with demo_at("paxos", 15168, "at 1.4s crash a-1,a-2", 4) as (_, pilot):
        await press(pilot, "W")
        text = await answer(pilot)
        assert "Working normally without a-1, a-2" in text
        assert "unknown" not in text and "Warning at" not in text


async def test_a_reason_that_raises_is_reported_and_leaves_the_run_unharmed(monkeypatch):
    def broken(evidence, note):
        yield "The first point."
        raise KeyError("planted")

    monkeypatch.setitem(REASONS.rules, observed.ViewChange, broken)
    async with demo_at("pbft", 1, CRASH, 8) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: "timed out waiting" in line.text)
        await press(pilot, "w")
        assert "Cannot give the reason: its code raised KeyError: 'planted'" in await answer(pilot)
        await press(pilot, "escape")
        screen.driver.history.advance(9 * SECOND, NEVER)
        assert screen.sim.digest == history_of("pbft", 1, [CRASH], 9).sim.digest


def test_a_subclass_inherits_no_reasons_and_keeps_every_name():
    class Changed(Pbft):
        pass

    assert reasons_of(Pbft()) is REASONS
    assert reasons_of(Changed()) is None
