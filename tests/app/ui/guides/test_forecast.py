"""`N` stays near the present, and offers a fault that suits the moment."""

import pytest

from app.runs.control_run.controls import ControlRuns
from app.ui.guides.walkthrough import Walkthrough
from engine.base.duration import SECOND
from engine.declarations.stories import screen_time
from scenarios.registry import BUILT_IN, REAL_TIME_SCENARIOS
from tests.support.app import press, screen_text, until
from tests.support.stories import open_demo
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration

MAX_SKIP_S = 15
DEMOS = [name for name in BUILT_IN if name not in REAL_TIME_SCENARIOS]
MOMENTS = [(1, 2.3), *[pytest.param(*one, marks=pytest.mark.slow) for one in ((2, 0), (3, 17), (4, 31.7), (5, 64))]]


def check_first_press(name, seed, start_s):
    driver = start_demo(name, seed)
    sim, walkthrough = driver.sim, Walkthrough(driver)
    driver.go_to_time(screen_time(sim, start_s))
    walkthrough.look_ahead()
    start, offer = sim.now, walkthrough.offer
    fault = next(fault for fault in walkthrough.faults if fault.title == offer)
    assert walkthrough.suits(fault) or not any(map(walkthrough.suits, walkthrough.faults))
    lead_in = getattr(fault, "lead_in", None) if walkthrough.suits(fault) else None
    walkthrough.advance()
    assert walkthrough.turn.step == fault and any(history.sim.commands for history in driver.runs.histories)
    assert sim.now - start <= screen_time(sim, MAX_SKIP_S)
    if lead_in and lead_in.timeout * SECOND > screen_time(sim, MAX_SKIP_S):
        without_fault = start_demo(name, seed)
        without_fault.go_to_time(sim.now)
        without_fault.runs.follow()
        assert all(lead_in.is_ready(history.sim) for history in without_fault.runs.histories)


@pytest.mark.parametrize(("seed", "start_s"), MOMENTS)
@pytest.mark.parametrize("name", DEMOS)
def test_the_first_press_injects_the_offered_fault_at_a_near_moment_that_suits_it(name, seed, start_s):
    check_first_press(name, seed, start_s)


@pytest.mark.parametrize("start_s", [0, 9, 17, 25, 33, 41, 49])
def test_each_phase_of_the_periodic_load_has_a_fault_that_suits_it(start_s):
    check_first_press("scaling", 110976, start_s)


@pytest.mark.parametrize(
    "name", [name if name == "scaling" else pytest.param(name, marks=pytest.mark.slow) for name in DEMOS]
)
def test_no_later_command_skips_further_even_without_a_forecast(name):
    driver = start_demo(name, 7)
    controls = ControlRuns(driver.history)
    sim, walkthrough = driver.sim, Walkthrough(driver, controls if len(driver.runs.histories) == 1 else None)
    while walkthrough.offer:
        driver.history.take_checkpoint()
        start, is_skip = sim.now, walkthrough._next_skip() is not None
        walkthrough.advance()
        assert is_skip or sim.now - start <= screen_time(sim, MAX_SKIP_S)


async def test_the_footer_and_the_list_offer_the_fault_that_suits_the_moment():
    async with open_demo("scaling", 110976) as (screen, pilot):
        walkthrough = screen.suggestions.walkthrough
        screen.driver.go_to_time(5 * SECOND)
        screen.draw(everything=True)
        burst, crash, *_ = walkthrough.faults
        await until(pilot, lambda: crash.title in screen_text(screen.app))
        titles = [entry.title for entry in screen.suggestions.entries() if entry.title.startswith("Story: ")]
        assert crash.title in titles[0] and burst.title in titles[-1]
        await press(pilot, "N")
        assert walkthrough.turn.step == crash
