"""The Events pane."""

import pytest

from engine.base.viewdata.panes import NarrationLine
from tests.support import views as make
from tests.support.widgets import bench, screen
from widgets.events import EventsPane
from widgets.kit.line_list import LineList


@pytest.mark.integration
async def test_the_newest_sentence_stays_visible() -> None:
    pane = EventsPane()
    async with bench(pane, size=(40, 12)) as (_, pilot):
        pane.show(make.event_lines(30))
        await pilot.pause()
        lines = screen(pane.children[0])
        assert "Everybody knows." in "".join(lines[-2:])
        pane.show((*make.event_lines(30), NarrationLine(60_000_000, "word " * 30, "bad")))
        await pilot.pause()
        body = pane.children[0]
        assert isinstance(body, LineList)
        lines = screen(body)
        assert any(line.split()[:2] == ["60.0s", "✗"] for line in lines)
        assert " ".join(lines).split().count("word") == 30


@pytest.mark.integration
async def test_the_first_row_is_never_the_end_of_a_sentence() -> None:
    pane = EventsPane()
    async with bench(pane, size=(30, 5)) as (_, pilot):
        pane.show((NarrationLine(0, "A finds a block at height 17."), NarrationLine(0, "B finds another one as well.")))
        await pilot.pause()
        body = pane.query_one(LineList)
        body.screen.set_focus(None)
        await pilot.pause()
        assert body.line_text(0).strip() == "0.0s   A finds a block…" and not pane.corner
        body.focus()
        await pilot.pause()
        assert body.line_text(0).strip() == "0.0s   A finds a block…"
        assert "height 17." in body.full_text


async def test_a_wide_pane_shows_times_in_milliseconds() -> None:
    pane = EventsPane()
    async with bench(pane, size=(80, 4)):
        pane.show((NarrationLine(312_000, "s1 becomes a candidate."), NarrationLine(329_000, "s1 is elected.")))
        assert [line.split()[0] for line in screen(pane.children[0])[:2]] == ["0.312s", "0.329s"]


async def test_the_title_counts_the_sentences_that_are_out_of_view() -> None:
    pane = EventsPane()
    async with bench(pane, size=(80, 8)) as (_, pilot):
        body = pane.query_one(LineList)
        pane.show(tuple([NarrationLine(0, f"Event {number}.") for number in range(body.visible_rows + 5)]))
        assert pane.corner == "+5 earlier"
        body.scroll_rows(2)
        assert pane.corner == "+2 earlier · +3 later"
        pane.action_next_view()
        await pilot.pause()
        assert pane.corner == ""
