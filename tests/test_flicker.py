"""While a run plays, what frames the pictures stays put: nothing of it goes to another place and back in a moment."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import groupby

import pytest

from app.screens.live import LiveScreen
from engine.duration import NEVER, SECOND
from scenarios.registry import SCENARIOS
from tests.app_fixtures import playing, settle, shown
from widgets.banner import BAR

RATE = 8  # frames a second, as the stage has them
FRAMES = range(2 * RATE, 12 * RATE)  # in the first seconds figures take their places, as they get something to say
MOMENT = 4  # frames


def flickers(values: Sequence[object]) -> list[tuple[object, object]]:
    """Each value that gave way to another one for just a moment, with that other one."""
    runs = [(value, len([*same])) for value, same in groupby(values)]
    triples = zip(runs, runs[1:], runs[2:], strict=False)
    return [(old, new) for (old, _), (new, frames), (then, _) in triples if old == then and frames <= MOMENT]


def places(pattern: str, lines: Sequence[str]) -> list[tuple[int, int, int]]:
    return [(y, *found.span()) for y, line in enumerate(lines) for found in re.finditer(pattern, line)]


def frame_of(screen: LiveScreen) -> dict[str, object]:
    """Where all stands that no single event should move."""
    lines = shown(screen.app).splitlines()
    x, y, width, height = screen._stage.region
    stage = [line[x : x + width] for line in lines[y + 1 : y + height]]
    return {
        "header": places("✓|seed", lines[:1]),
        "tint of the headline": lines[1].startswith(BAR),
        "panes": [pane.region for pane in screen._panes],
        "keys": places("Why|Inspect", lines[-1:]),
        "rules and axes of the stage": [(y, end) for y, _, end in places("^[ └]+[─┴][─┴0-9.s]{30,}(?= |$)", stage)
                                        if "now" not in stage[y]],
        "columns of the agents": [line[:40] for line in lines if line.startswith("    agent ")],
        "order of the figures": [metric.name for metric, _ in screen._metrics.figures._order],
        "grid of the figures": screen._metrics.figures._grid,
    }  # fmt: skip


def test_only_what_comes_back_soon_flickers() -> None:
    assert flickers("aabaacccccaade") == [("a", "b")]


@pytest.mark.slow
@pytest.mark.parametrize("size", [(80, 24), (120, 40), (200, 60)], ids=lambda size: f"{size[0]}x{size[1]}")
@pytest.mark.parametrize("scenario", SCENARIOS)
async def test_nothing_goes_to_and_fro(scenario: str, size: tuple[int, int]) -> None:
    frames = []
    async with playing({}, scenario=scenario, size=size) as (screen, pilot):
        for number in FRAMES:
            for history in screen.driver.runs.histories:
                history.go_on(round(number * screen.scenario.default_speed * SECOND / RATE), NEVER)
            screen.driver._paused = False  # it looks as if it played, but only we move it
            screen.draw(everything=True)
            screen.driver._paused = True
            await settle(pilot, 1)
            frames.append(frame_of(screen))
    assert not {name: found for name in frames[0] if (found := flickers([frame[name] for frame in frames]))}
