"""The stacked bar: its segments, its threshold, and the sides of a partition."""

import pytest

from engine.base.viewdata.main_view import BarSegment, StackedBar, Words
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds.stacked_bar import draw
from widgets.main_view.layout import compose
from widgets.main_view.registry import owner_of


def bar(values, sides="", faulty=-1):
    segments = [
        BarSegment(f"m-{agent}", value, agent, str(agent), sides[agent : agent + 1], agent == faulty)
        for agent, value in enumerate(values)
    ]
    return StackedBar("Hash power", tuple(segments), 0.5, "3 s")


def text(part, width=60):
    return text_lines(draw(part, width, 2, DEFAULT_VIEWPORT))


def test_equal_shares_are_given_once_and_the_threshold_is_between_the_halves():
    assert text(bar([1, 1, 1, 1])) == [
        "25% each                       50% ▼                     3 s",
        "Hash power      m-0         m-1         m-2         m-3",
    ]


def test_a_faulty_agent_comes_first_and_unequal_segments_show_their_shares():
    assert text(bar([1, 1, 3], faulty=2))[1].split() == ["Hash", "power", "☠", "m-2", "60%", "0:", "20%", "1:", "20%"]


def test_the_sides_of_a_partition_are_drawn_together_with_their_totals():
    assert text(bar([1, 1, 1, 1], "ABAA")) == [
        "25% each    ╭───────────A 75%  50% ▼ ─────────╮ ╭──B 25% ──╮",
        "Hash power      m-0         m-2         m-3    ╱    m-1",
    ]


def test_a_segment_selects_its_agent():
    part = bar([1, 0, 3])
    items = draw(part, 52, 2, DEFAULT_VIEWPORT).items
    assert [(item.key, item.x, item.width) for item in items] == [("m-0", 12, 9), ("m-2", 22, 30)]
    assert owner_of(part, "m-2") == 2


@pytest.mark.parametrize("values", [[], [0, 0], [1] * 500, [1e-9, 1], [float("nan"), 1], [float("inf"), 1]])
def test_any_bar_fits_any_size(values):
    for width, height in ((1, 1), (12, 2), (78, 1), (200, 9)):
        lines = draw(bar(values, "AB" * 250), width, height, DEFAULT_VIEWPORT).lines
        assert len(lines) <= height and all(line_cells(line) <= width for line in lines)


def test_after_another_part_it_takes_the_last_two_lines_if_there_is_room():
    parts = Words("Log", (("one", "plain"),)), bar([1, 1])
    assert text_lines(compose(parts, 80, 12))[11].startswith(" Hash power")
    assert "Hash power" not in "".join(text_lines(compose(parts, 80, 9)))
