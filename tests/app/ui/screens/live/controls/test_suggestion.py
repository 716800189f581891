"""The key for the suggested faults, and the two lines that it draws."""

from __future__ import annotations

import itertools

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

pytestmark = pytest.mark.integration

PBFT = {"scenario": "pbft", "params": find("pbft").presets["demo"]}


async def test_an_effect_has_the_value_of_a_parameter_in_this_run():
    params = {**find("blackboard").presets["demo"], "strikes": 3}
    async with open_live_screen(params, scenario="blackboard") as (screen, pilot):
        await press(pilot, "N")
        assert "has refuted it 3 times." in screen_text(screen.app).splitlines()[-1]


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_member_is_dead_in_every_view_when_that_is_seen(seed):
    kind = find("membership")
    driver = start_session(Session("membership", kind.presets["demo"], seed, paused=True), Clock())
    walkthrough = Walkthrough(driver)
    driver.go_to_time(20 * SECOND)
    walkthrough.advance()
    walkthrough.advance()
    sim = driver.sim
    assert walkthrough.effect[1] == "seen"
    assert {agent.view[sim.ids["m3"]].status for agent in sim.alive() if agent.role == "member"} == {"dead"}


@pytest.mark.parametrize(
    ("name", "script", "repair"),
    [
        ("pbft", "at 2s crash r3", "Restart r3"),
        ("gossip", "at 2s partition a-0[1-8] | *", "Heal"),
        ("gossip", "at 1s loss 40%\nat 2s freeze a-01", "Repair the faults"),
        ("scaling", "at 2.9s kill 2", "Restart 2 agents"),
    ],
)
def test_the_offer_is_the_repair_of_the_faults_of_a_script(name, script, repair):
    kind = find(name)
    session = Session(name, kind.presets["demo"], 1, script=tuple(read_script(script, kind)), paused=True)
    driver = start_session(session, Clock())
    walkthrough = Walkthrough(driver, ControlRuns(driver.history))
    first = walkthrough.faults[0].title
    assert walkthrough.offer == first
    driver.go_to_time(3 * SECOND)
    assert walkthrough.offer == repair
    walkthrough.advance()
    assert walkthrough.offer == "Skip to the recovery" and not list(built_in_faults(driver.sim))
    walkthrough.advance()
    assert walkthrough.offer == first
    driver.go_to_time(3 * SECOND - 1)
    assert walkthrough.offer == repair


def offer(screen):
    """Return the drawn text to the right of the timeline."""
    region = screen.panes.offer.region
    text = screen_text(screen.app).splitlines()[region.y][region.x :].strip()
    return text.removeprefix("Try: ") if screen.panes.offer.display else ""


def footer(screen):
    return screen_text(screen.app).splitlines()[-1].strip()


async def go_to_time(screen, pilot, now):
    screen.driver.go_to_time(now)
    screen.draw(everything=True)
    await settle(pilot)


@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_key_next_fault_follows_the_run_through_a_fault_its_repair_and_rewinds(size):
    async with open_live_screen(**PBFT, size=size) as (screen, pilot):
        sim = screen.sim
        await go_to_time(screen, pilot, SECOND)
        assert offer(screen) == "N Crash the primary" and "c Crash" in footer(screen)
        await press(pilot, "N")
        assert sim.lifecycle.is_down(sim.ids["r0"]) and offer(screen) == "N Skip to the effect"
        assert footer(screen).startswith("r0 crashed. Watch: The backups time out and change the view.")
        await press(pilot, "N")
        changed = next(note.time for note in sim.trace.notes if note.kind == "new-view")
        seen = sim.now
        assert 0 <= seen - changed < SECOND // 10
        assert offer(screen) == "N Skip to the first reply" and footer(screen).startswith("✓ r1 took over")
        await go_to_time(screen, pilot, seen + SECOND)
        await press(pilot, "N")
        assert not sim.lifecycle.is_down(sim.ids["r0"])
        assert offer(screen) == "N Skip to the recovery" and footer(screen).startswith("r0 restarted. Watch:")

        for now, expected in (
            (changed - 1, ("N Skip to the effect", "r0 crashed. Watch:")),
            (seen, ("N Skip to the first reply", "✓ r1 took over")),
            (SECOND // 2, ("N Crash the primary", "space")),
        ):
            await go_to_time(screen, pilot, now)
            assert offer(screen) == expected[0] and footer(screen).startswith(expected[1])

        await press(pilot, "p", "enter")  # on a second branch
        await go_to_time(screen, pilot, seen)
        assert offer(screen) == "N Heal" and "c Crash" in footer(screen)
        await press(pilot, "x")
        assert offer(screen) == "N Skip to the first reply" and footer(screen).startswith("✓ r1 took over")
        await press(pilot, "escape")
        assert offer(screen) == "N Skip to the first reply" and "c Crash" in footer(screen)


async def test_the_effect_is_found_when_the_user_jumps_past_it():
    async with open_live_screen(**PBFT) as (screen, pilot):
        await press(pilot, "N")
        await go_to_time(screen, pilot, 10 * SECOND)
        assert "has the first answer of view 1" in footer(screen) and offer(screen) == "N Restart r0"


async def test_a_repair_by_hand_leads_to_the_recovery_and_the_next_fault():
    async with open_live_screen(find("gossip").presets["demo"]) as (screen, pilot):
        await press(pilot, "N", "h")
        assert offer(screen) == "N Skip to the recovery" and "c Crash" in footer(screen)
        await press(pilot, "N")
        assert offer(screen) == "N Lose most messages" and footer(screen).startswith("✓ Re")


async def test_a_scenario_without_a_guide_gets_the_default_faults_and_their_repairs(monkeypatch):
    monkeypatch.setattr(find("gossip"), "guide", Guide(), raising=False)
    async with open_live_screen(size=NARROW) as (screen, pilot):
        await press(pilot, "down")
        offers = []
        for _ in range(9):
            offers.append(offer(screen).removeprefix("N "))
            await press(pilot, "N")
        assert offers[1::3] == ["Restart a-02", "Heal", "Restore the links"]
        assert offers[2::3] == 3 * ["Skip to the recovery"]
        assert offer(screen) == "No more faults" and not screen.run.framer.status().faults


async def test_a_refused_fault_is_skipped_and_a_missing_effect_is_reported(monkeypatch):
    faults = (
        FaultToTry("Crash a stranger", "crash a-99", "It stops."),
        FaultToTry("Freeze an agent", "freeze a-01", "a-02 crashes. Press {why}.", causes="a-02 crashed"),
    )
    monkeypatch.setattr(find("gossip"), "guide", Guide(faults=faults), raising=False)
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "N")
        assert toasts(screen.app)[0].startswith("Skipped “Crash a stranger”") and offer(screen) == "N Freeze an agent"
        await press(pilot, "N", "N")
        assert footer(screen).startswith("✗ Not seen: This may need the demo's parameters (swarmscope play gossip).")
        assert "Expected: a-02 crashes. Press w." in footer(screen) and offer(screen) == "N Thaw a-01"


async def test_a_condition_that_was_already_true_is_not_called_seen(monkeypatch):
    fault = FaultToTry("Crash", "crash a-01", "Time passes.", causes="time >= 0")
    monkeypatch.setattr(find("gossip"), "guide", Guide(faults=(fault,)), raising=False)
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "N", "N")
        assert footer(screen).startswith("a-01 crashed. Watch:") and offer(screen) == "N Restart a-01"


async def test_a_users_binding_keeps_the_key(tmp_path):
    file = tmp_path / "settings.toml"
    file.write_text('[keys]\ncrash = "N"\n', encoding="utf-8")
    async with open_live_screen(settings=read_settings(file)) as (screen, pilot):
        await press(pilot, "N")
        assert screen.sim.commands[-1].endswith("crash a-01") and offer(screen) == "^p Restart a-01"


async def test_a_tutorial_has_no_offer():
    async with open_live_screen({"agents": 40}, tutorial="first") as (screen, pilot):
        await press(pilot, "N")
        assert offer(screen) == "" and "A tutorial is running" in toasts(screen.app)[0]
        await press(pilot, "E")
        assert offer(screen) == "N Partition the network"


async def test_the_footer_names_the_agent_that_a_fault_selects():
    async with open_live_screen(scenario="scaling") as (screen, pilot):
        await press(pilot, "N")
        sim = screen.sim
        [crashed] = [sim.names[one] for one in sim.present() if sim.lifecycle.is_down(one)]
        assert f"Watch: The coordinator declares {crashed} dead." in footer(screen)


async def test_a_run_that_has_finished_says_so_and_names_the_demo():
    async with open_live_screen(scenario="generals", size=NARROW) as (screen, pilot):
        await go_to_time(screen, pilot, 5 * SECOND)
        await press(pilot, "N", "N", "N", "N")
        assert footer(screen) == "✗ Not seen: The run had finished; try the demo (swarmscope play generals)."


@pytest.mark.parametrize("paused", [False, True])
def test_one_skip_reaches_the_effect_on_a_slow_machine_and_keeps_the_run_playing(paused):
    ticks = itertools.count()
    driver = start_session(Session("pbft", PBFT["params"], 1, paused=paused), lambda: next(ticks) / 10)
    walkthrough = Walkthrough(driver)
    walkthrough.advance()
    walkthrough.advance()
    assert driver.is_seeking
    while driver.is_seeking:
        driver._run_slice(SEEK_BUDGET_S)
    assert (walkthrough.effect[1], walkthrough.offer, driver.paused) == ("seen", "Skip to the first reply", paused)
