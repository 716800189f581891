"""The status line dates past events, drops them when they end, and `W` explains the sentence that it shows."""

import re

import pytest

from engine.base.duration import NEVER, SECOND
from scenarios.registry import find
from tests.support.app import NARROW, press, screen_text, within
from tests.support.commentary import set_stories
from tests.support.why_dialogs import demo_at, dialog_text

pytestmark = pytest.mark.integration


def status_line(screen):
    return within(screen.panes.status_line, screen_text(screen.app).splitlines())[0].strip()


def play(screen, seconds):
    """Advance the playing run to the virtual time `seconds`, without a frame."""
    screen.driver._paused = False  # the manual clock stands still, so only the test advances the run
    screen.driver.history.advance(round(seconds * SECOND), NEVER)


@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds", "right"),
    [
        ("scaling", 16156, "", 23, "The autoscaler wants to grow the pool"),
        ("membership", 16500, "", 14, "The views of 8 running members agree"),
        ("workflow", 16500, "", 15.5, "31 tasks completed so far, 6 unfinished"),
        ("scaling", 16501, "at 22s byzantine w-1 slow", 25.5, "The coordinator ejects w-1"),
    ],
    ids=["shedding has stopped", "the suspect is alive", "the retry has begun", "the attacker is ejected"],
)
async def test_a_sentence_does_not_outlive_its_truth(name, seed, script, seconds, right, monkeypatch):
    set_stories(monkeypatch, find(name), None)
    async with demo_at(name, seed, script, seconds) as (screen, _):
        assert status_line(screen).startswith(right)


async def test_a_warning_has_its_time_from_its_first_moment_at_80_columns():
    async with demo_at("scaling", 16156, "", 20, NARROW) as (screen, _):
        [saturated] = [note for note in screen.sim.trace.notes if note.kind == "degraded"]
        screen.driver.go_to(saturated.index)
        screen.draw(everything=True)
        assert re.match(r"coordinator is saturated.* \(at 20\.0s\)", status_line(screen))


async def test_why_explains_the_event_on_the_screen_although_a_later_one_has_happened(monkeypatch):
    set_stories(monkeypatch, find("auction"), None)
    async with demo_at("auction", 16500, "", 0) as (screen, pilot):
        play(screen, 0.5)
        screen.draw(everything=True)
        shown = screen.renderer.headline.texts[0]
        play(screen, 2.6)
        assert shown.startswith("t-01 awarded") and not screen.run.framer.event_lines()[-1].text.startswith(
            "t-01 awarded"
        )
        screen.action_explain_status_line()
        await press(pilot, "down")
        assert f"Why: {shown[:40]}" in dialog_text(pilot)


async def test_why_returns_to_the_frame_of_a_state_that_has_ended_since():
    async with demo_at("raft", 16500, "", 0) as (screen, pilot):
        play(screen, 0.1)
        screen.draw(everything=True)
        shown = screen.renderer.headline.texts[0]
        play(screen, 0.2)
        assert shown.startswith("No leader") and any(note.kind == "elected" for note in screen.sim.trace.notes)
        screen.action_explain_status_line()
        await press(pilot, "down")
        assert f"Why: {shown}" in dialog_text(pilot) and "s4 has no recent message" in dialog_text(pilot)
        assert screen.sim.now == SECOND // 10 and screen.renderer.headline.texts[0] == shown
        assert screen.driver.is_waiting and not screen.driver.has_rewound
