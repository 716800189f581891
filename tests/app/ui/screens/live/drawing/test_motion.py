"""Moving messages on the live screen: slow motion, max speed, and the same picture after a rewind and in an export."""

import asyncio
import re

import pytest

from app.entry.pictures.headless_app import run_headless
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import TimeSpan
from app.runs.live.pacing.runs import Runs
from app.runs.rewinding.branches import DigestMark
from engine.base.duration import SECOND
from tests.support.app import WIDE, play_to, press, screen_text, settle, within
from tests.support.demos import recorded_demo
from tests.support.random_faults import demo_screen

pytestmark = pytest.mark.integration


def network_lines(screen):
    return within(screen.panes.messages.network, screen_text(screen.app).splitlines())


@pytest.mark.parametrize(("name", "label"), [("auction", "1/20×"), ("pow", "1/2×")])
async def test_key_slow_motion_also_returns_from_it(name, label):
    async with demo_screen(name, 1, WIDE) as (screen, pilot):
        await play_to(screen, pilot, 3, everything=True)
        for keys, speed in (("plus",), 2 * screen.driver.speed), (("f",), None):
            await press(pilot, *keys, "underscore")
            assert screen.driver.speed_label == label
            await press(pilot, "underscore")
            assert screen.driver.speed == speed


async def test_slow_motion_starts_anew_after_another_change_of_speed():
    async with demo_screen("auction", 1, WIDE) as (screen, pilot):
        await press(pilot, "underscore", "plus", "underscore")
        assert screen.driver.speed_label == "1/20×"


async def test_max_speed_has_dots_and_a_rate_and_the_list_returns_when_it_ends():
    async with demo_screen("pbft", 1, WIDE) as (screen, pilot):
        await play_to(screen, pilot, 6, everything=True)
        before = network_lines(screen)
        screen.driver._paused = False
        screen.playback.set_speed(None)
        assert "→" in "".join(before) and "→" not in "".join(network_lines(screen))
        assert "●" in "".join(network_lines(screen)) and re.search(r"\d/s", screen.panes.messages.corner)
        screen.playback.set_speed(screen.run.scenario.default_speed)
        assert network_lines(screen) == before


async def test_a_rewind_shows_the_same_picture():
    async with demo_screen("auction", 1, WIDE) as (screen, pilot):
        pictures = []
        for seconds in (6.05, 40, 6.05):
            screen.driver.go_to_time(round(seconds * SECOND))
            screen.draw(everything=True)
            await settle(pilot)
            pictures.append(network_lines(screen))
        assert pictures[0] == pictures[2] != pictures[1]
        assert "call for proposals" in "".join(pictures[0])


@pytest.mark.parametrize("speed", [None, 0.25])
def test_a_screenshot_shows_the_same_picture_as_the_screen(speed):
    moment, pictures = round(6.05 * SECOND), []

    async def play():
        async with demo_screen("auction", 1, WIDE) as (screen, pilot):
            screen.playback.set_speed(speed or screen.driver.speed)
            screen.driver.go_to_time(moment)
            screen.draw(everything=True)
            await settle(pilot)
            pictures.append(network_lines(screen))

    async def export(headless):
        await headless.go_to(moment)
        pictures.append(network_lines(headless.screen))

    asyncio.run(play())
    [whole_run], [sim] = recorded_demo("auction"), recorded_demo("auction")
    whole_run.run(until=7)
    span = TimeSpan(Runs(sim, lambda: 0.0), DigestMark(whole_run.events, whole_run.now, whole_run.digest))
    run_headless(span, ExportRequest("svg", "", size=WIDE, speed=speed), export, is_paused=True)
    assert pictures[0] == pictures[1]
