"""Drawings use the available space, agree with one another and stay readable."""

import re
from itertools import pairwise
from typing import Any

import pytest
from textual.color import Color
from textual.pilot import Pilot

from engine.base.duration import NEVER, SECOND
from tests.support.app import live, open_live_screen, press, screen_text, settle
from widgets.kit.drawing import Drawing
from widgets.kit.palette import agent_colour
from widgets.kit.sheet import Sheet
from widgets.main_view.shared.numbering import put_numbers


async def shown_at(pilot: Pilot[Any], seconds: float, *, everything: bool = True) -> str:
    screen = live(pilot.app)
    screen.driver.history.advance(round(seconds * SECOND), NEVER)
    screen.draw(everything=everything)
    await settle(pilot)
    return screen_text(pilot.app)


@pytest.mark.parametrize(
    ("before", "columns", "after"),
    [("·······", (1, 1, 2), "·1·2·3·"), ("·······", (6, 6), "····2·1"), ("t-18 25", (2,), "  1  25")],
)
def test_trace_numbers_do_not_touch_other_numbers(before: str, columns: tuple[int, ...], after: str) -> None:
    sheet = Sheet(len(before), 1)
    sheet.put(0, 0, before)
    put_numbers(sheet, [(number, x, 0) for number, x in enumerate(columns, 1)])
    assert "".join(sheet.cells[0]) == after


@pytest.mark.integration
async def test_the_lanes_of_pbft_are_evenly_spaced() -> None:
    async with open_live_screen(scenario="pbft") as (_, pilot):
        await press(pilot, "f2")
        lines = (await shown_at(pilot, 1.0)).splitlines()
    lanes = [y for y, line in enumerate(lines) if re.match(r"│ (c-|r)\d .*(client|primary|backup) +─", line)]
    assert [lower - upper for upper, lower in pairwise(lanes)] == [4] * 4


@pytest.mark.integration
async def test_a_tree_expands_to_fill_the_view_and_keys_collapse_it() -> None:
    async with open_live_screen(scenario="generals", size=(200, 60)) as (_, pilot):
        assert (await shown_at(pilot, 0.33)).count("says g0 said") == 20
        await press(pilot, "1", "down", "left", "down", "left")
        assert screen_text(pilot.app).count("says g0 said") == 10


@pytest.mark.integration
@pytest.mark.parametrize("scenario", ["pow", "pbft"])
async def test_compared_metrics_keep_their_full_labels(scenario: str) -> None:
    async with open_live_screen(scenario=scenario) as (screen, pilot):
        await shown_at(pilot, 2.0)
        longest = max([row.label for row in screen.run.framer.metrics()[:4]], key=len)
        await press(pilot, ",", "c", "d", "enter")
        assert re.search(f"{longest} .* [=≠] ", screen_text(pilot.app))


@pytest.mark.integration
async def test_a_narrow_pane_says_what_its_filter_hides() -> None:
    async with open_live_screen(scenario="pbft") as (_, pilot):
        await shown_at(pilot, 1.0)
        await press(pilot, "5", "/", *"r2", "enter")
        assert re.search(r"/r2  \d+ of \d+ hidden", screen_text(pilot.app))


@pytest.mark.integration
async def test_without_colour_nothing_bad_or_selected_is_dim(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("NO_COLOR", "1")
    async with open_live_screen() as (screen, _):
        ink = screen.query(Drawing).first().ink
        assert ink("bad") == ink("plain") != ink("dim")
        assert ink("dim/cursor") == ink("plain/cursor")


@pytest.mark.parametrize("dark", [True, False])
def test_no_agent_is_as_yellow_as_the_selection(dark: bool) -> None:
    assert not [agent for agent in range(100) if 38 < 360 * Color.parse(agent_colour(agent, dark)).hsl.h < 60]
