"""The dialog with a reason, as it is drawn at each size of the terminal."""

import pytest

from app.ui.screens.live.why.reason_pane import ReasonPane
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.pbft.commentary.why.hooks import REASONS
from scenarios.pbft.protocol import notes
from scenarios.pbft.queries import observed
from tests.support.app import NARROW, WIDE, press, render_screen, resize, screen_text, settle
from tests.support.why_dialogs import demo_at, dialog_text, select_sentence
from widgets.messages.sequence import SequencePane

pytestmark = pytest.mark.integration

SMALLEST, LARGE = (60, 18), (200, 55)
POINTS = [by_rule(f"Rule {name} " + "is long " * 14 + "enough.", "A fact " * 12 + f"ends {name}.") for name in "ABC"]


@pytest.fixture(autouse=True)
def long_reason(monkeypatch):
    """Give a view change three long points, and no search."""
    monkeypatch.setitem(REASONS.rules, observed.ViewChange, lambda evidence, note: POINTS)
    monkeypatch.setattr("app.ui.screens.live.why.causes.search_for_line", lambda *_: None)


async def select_timeout(screen, pilot):
    await select_sentence(screen, pilot, lambda line: "timed out waiting" in line.text)


def footer(pilot):
    return screen_text(pilot.app).splitlines()[-1]


def drawn_rows(pilot, rows):
    """Return the first `rows` of the terminal as it is drawn, with the screens behind a dialog and their colours."""
    strips = render_screen(pilot.app.screen)[:rows]
    return [[(cell, one.style.color, one.style.bgcolor) for one in strip for cell in one.text] for strip in strips]


@pytest.mark.parametrize("size", [WIDE, LARGE])
async def test_the_dialog_covers_the_lower_panes_and_leaves_the_main_view_as_it_was(size):
    async with demo_at("pbft", 1, "at 3s crash r0", 5.2, size) as (screen, pilot):
        await select_timeout(screen, pilot)
        bottom = screen.query_one("#main_views").region.bottom
        before = drawn_rows(pilot, bottom)
        await press(pilot, "w")
        box = pilot.app.screen.query_one("#why-box").region
        assert (box.y, box.bottom) == (bottom, size[1] - 1)
        assert drawn_rows(pilot, bottom)[3:] == before[3:]
        rows = [row.strip("│ ") for row in screen_text(pilot.app).splitlines()[box.y + 2 : box.bottom - 1]]
        assert 80 < max(map(len, rows)) <= 90
        assert [rows[at - 1] for at, row in enumerate(rows) if row.startswith("Rule")] == ["", "", ""]


async def test_the_dialog_follows_the_main_view_after_a_resize_and_emphasises_only_the_rules():
    async with demo_at("pbft", 1, "at 3s crash r0", 5.2) as (screen, pilot):
        await select_timeout(screen, pilot)
        await press(pilot, "w")
        await resize(pilot, *LARGE)
        await settle(pilot)
        assert pilot.app.screen.query_one("#why-box").region.y == screen.query_one("#main_views").region.bottom > 24
        pane = pilot.app.screen.query_one(ReasonPane)
        segments = [segment for y in range(pane.size.height) for segment in pane.render_line(y)]
        bold = " ".join([segment.text for segment in segments if segment.style and segment.style.bold])
        assert bold.split() == " ".join([point.rule for point in POINTS]).split()


@pytest.mark.parametrize("size", [SMALLEST, NARROW, WIDE])
async def test_down_reaches_every_point_and_then_the_events_and_up_returns(size):
    async with demo_at("pbft", 1, "at 3s crash r0", 5.2, size) as (screen, pilot):
        await select_timeout(screen, pilot)
        await press(pilot, "w")
        assert ("↓ More" in footer(pilot)) == (size == SMALLEST)
        seen = dialog_text(pilot)
        while "↓ More" in footer(pilot):
            await press(pilot, "down")
            seen += dialog_text(pilot)
        assert all(point.text in seen for point in POINTS)
        assert "↓ Show events" in footer(pilot) and "enter" not in footer(pilot) and "▸" not in seen
        await press(pilot, "down")
        dialog = pilot.app.screen
        assert "▸5.1" in dialog_text(pilot) and "enter Go to event" in screen_text(pilot.app)
        assert dialog.query_one(SequencePane).display == (len(dialog.events) > 1)
        await press(pilot, *["up"] * len(dialog.events))
        assert "▸" not in dialog_text(pilot) and POINTS[1].text in dialog_text(pilot)


async def test_the_other_keys_of_the_list_show_it_first_and_so_does_a_rebound_key():
    async with demo_at("pbft", 1, "at 3s crash r0", 5.2) as (screen, pilot):
        pilot.app.set_keymap({"why.down": "n"})
        await select_timeout(screen, pilot)
        for key in ("n", "w", "enter", "pagedown"):
            await press(pilot, "w", "down")
            assert "n Show events" in footer(pilot)
            await press(pilot, key)
            assert "▸5.1" in dialog_text(pilot)
            await press(pilot, "escape")


async def test_the_history_of_an_item_is_visible_at_once_and_up_reaches_all_of_its_reason(monkeypatch):
    monkeypatch.setitem(REASONS.rules, notes.AsksAll, lambda evidence, note: POINTS)
    monkeypatch.setattr("app.ui.screens.live.why.causes.search_for_warning", lambda *_: None)
    async with demo_at("pbft", 1, "at 3s crash r0", 5.2, SMALLEST) as (screen, pilot):
        await select_sentence(screen, pilot, lambda line: "timed out on request" in line.text)
        await press(pilot, "w")
        assert "History of" in dialog_text(pilot) and "▸" in dialog_text(pilot)
        await press(pilot, "pageup", "pageup", "pageup", "pageup", "pageup", "up")
        while "↓ More" in footer(pilot) and "ends C." not in dialog_text(pilot):
            await press(pilot, "down")
        assert "ends C." in dialog_text(pilot)
