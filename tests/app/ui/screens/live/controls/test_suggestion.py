"""The key for the suggested faults, its offer, and the sentences about a fault that has no story of its own."""

import itertools
import re

import pytest

from app.runs.control_run.controls import ControlRuns
from app.runs.live.launch import start_session
from app.runs.live.pacing.driver import SEEK_BUDGET_S
from app.runs.live.session import Session
from app.ui.guides.walkthrough import Walkthrough
from app.ui.settings.settings import read_settings
from engine.base.duration import SECOND
from engine.runtime.observers.active_faults import built_in_faults
from scenarios.launch import read_script
from scenarios.registry import find
from swarmscope import FaultToTry, Guide
from tests.support.app import NARROW, WIDE, Clock, open_live_screen, press, screen_text, settle, toasts
from tests.support.commentary import set_stories
from tests.support.stories import press_next, status_line

pytestmark = pytest.mark.integration


FREEZE = FaultToTry(
    "Freeze an agent", "freeze a-01", "a-01 of {params.agents} lags. Others continue.", causes="heard 3 times"
)


@pytest.fixture
def suggest(monkeypatch):
    """Give gossip a guide with these faults, like a user's scenario."""

    def set_faults(*faults):
        monkeypatch.setattr(find("gossip"), "guide", Guide(faults=faults), raising=False)
        set_stories(monkeypatch, find("gossip"), None)

    return set_faults


@pytest.mark.parametrize(
    ("name", "script", "repair"),
    [
        ("pbft", "at 2s freeze r3", "Thaw r3"),
        ("gossip", "at 1s duplicate 40%\nat 2s freeze a-01", "Repair the faults"),
        ("scaling", "at 2.9s freeze w-1,w-2", "Thaw 2 agents"),
    ],
)
def test_the_offer_is_the_repair_of_the_faults_of_a_script(name, script, repair, monkeypatch):
    kind = find(name)
    set_stories(monkeypatch, kind, None)
    session = Session(name, kind.presets["demo"], 1, script=tuple(read_script(script, kind)), paused=True)
    driver = start_session(session, Clock())
    walkthrough = Walkthrough(driver, ControlRuns(driver.history))
    first = walkthrough.faults[0].title
    assert walkthrough.offer == first
    driver.go_to_time(3 * SECOND)
    assert walkthrough.offer == repair
    walkthrough.advance()
    assert walkthrough.offer == "Skip to the outcome" and not list(built_in_faults(driver.sim))
    walkthrough.advance()
    assert walkthrough.offer == first
    driver.go_to_time(3 * SECOND - 1)
    assert walkthrough.offer == "Replay the next stop"


def offer(screen):
    """Return the drawn text to the right of the timeline."""
    region = screen.panes.offer.region
    text = screen_text(screen.app).splitlines()[region.y][region.x :].strip()
    return re.sub(r"^(Try:|Skipped .* s\.) ", "", text) if screen.panes.offer.display else ""


async def go_to_time(screen, pilot, now):
    screen.driver.go_to_time(now)
    screen.draw(everything=True)
    await settle(pilot)


@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_a_fault_without_a_story_has_its_effect_the_repair_and_the_verdict(size, suggest):
    suggest(FREEZE)
    async with open_live_screen(find("gossip").presets["demo"], size=size) as (screen, pilot):
        await go_to_time(screen, pilot, 6 * SECOND)
        fault, effect, repair, verdict = [await press_next(screen, pilot) for _ in range(4)]
        assert fault.status.endswith("a-01 is frozen.") and "lags" not in fault.status
        assert effect.offer == "Skip to the effect" and effect.status.endswith("✓ a-01 of 16 lags. Others continue.")
        heard = [note.time for note in screen.sim.trace.notes if note.kind == "heard" and note.time > fault.now]
        assert 0 <= effect.now - heard[2] <= SECOND // 5
        assert repair.offer == "Thaw a-01" and verdict.offer == "Skip to the outcome"
        assert re.search("Recovered|Working normally", verdict.status) and offer(screen) == "No more faults"
        assert all("c Crash" in stop.footer for stop in (fault, effect, repair, verdict))
        await go_to_time(screen, pilot, effect.now - 1)
        assert offer(screen) == "N Skip to the effect" and "lags" not in status_line(screen)


async def test_the_verdict_follows_an_effect_that_the_user_has_passed(suggest):
    suggest(FREEZE)
    async with open_live_screen(find("gossip").presets["demo"]) as (screen, pilot):
        await press(pilot, "N")
        await go_to_time(screen, pilot, 30 * SECOND)
        assert "lags" not in status_line(screen) and offer(screen) == "N Thaw a-01"


async def test_a_repair_by_hand_leads_to_the_recovery_and_the_next_fault(suggest):
    suggest(FaultToTry("Split", "partition", "It splits."), FREEZE)
    async with open_live_screen(find("gossip").presets["demo"]) as (screen, pilot):
        await press(pilot, "N", "h")
        assert offer(screen) == "N Skip to the outcome"
        await press(pilot, "N")
        assert offer(screen) == "N Freeze an agent"


async def test_the_key_says_that_it_has_added_work(suggest):
    suggest(FaultToTry("Split", "rumour a-01 hello\npartition", "It splits."))
    for size in (WIDE, NARROW):
        async with open_live_screen(size=size) as (screen, pilot):
            await press(pilot, "N")
            offer_row, footer = screen_text(screen.app).splitlines()[-2:]
            assert "Added work." in offer_row + footer and not toasts(screen.app)


async def test_a_remark_is_taken_back_with_its_fault(suggest):
    suggest(FaultToTry("Split", "rumour a-01 hello\npartition", "It splits."))
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "N")
        assert "Added work." in screen_text(screen.app)
        await press(pilot, "backspace", "space")
        assert "Added work." not in screen_text(screen.app)


async def test_a_scenario_without_a_guide_gets_the_default_faults_and_their_repairs(suggest):
    suggest()
    async with open_live_screen(size=NARROW) as (screen, pilot):
        await press(pilot, "down")
        offers = []
        for _ in range(9):
            offers.append(offer(screen).removeprefix("N "))
            await press(pilot, "N")
        assert offers[1::3] == ["Restart a-02", "Heal", "Restore the links"]
        assert offers[2::3] == 3 * ["Skip to the outcome"]
        assert offer(screen) == "No more faults" and not screen.run.framer.status().faults


async def test_a_refused_fault_is_skipped_and_a_missing_effect_is_reported(suggest):
    faults = (
        FaultToTry("Crash a stranger", "crash a-99", "It stops."),
        FaultToTry("Freeze an agent", "freeze a-01", "a-02 crashes. Press {why}.", causes="a-02 crashed"),
    )
    suggest(*faults)
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "N")
        assert toasts(screen.app)[0].startswith("Skipped “Crash a stranger”") and offer(screen) == "N Freeze an agent"
        await press(pilot, "N", "N")
        assert "✗ Not seen: This may need the demo's parameters (swarmscope play gossip)." in status_line(screen)
        assert "Expected: a-02 crashes. Press w." in status_line(screen) and offer(screen) == "N Thaw a-01"


async def test_a_condition_that_was_already_true_is_not_called_seen(suggest):
    fault = FaultToTry("Crash", "crash a-01", "Time passes.", causes="time >= 0")
    suggest(fault)
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "N", "N")
        assert status_line(screen).endswith(" Expected: Time passes.") and offer(screen) == "N Restart a-01"


async def test_a_users_binding_keeps_the_key(tmp_path):
    file = tmp_path / "settings.toml"
    file.write_text('[keys]\ncrash = "N"\n', encoding="utf-8")
    async with open_live_screen(settings=read_settings(file)) as (screen, pilot):
        await press(pilot, "N")
        assert (
            screen.sim.commands[-1].endswith("crash a-01")
            and offer(screen) == f"^p {screen.suggestions.walkthrough.offer}"
        )


async def test_a_tutorial_has_no_offer():
    async with open_live_screen({"agents": 40}, tutorial="first") as (screen, pilot):
        await press(pilot, "N")
        assert offer(screen) == "" and "A tutorial is running" in toasts(screen.app)[0]
        await press(pilot, "E")
        assert offer(screen) == "N Partition the network"


async def test_the_effect_names_the_agent_that_a_fault_selects(suggest):
    suggest(FaultToTry("Crash", "crash 1 of state:informed", "{target} stops."))
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "N")
        sim = screen.sim
        [crashed] = [sim.names[one] for one in sim.present() if sim.lifecycle.is_down(one)]
        assert status_line(screen).endswith(f"Expected: {crashed} stops.")


async def test_a_run_that_has_finished_says_so_and_names_the_demo(suggest):
    suggest(FaultToTry("Lose messages", "loss 10%", "Updates still spread.", causes="heard"))
    async with open_live_screen(size=NARROW) as (screen, pilot):
        await go_to_time(screen, pilot, 100 * SECOND)
        await press(pilot, "N", "N")
        assert status_line(screen).endswith("✗ Not seen: The run had finished; try the demo (swarmscope play gossip).")


def test_one_jump_reaches_the_effect_on_a_slow_machine(suggest):
    suggest(FREEZE)
    ticks = itertools.count()
    driver = start_session(Session("gossip", find("gossip").presets["demo"], 1, paused=True), lambda: next(ticks) / 5)
    walkthrough = Walkthrough(driver)
    walkthrough.advance()
    walkthrough.advance()
    assert driver.is_seeking
    while driver.is_seeking:
        driver._run_slice(SEEK_BUDGET_S)
    assert (walkthrough.effect[1], walkthrough.offer, driver.paused) == ("seen", "Thaw a-01", True)
