"""The organization chart shows the tree, its progress and its messages."""

import pytest

from engine.base.tone import Health
from engine.base.viewdata.main_view import MatrixCell, OrgChart, OrgMessage, OrgNode
from widgets.kit.text import line_cells
from widgets.kit.viewport import Viewport
from widgets.main_view.kinds.org_chart import draw

NODES = (
    OrgNode(0, "root"),
    OrgNode(1, "w-1", 0, progress=0.5),
    OrgNode(2, "w-2", 0, Health.CRASHED, is_linked=False),
)
LEGEND = (MatrixCell("▼", "order"),)


def text(chart, width, height):
    return ["".join(piece for piece, _ in line) for line in draw(chart, width, height, Viewport()).lines]


def test_progress_health_and_broken_links_are_shown():
    lines = text(OrgChart("", NODES), 24, 7)
    assert [line.split() for line in lines[3:]] == [
        ["╭─────┴─────╮"],
        ["│", "╎"],
        ["w-1", "✕", "w-2"],
        ["█████░░░░░"],
    ]


@pytest.mark.parametrize(("source", "target", "position", "row"), [(0, 1, 0, 3), (0, 1, 1, 4), (1, 0, 1, 3)])
def test_a_message_moves_along_its_link(source, target, position, row):
    lines = text(OrgChart("", NODES, (OrgMessage(source, target, 0, position),), LEGEND), 24, 7)
    assert [y for y, line in enumerate(lines) if y and "▼" in line] == [row]


@pytest.mark.parametrize("size", [(1, 2), (5, 5), (30, 6), (200, 40)])
def test_a_large_tree_fits_any_size_and_counts_what_it_hides(size):
    chart = OrgChart("", tuple(OrgNode(n, f"a-{n}", (n - 1) // 8) for n in range(73)))
    picture = draw(chart, *size, Viewport())
    assert [line_cells(line) for line in picture.lines] == [size[0]] * size[1]
    assert ("⋯ 64 more" in "".join(text(chart, *size))) == (size == (30, 6))


@pytest.mark.parametrize("height", [4, 7, 12])
def test_a_message_never_hides_the_junction_below_a_parent(height):
    messages = tuple(OrgMessage(0, target, 0, step / 20) for target in (1, 2) for step in range(21))
    assert "┴" in "".join(text(OrgChart("", NODES, messages, LEGEND), 24, height))
