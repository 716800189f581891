"""Layouts of the live screen: switching, resizing and saved sizes."""

from collections.abc import Awaitable, Callable
from itertools import combinations, cycle, product
from pathlib import Path
from typing import Any

import pytest
from textual.events import MouseMove
from textual.geometry import Region
from textual.pilot import Pilot

from app.base.storage.saved_layouts import LAYOUTS, SavedLayout, SavedLayouts
from app.ui.screens.live.layout.layout_presets import AGENTS, EVENTS, MAIN_VIEW, MESSAGES, METRICS, PRESETS
from app.ui.screens.live.layout.pane_container import PaneContainer
from scenarios.registry import SCENARIOS
from tests.support.app import choose_action, forward, open_live_screen, press, resize, screen_text, settle
from tests.support.live_screen import branch_off, regions
from widgets.messages.pane import MessagesPane

pytestmark = pytest.mark.integration

Moved = Callable[..., Awaitable[tuple[Region, Region]]]
SIZES = [(60, 18), (80, 24), (120, 40), (200, 60)]


def layouts_file() -> Path:
    return LAYOUTS.path


async def drag(pilot: Pilot[Any], start: tuple[int, int], end: tuple[int, int]) -> None:
    await pilot.mouse_down(offset=start)
    await pilot._post_mouse_events([MouseMove], None, end, button=1)
    await pilot.mouse_up(offset=end)
    await settle(pilot)


async def test_key_layout_cycles_through_the_layouts_and_names_each(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("app.ui.screens.live.layout.layout.NOTICE_DURATION_S", 3600.0)
    async with open_live_screen() as (screen, pilot):
        assert set(regions(screen)) == {AGENTS, MESSAGES, MAIN_VIEW, METRICS, EVENTS}
        for number, (name, first) in enumerate(
            [("main view", MAIN_VIEW), ("messages", MESSAGES), ("metrics", METRICS)], 2
        ):
            await press(pilot, "f2")
            assert f"Layout {number}/4: {name}" in screen_text(pilot.app)
            assert regions(screen)[first] == max(regions(screen).values(), key=lambda region: region.area)
        await press(pilot, "f2")
        assert screen_text(pilot.app).count("1/4: overview") == 1
        assert set(regions(screen)) == {AGENTS, MESSAGES, MAIN_VIEW, METRICS, EVENTS}


@pytest.mark.parametrize("size", [(40, 10), (80, 24), (200, 55)])
@pytest.mark.parametrize("options", [{}, {"tutorial": "first"}])
async def test_other_widgets_cover_the_blank_ones_which_ignore_the_colour_settings(size, options) -> None:
    async with open_live_screen(size=size, **options) as (screen, pilot):
        for key in ("f2", "z", ":"):
            await press(pilot, key)
            visible = {screen.get_widget_at(x, y)[0] for x, y in product(*map(range, size))}
            assert [widget for widget in visible if widget.BLANK] == []


async def test_a_search_finds_a_layout() -> None:
    async with open_live_screen() as (screen, pilot):
        await choose_action(pilot, "metrics layout")
        assert set(regions(screen)) == {METRICS, MAIN_VIEW, EVENTS}


async def test_focusing_a_hidden_pane_shows_it_in_place_of_another() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "f2", "4")
        assert set(regions(screen)) == {METRICS, EVENTS}
        await press(pilot, "1")
        assert set(regions(screen)) == {MAIN_VIEW, EVENTS}


@pytest.fixture
def sizes_around_keys() -> Moved:
    """Return the size of a pane before and after the keys are pressed in it."""

    async def press_in_pane(*keys: str) -> tuple[Region, Region]:
        async with open_live_screen(scenario="pbft") as (screen, pilot):
            await press(pilot, keys[0])
            before = regions(screen)[int(keys[0])]
            await press(pilot, *keys[1:])
            return before, regions(screen)[int(keys[0])]

    return press_in_pane


async def test_key_border_right(sizes_around_keys: Moved) -> None:
    before, after = await sizes_around_keys("3", "L")
    assert after.right == before.right + 4 and after.width > before.width


async def test_key_border_left(sizes_around_keys: Moved) -> None:
    before, after = await sizes_around_keys("3", "H")
    assert after.right == before.right - 4 and after.width < before.width


async def test_key_border_left_widens_the_last_pane_of_a_row(sizes_around_keys: Moved) -> None:
    before, after = await sizes_around_keys("4", "H")
    assert (after.right, after.width) == (before.right, before.width + 4)


async def test_key_border_down(sizes_around_keys: Moved) -> None:
    before, after = await sizes_around_keys("1", "J")
    assert after.height == before.height + 2


async def test_key_border_up(sizes_around_keys: Moved) -> None:
    before, after = await sizes_around_keys("5", "K")
    assert after.height == before.height + 2


async def test_key_sizes_restores_the_default_sizes(sizes_around_keys: Moved) -> None:
    before, after = await sizes_around_keys("4", "K", "L", "L", "f3")
    assert after == before


async def test_borders_are_dragged_with_the_mouse() -> None:
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        before = regions(screen)
        metrics, network = before[METRICS], before[MESSAGES]
        await drag(pilot, (metrics.x, metrics.y + 3), (metrics.x - 10, metrics.y + 3))
        assert regions(screen)[METRICS].width == metrics.width + 10
        await drag(pilot, (15, network.y), (15, network.y - 5))
        assert regions(screen)[MESSAGES].y == network.y - 5
        await drag(pilot, (15, network.y - 6), (15, 3))  # by the bottom of the main view's box
        assert regions(screen)[MAIN_VIEW].height == 8


@pytest.mark.parametrize(("keys", "text"), [(["3"], "v Next view"), (["3", "z"], "exchanges")])
async def test_a_click_in_the_title_bar_selects_a_view(keys, text) -> None:
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        await press(pilot, *keys)
        region = screen.panes.messages.region
        line = screen_text(pilot.app).splitlines()[region.y]
        await pilot.click(MessagesPane, offset=(line.index(text) - region.x, 0))
        await settle(pilot)
        assert screen.panes.messages.view_name == "exchanges"


def small_widths(screen) -> list[int]:
    return [regions(screen)[pane].width for pane in (AGENTS, MESSAGES, METRICS)]


WIDE, NARROW = (130, 40), (110, 40)  # In a wide terminal, Metrics extends beside Events.


async def test_each_arrangement_of_the_small_panes_keeps_its_widths() -> None:
    async with open_live_screen(size=WIDE) as (screen, pilot):
        assert regions(screen)[METRICS].bottom == regions(screen)[EVENTS].bottom
        chosen = {}
        for size, keys in ((WIDE, "2LL"), (NARROW, "2HH3HH")):
            await resize(pilot, *size)
            before = small_widths(screen)
            await press(pilot, *keys)
            chosen[size] = small_widths(screen)
            assert chosen[size] != before
        await resize(pilot, *WIDE)
        assert small_widths(screen) == chosen[WIDE]
        await press(pilot, "L")
        await resize(pilot, *NARROW)
        assert small_widths(screen) == chosen[NARROW]


@pytest.mark.parametrize(
    "stored",
    [{"100": (52, 26, 52)}, {"1": (78, 52), "100": (52, 26)}],
    ids=["one row, as in 1.6.0", "wide, as in 1.7.0"],
)
async def test_widths_of_earlier_releases_apply_in_a_wide_terminal_and_outlast_a_narrow_one(stored) -> None:
    SavedLayouts().save("gossip", "medium", SavedLayout("overview", {"overview": stored}))
    async with open_live_screen(size=WIDE) as (screen, pilot):
        assert small_widths(screen) == [52, 26, 52]
        await resize(pilot, *NARROW)
        await press(pilot, "2", "H")
    saved = SavedLayouts().get("gossip", "medium")
    assert saved is not None and stored.items() < saved.sizes["overview"].items()


async def test_layout_and_sizes_survive_a_restart_for_this_scenario_and_size() -> None:
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        await press(pilot, "f2", "f2", "f2", "J")
        left = regions(screen)
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        assert regions(screen) == left
        assert screen.pane_layout.current == METRICS
        await press(pilot, "R")
        assert regions(pilot.app.screen) == left  # type: ignore[arg-type]
    async with open_live_screen(scenario="pbft", size=(200, 60)) as (screen, _):
        assert len(regions(screen)) == 5
    async with open_live_screen() as (screen, _):
        assert len(regions(screen)) == 5


@pytest.mark.parametrize(
    "text",
    [
        "",
        "[",
        "[1]",
        '{"pbft medium": {"preset": 7}}',
        '{"pbft medium": {"preset": "none"}}',
        '{"pbft medium": {"preset": "hero", "sizes": {"hero": {"": [0, -3]}}}}',
    ],
)
async def test_a_damaged_layout_file_is_ignored(text: str) -> None:
    layouts_file().parent.mkdir(parents=True)
    layouts_file().write_text(text, encoding="utf-8")
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        assert len(regions(screen)) == 5
        await press(pilot, "f2")
    assert SavedLayouts().get("pbft", "medium") == SavedLayout("hero")


async def test_a_layout_that_cannot_be_saved_lasts_until_exit() -> None:
    layouts_file().parent.parent.mkdir(parents=True, exist_ok=True)
    layouts_file().parent.write_text("no folder", encoding="utf-8")
    async with open_live_screen(scenario="pbft") as (_, pilot):
        await press(pilot, "f2", "K", "R")
        assert set(regions(pilot.app.screen)) == {MAIN_VIEW, EVENTS}  # type: ignore[arg-type]
        assert regions(pilot.app.screen)[EVENTS].height == 7  # type: ignore[arg-type]


async def test_a_comparison_has_its_own_layout() -> None:
    async with open_live_screen() as (screen, pilot):
        branch_off(screen)
        await press(pilot, "d", "enter", "f2")
        assert set(regions(pilot.app.screen)) == {MAIN_VIEW, EVENTS}  # type: ignore[arg-type]
        await press(pilot, "escape")
        assert len(regions(screen)) == 5
    assert SavedLayouts().get("gossip twice", "medium") == SavedLayout("hero")


async def test_a_stored_lecture_layout_opens_the_main_view_layout() -> None:
    SavedLayouts().save("pbft", "medium", SavedLayout("lecture", {"lecture": {"": (20, 13)}}))
    async with open_live_screen(scenario="pbft") as (screen, _):
        assert {pane: region.height for pane, region in regions(screen).items()} == {MAIN_VIEW: 30, EVENTS: 5}


@pytest.mark.slow
@pytest.mark.parametrize(("scenario", "size"), [*zip(SCENARIOS, cycle(SIZES))])
async def test_every_layout_of_every_scenario_is_drawn_without_overlap(scenario: str, size: tuple[int, int]) -> None:
    async with open_live_screen({}, scenario=scenario, size=size) as (screen, pilot):
        forward(screen, 60)
        for _ in PRESETS:
            await press(pilot, "f2")
            places = regions(screen)
            assert not any(one.overlaps(other) for one, other in combinations(places.values(), 2))
            whole = screen.query_one(PaneContainer).region
            assert sum(place.area for place in places.values()) == whole.area
            assert all(whole.contains_region(place) for place in places.values())
        assert not pilot.app.errors


async def test_the_table_gets_the_focus_when_a_resize_replaces_the_charts() -> None:
    async with open_live_screen({}, size=(120, 40)) as (screen, pilot):
        screen.panes.metrics.wants_summary = False
        await resize(pilot, 80, 24)
        await press(pilot, "4")
        assert screen.focused is screen.query_one("MetricTable")
