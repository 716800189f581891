"""The arrangement of parts in the main view."""

import pytest

from tests.support import views as make
from widgets.kit.text import Line, line_cells
from widgets.main_view.layout import compose


def text(line: Line) -> str:
    return "".join(piece for piece, _ in line)


def test_parts_are_side_by_side_in_a_wide_pane() -> None:
    lines = compose(make.main_view().parts, 118, 12).lines
    assert "who knows what" in text(lines[0])
    assert "informed" in text(lines[0])
    assert "rounds" in text(lines[0])


def test_parts_are_stacked_in_a_narrow_pane() -> None:
    lines = compose(make.main_view().parts, 50, 30).lines
    assert "who knows what" in text(lines[0])
    assert "informed" not in text(lines[0])
    assert any("informed" in text(line) for line in lines)


@pytest.mark.parametrize("size", [(0, 0), (3, 2), (20, 5), (80, 20), (200, 60)])
def test_the_main_view_has_the_requested_size(size: tuple[int, int]) -> None:
    width, height = size
    lines = compose(make.main_view().parts, width, height).lines
    assert len(lines) == height
    assert all(line_cells(line) <= max(0, width) for line in lines)
