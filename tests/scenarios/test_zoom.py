"""The zoomed main view has the same picture as the small one, and `v` shows the other parts."""

import pytest

from engine.base.viewdata.main_view import StageView, Words
from engine.declarations.stories import screen_time
from scenarios.catalog import CATALOG
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.app import NARROW, open_live_screen, press, screen_text
from widgets.main_view.pane import MainViewPane

A, B, C = [Words(title, ()) for title in "ABC"]


def test_parts_that_add_to_the_picture_appear_at_once():
    view = StageView("", (A,), zoomed_parts=(A, B)).enlarged(80, 12, is_switched=False)
    assert (view.parts, view.zoomed_parts) == ((A, B), ())


def test_the_picture_of_a_wide_or_large_pane_is_the_one_that_is_enlarged():
    view = StageView("", (A,), zoomed_parts=(C,), wide_parts=(B,))
    shown = [view.enlarged(*size, is_switched=False).parts for size in ((80, 12), (120, 12), (200, 30))]
    assert shown == [(A,), (B,), (A, C)]


def test_a_large_pane_keeps_a_first_part_that_the_zoomed_parts_lack():
    view = StageView("Small", (A, B), zoomed_parts=(B, C), zoomed_title="Zoomed")
    large = view.for_pane(200, 30)
    assert (large.title, large.parts) == ("Small", (A, B, C))
    assert view.enlarged(200, 30, is_switched=True).parts == (B, C)


def test_a_large_pane_shows_a_fuller_form_of_the_first_part_in_its_place():
    full = Words("A", (("more", "plain"),))
    assert StageView("", (A,), zoomed_parts=(B, full)).for_pane(200, 30).parts == (B, full)


@pytest.mark.slow
@pytest.mark.parametrize("size", [NARROW, (140, 42)])
@pytest.mark.parametrize("name", [item.name for item in CATALOG])
async def test_a_demo_keeps_its_picture_when_it_is_zoomed(name, size, monkeypatch):
    views, show = {}, MainViewPane.show

    def record(pane, view, **options):
        views[pane] = view
        show(pane, view, **options)

    monkeypatch.setattr(MainViewPane, "show", record)
    async with open_live_screen(with_preset(find(name), DEMO, {}), scenario=name, size=size) as (screen, pilot):
        screen.driver.go_to_time(screen_time(screen.sim, 5))
        await press(pilot, "1")
        screen.draw(everything=True)
        pane = screen.panes.main_view
        small, rows = views[pane], pane.size.height
        await press(pilot, "z")
        large = views[pane]
        assert (large.title, large.parts[0]) == (small.title, small.parts[0]) and pane.size.height > rows
        assert ("v Next view" in screen_text(screen.app)) == bool(large.zoomed_parts)
        await press(pilot, "v")
        assert views[pane].parts[0] == (large.zoomed_parts or large.parts)[0]
        await press(pilot, "z", "z")
        assert views[pane] == large
