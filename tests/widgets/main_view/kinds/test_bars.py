"""Horizontal bar charts."""

from engine.base.viewdata.main_view import BarRow, Bars
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds import bars

PART = Bars(
    "how long each took",
    (BarRow("c-1 #2", 2.0, "0.10 s …", tone="accent", grows=True), BarRow("c-2 #1", 4.0, "0.20 s", "late", agent=3)),
    note="so far",
)


def drawn(part: Bars, width: int, height: int) -> list[str]:
    return text_lines(bars.draw(part, width, height, DEFAULT_VIEWPORT))


def test_the_largest_value_has_the_longest_bar_and_a_growing_bar_is_shaded() -> None:
    assert drawn(PART, 40, 3) == [
        "how long each took   so far",
        "c-1 #2 ▒▒▒▒▒▒▒▒▒▒ 0.10 s …",
        "c-2 #1 ▆▆▆▆▆▆▆▆▆▆▆▆▆▆▆▆▆▆▆▆ 0.20 s  late",
    ]


def test_rows_use_several_columns_before_any_is_hidden() -> None:
    part = Bars("", tuple([BarRow(f"m-{number}", 1.0, "1") for number in range(5)]))
    wide = drawn(part, 100, 4)
    assert "m-0" in wide[1] and "m-3" in wide[1]
    narrow = drawn(part, 40, 4)
    assert narrow[0].endswith("⋯ 2 more") and narrow[-1].startswith("m-2")


def test_an_empty_chart_has_a_placeholder() -> None:
    assert drawn(Bars("how long", ()), 40, 3)[:2] == ["how long", "no data yet"]


def test_the_chart_has_the_requested_size() -> None:
    for width in range(1, 60, 7):
        for height in range(1, 5):
            picture = bars.draw(PART, width, height, DEFAULT_VIEWPORT)
            assert len(picture.lines) == height
            assert all(sum(len(text) for text, _ in line) == width for line in picture.lines)
