"""The Gantt chart shows runs, plans and deadlines without relying on colour."""

import pytest

from engine.base.duration import SECOND as S
from engine.base.viewdata.main_view import Gantt, GanttBar, GanttDeadline, GanttRow
from widgets.kit.text import line_cells
from widgets.kit.viewport import Viewport
from widgets.main_view.kinds.gantt import draw

BARS = (
    GanttBar("task a", "a", 0, 4 * S),
    GanttBar("task b", "b", 4 * S, 10 * S, deadline=8 * S),
    GanttBar("task c", "c", 10 * S, 13 * S, "lost"),
    GanttBar("task d", "漢", 16 * S, 20 * S, "planned"),
)
DEADLINES = (GanttDeadline("task b", "b", 8 * S, "missed"), GanttDeadline("task d", "d", 22 * S))
CHART = Gantt("plan", tuple(GanttRow(f"w-{n}", BARS, DEADLINES, n) for n in range(1, 7)), 0, 30 * S, 14 * S)


def text(picture):
    return ["".join(piece for piece, _ in line).rstrip() for line in picture.lines]


def test_each_state_has_its_own_glyph():
    assert text(draw(CHART, 34, 14, Viewport()))[2:4] == ["w-1 a██▊b███▓▓c▞▞ │ ?░░░", "            ✗b    │       ▴d"]


def test_hidden_rows_are_counted_and_the_selected_one_is_shown():
    lines = text(draw(CHART, 34, 5, Viewport(selected="w-6")))
    assert [line[:3] for line in lines[2:4]] == ["w-1", "w-6"]
    assert lines[4] == "⋯ 4 more"


@pytest.mark.parametrize("size", [(1, 1), (14, 3), (40, 8), (200, 40)])
def test_it_fits_any_size(size):
    picture = draw(CHART, *size, Viewport())
    assert [line_cells(line) for line in picture.lines] == [size[0]] * size[1]
    assert all(item.x + item.width <= size[0] and item.y < size[1] for item in picture.items)
