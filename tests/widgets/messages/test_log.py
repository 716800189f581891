"""The log view: following, selection and the incremental filter."""

import pytest

from engine.base.viewdata.panes import LogLine, LogView
from tests.support import views as make
from tests.support.widgets import bench, posted, screen
from widgets.messages.log import LogPane


@pytest.mark.integration
async def test_the_log_follows_new_events_until_the_user_scrolls_up() -> None:
    pane = LogPane()
    async with bench(pane) as (app, pilot):
        pane.focus()
        pane.show(make.log_view(100))
        await pilot.pause()
        assert " a-21" in screen(pane)[-1]
        pane.show(make.log_view(200))
        top = pane.row_key(pane.top).index
        assert top == 200 - 24 + 1
        await pilot.press("up", "pageup")
        held = pane.row_key(pane.top).index
        assert not pane.following
        pane.show(make.log_view(260))
        assert pane.row_key(pane.top).index == held
        await pilot.press("ctrl+end")
        pane.show(make.log_view(300))
        assert pane.row_key(pane.top).index == 300 - 24 + 1
        assert posted(app, LogPane.EventSelected)


@pytest.mark.integration
async def test_the_selected_event_stays_selected_as_the_log_grows() -> None:
    pane = LogPane()
    async with bench(pane) as (app, pilot):
        pane.show(make.log_view(100, kept=50))
        await pilot.pause()
        await pilot.click(LogPane, offset=(10, 5))
        selected = pane.selected_event
        assert [event.index for event in posted(app, LogPane.EventSelected)] == [selected]
        pane.show(make.log_view(110, kept=50))
        assert pane.cursor is not None
        assert pane.row_key(pane.cursor).index == selected
        pane.show(make.log_view(1000, kept=50))
        assert pane.cursor is None


@pytest.mark.parametrize("width", [40, 60, 90, 120])
async def test_names_in_the_log_are_never_truncated(width: int) -> None:
    pane = LogPane()
    lines = [
        LogLine(1, 3_212_000, "deliver", "coordinator", "w-1", "result task=4"),
        LogLine(2, 3_280_000, "executed", "w-1", "", "task=4"),
    ]
    async with bench(pane, size=(width, 6)) as (_, pilot):
        pane.show(LogView(lines, 2))
        await pilot.pause()
        first, second = screen(pane)[:2]
        assert "coordinator ◂ w-1 result" in first
        assert "executed" in second and "w-1" in second
        assert ("deliver" in first) == (width > 60)


@pytest.mark.integration
async def test_only_visible_log_lines_are_formatted() -> None:
    pane = LogPane()
    async with bench(pane) as (_, pilot):
        pane.show(make.log_view(4096))
        await pilot.pause()
        view = make.log_view(4196)
        pane.show(view)
        await pilot.pause()
        assert view.lines.made < 200  # type: ignore[attr-defined]


@pytest.mark.integration
async def test_a_filter_shows_matching_events_and_checks_each_once() -> None:
    pane = LogPane()
    async with bench(pane) as (_, pilot):
        pane.show(make.log_view(1000))
        pane.set_filter("LOST")
        for _ in range(10):
            await pilot.pause()
        expected = [index for index in range(1, 1001) if make.log_line(index).kind == "lost"]
        assert [pane.row_key(row).index for row in range(pane.rows)] == expected
        view = make.log_view(1010)
        pane.show(view)
        assert pane.rows == len(expected) + 1
        assert view.lines.made < 100  # type: ignore[attr-defined]
        pane.set_filter("")
        assert pane.rows == 1010


@pytest.mark.integration
async def test_a_filter_keeps_up_when_all_lines_are_new() -> None:
    pane = LogPane()
    async with bench(pane) as (_, pilot):
        pane.show(make.log_view(500))
        pane.set_filter("crash 30%")
        for total in (20_000, 40_000):
            view = make.log_view(total)
            pane.show(view)
            assert view.lines.made < 700  # type: ignore[attr-defined]
        for _ in range(30):
            await pilot.pause()
        expected = [i for i in range(40_000 - 4095, 40_001) if make.log_line(i).kind == "command"]
        assert [pane.row_key(row).index for row in range(pane.rows)] == expected


@pytest.mark.integration
async def test_a_rewind_resets_the_log() -> None:
    pane = LogPane()
    async with bench(pane) as (_, pilot):
        pane.set_filter("lost")
        pane.show(make.log_view(300))
        await pilot.pause()
        pane.show(make.log_view(30))
        await pilot.pause()
        assert [pane.row_key(row).index for row in range(pane.rows)] == [4, 14, 24]


async def test_lost_events_are_marked_by_a_glyph() -> None:
    pane = LogPane()
    async with bench(pane) as (_, pilot):
        pane.show(LogView(lines=[make.log_line(4)], total=1))
        await pilot.pause()
        assert "✶ lost" in screen(pane)[0]


@pytest.mark.integration
@pytest.mark.parametrize(("width", "text"), [(73, 'held workers=8 reason="4 tasks in …'), (24, "w-1 scale-down-…")])
async def test_a_note_keeps_its_label_and_the_start_of_a_long_field(width: int, text: str) -> None:
    fields = ("workers=8", 'reason="4 tasks in the system, recommended 6"')
    line = LogLine(1, 0, "note", "w-1", "", "scale-down-held", fields=fields, message_kind="held")
    pane = LogPane()
    async with bench(pane, size=(width, 3)) as (_, pilot):
        pane.show(LogView([line], 1))
        await pilot.pause()
        assert screen(pane)[0].rstrip().endswith(text)
