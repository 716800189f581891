"""Metrics and the status line say so while the control run is behind."""

import re

import pytest

from engine.base.commands.grammar import parse_script
from engine.base.duration import SECOND, format_moment
from tests.support.app import NARROW, WIDE, screen_text, settle, within
from tests.support.random_faults import demo_screen, play_until, read

pytestmark = pytest.mark.integration

PRESENT = re.compile(r"\b(now|so far|ongoing)\b", re.IGNORECASE)


def stop_control(screen, monkeypatch):
    """Give the control run no more time, as on a busy machine."""
    monkeypatch.setattr(screen.control.controls, "follow", lambda seconds: None)
    monkeypatch.setattr(screen.control.controls, "work", lambda seconds: False)


@pytest.mark.parametrize(
    ("name", "seed", "fault", "seconds"),
    [("pow", 110898, "at 0.312s partition miner-[1-4] | *", 0.4), ("pbft", 1, "at 1s crash r3", 1.5)],
)
async def test_a_late_summary_names_its_moment(name, seed, fault, seconds, monkeypatch):
    async with demo_screen(name, seed, WIDE, script=tuple(parse_script(fault, {}))) as (screen, pilot):
        play_until(screen, round(seconds * SECOND))
        await read(screen, pilot, with_chart=True)
        current, moment = screen.control.scoreboard(()), format_moment(screen.sim.now)
        assert current.periods[0].startswith("since")

        with monkeypatch.context() as patch:
            stop_control(screen, patch)
            play_until(screen, screen.sim.now + screen.sim.meters.step)
            patch.setattr(screen.driver, "paused", False)
            screen.draw(everything=True)
            late = screen.control.scoreboard(())
        assert not [text for text in late.periods if PRESENT.search(text)]
        assert late.periods[0].endswith(moment) and late.rows[0] == current.rows[0]

        await read(screen, pilot, with_chart=True)
        assert screen.control.scoreboard(()).periods[0].startswith("since")


@pytest.mark.parametrize("size", [NARROW, WIDE])
@pytest.mark.parametrize("view", ["table", "charts"])
async def test_the_values_of_a_late_control_say_that_it_is_catching_up(size, view, monkeypatch):
    async with demo_screen("pbft", 1, size, script=tuple(parse_script("at 1s crash r3", {}))) as (screen, pilot):
        pane = screen.panes.metrics
        with monkeypatch.context() as patch:
            stop_control(screen, patch)
            play_until(screen, 2 * SECOND)
            pane.shown_view = view
            screen.draw(everything=True)
            await settle(pilot)
            assert "catching up" in "\n".join(within(pane, screen_text(pilot.app).split("\n")))
        assert "catching up" not in "\n".join((await read(screen, pilot)).metrics)
