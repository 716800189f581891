"""The offer of "How it works", and the keys and the pace during that story."""

import pytest

from engine.base.commands.grammar import parse_script
from engine.base.duration import SECOND
from engine.declarations.normal_case import TITLE
from tests.support.app import Clock
from tests.support.stories import open_demo, status_line

pytestmark = pytest.mark.integration

FRAME_S = 0.1


def is_offered(screen):
    screen.draw(everything=True)
    return bool(screen.renderer.status_text.offer)


def is_listed(screen):
    return TITLE in [entry.title for entry in screen.how_it_works.entries()]


def play(screen, clock):
    """Play one frame."""
    clock.pass_by(FRAME_S)
    screen.driver._run_slice(1.0)


@pytest.mark.parametrize("size", [(80, 24), (120, 34)])
async def test_the_key_accepts_the_offer_once_and_then_moves_between_the_stops(size):
    async with open_demo("pbft", 7, size) as (screen, pilot):
        log, rows = screen.sim.fault_log.normal_case, screen.panes.status_line.size.height
        assert TITLE in status_line(screen)
        await pilot.press("]")
        assert not screen.driver.paused
        await pilot.press("]", "]", "[")
        assert [one.number for one in log.stops] == [1, 2]
        assert log.stops[-1].stop.text in status_line(screen)
        await pilot.press("[", "[")
        assert (len(log.stops), screen.sim.now) == (1, 0)
        await pilot.press(*"]" * 5)
        assert log.stops[-1].is_last and screen.driver.paused
        await pilot.press("escape")
        assert log.current is None and not screen.driver.paused
        assert screen.panes.status_line.size.height == rows
        assert is_listed(screen) and not is_offered(screen)
        assert not screen.sim.commands


async def test_a_fault_a_rewind_and_a_scheduled_fault_each_withdraw_the_offer():
    async with open_demo("pbft", 7) as (screen, pilot):
        screen.driver.go_to_time(SECOND)
        assert is_offered(screen)
        screen.run_command("crash r2")
        assert not (is_offered(screen) or is_listed(screen))
        screen.run_command("restart r2")
        screen.driver.go_to_time(10 * SECOND)
        assert is_listed(screen) and not is_offered(screen)
    async with open_demo("pbft", 7) as (screen, pilot):
        screen.driver.go_to_time(SECOND)
        await pilot.press(",")
        assert is_listed(screen) and not is_offered(screen)
    async with open_demo("pbft", 7, script=tuple(parse_script("at 9s crash r0"))) as (screen, pilot):
        assert is_listed(screen) and not is_offered(screen)
        await pilot.press("]")
        assert screen.sim.fault_log.normal_case.current is None


@pytest.mark.parametrize("key", ["N", "c"])
async def test_a_fault_ends_it_at_the_first_press_and_the_run_plays(key):
    async with open_demo("pbft", 7) as (screen, pilot):
        await pilot.press("]", "]", "]", key)
        assert screen.sim.fault_log.spans.active()
        assert screen.sim.fault_log.normal_case.current is None
        assert not screen.driver.paused
        assert screen.driver.playing_speed == screen.driver.speed


async def test_a_fast_run_slows_down_only_for_the_story():
    async with open_demo("pbft", 7, speed=8.0) as (screen, pilot):
        await pilot.press("]")
        assert screen.driver.speed == screen.sim.scenario.default_speed
        await pilot.press("escape")
        assert screen.driver.speed == 8


@pytest.mark.parametrize("name", ["pbft", "raft"])
async def test_a_playing_run_waits_at_each_stop_and_then_has_its_speed_again(name):
    clock = Clock()
    async with open_demo(name, 7, clock=clock) as (screen, _):
        driver, log = screen.driver, screen.sim.fault_log.normal_case
        screen.how_it_works.start()
        waits, speeds, end = set(), set(), clock.now + 60
        while log.current and clock.now < end:
            play(screen, clock)
            speeds.add(driver.playing_speed)
            waits |= {screen.sim.now} if driver.story_pacer.is_waiting else set()
        assert log.current is None and log.stops[-1].is_last
        assert waits == {one.time for one in log.stops}
        assert min(speeds) < driver.speed == driver.playing_speed


@pytest.mark.parametrize("name", ["pbft", "raft"])
async def test_the_story_and_the_main_view_follow_the_selected_client(name):
    async with open_demo(name, 7, (120, 34)) as (screen, pilot):
        sim, log = screen.sim, screen.sim.fault_log.normal_case
        await pilot.press("]")
        for client, other in ("c-2", "c-1"), ("c-1", "c-2"):
            screen.selection.select_agent(sim.ids[client])
            screen.draw()
            await pilot.press("]")
            assert len(log.stops) == 2
            assert client in log.stops[-1].stop.text and other not in log.stops[-1].stop.text
        await pilot.press("escape")
        screen.driver.go_to_time(3 * SECOND)
        for client, other in ("c-2", "c-1"), ("c-1", "c-2"):
            screen.selection.select_agent(sim.ids[client])
            picture = repr(screen.run.framer.main_view("", screen.run.frame_inputs).parts[0])
            assert f" of {client}" in picture and f" of {other}" not in picture
