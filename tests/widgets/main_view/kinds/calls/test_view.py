"""The list of calls fits any size, and draws only its visible rows."""

import pytest

from engine.base.viewdata.main_view import CallList, CallRow
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import Viewport
from widgets.main_view.kinds.calls.view import draw

ROWS = (
    CallRow("a", 0, 1_000_000, "agent", "pay", "cents=5", "cancelled", fault="reply dropped"),
    CallRow("b", 1_000_000, 2_000_000, "agent", "pay", "cents=5", attempt=2, progress="3/5"),
    CallRow("c", 1_500_000, None, "server", "sampling", "日本語\x1b[31m", "pending", parent="b", depth=1),
)


def test_a_row_has_its_marks_and_a_bar_on_the_shared_axis():
    _, first, retry, nested, _ = text_lines(draw(CallList(ROWS, 2_000_000), 120, 5, Viewport()))
    assert " ".join(first.split()).startswith("0.000s agent pay cents=5 ◆ reply dropped ⊘ cancelled 1s ━")
    assert "↻ retry 1 ◐ 3/5" in retry and "└ sampling" in nested and "\x1b" not in nested
    assert first.count("━") == retry.count("━") and retry.index("━") == first.rindex("━") + 1


def test_a_narrow_row_keeps_the_end_of_a_path():
    calls = CallList((CallRow("a", 0, 1, "agent", "read", "path=/home/ada/projects/shop/notes.txt"),), 1)
    assert "read path=…/notes.txt" in text_lines(draw(calls, 78, 3, Viewport()))[1]
    assert "/home/ada/projects/shop/notes.txt" in text_lines(draw(calls, 160, 3, Viewport()))[1]


@pytest.mark.parametrize(("width", "height"), [(1, 1), (20, 2), (40, 3), (78, 12), (200, 40)])
def test_the_list_fits_any_size(width, height):
    picture = draw(CallList(ROWS, 2_000_000, (("a fault", "warn"),)), width, height, Viewport())
    assert len(picture.lines) <= height and max(map(line_cells, picture.lines)) <= width


def test_a_long_list_follows_its_newest_call_without_reading_the_others():
    rows = (None,) * 50_000 + ROWS  # reading an earlier row would fail
    picture = draw(CallList(rows, 2_000_000), 80, 5, Viewport())
    assert [item.key for item in picture.items] == ["a", "b", "c"]
    assert text_lines(picture)[-1].startswith("50,003 calls")


def test_a_long_warning_wraps_so_that_its_remedy_is_shown():
    warning = "! " + "Something is missing. " * 6 + "Set the variable"
    lines = text_lines(draw(CallList(ROWS, 2_000_000, ((warning, "warn"),)), 60, 10, Viewport()))
    assert len(lines) == 10 and warning in " ".join(" ".join(lines).split())
