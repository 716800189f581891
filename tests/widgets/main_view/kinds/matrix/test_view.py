"""Matrices: packing, shading and scrolling."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from engine.base.viewdata.main_view import Matrix, MatrixCell
from tests.support import views as make
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import Line, line_cells
from widgets.kit.viewport import Viewport
from widgets.main_view.kinds.matrix import view as matrix


def text(line: Line) -> str:
    return "".join(piece for piece, _ in line)


def test_with_few_rows_each_agent_has_a_line_of_its_own() -> None:
    few = make.matrix(6, 3, tick=40)
    drawn = text_lines(matrix.draw(few, 60, 12))
    assert [line.split()[0] for line in drawn[3:]] == ["a-01", "a-02", "a-03", "a-04", "a-05", "a-06"]
    assert drawn[1].split() == ["f1", "f2", "f3"]
    assert "%" in drawn[2]


def test_with_more_rows_agents_are_packed_and_every_one_is_still_shown() -> None:
    drawn = text_lines(matrix.draw(make.matrix(40, 4, tick=40), 60, 9))
    glyphs = sum(line.count("■") + line.count("·") for line in drawn[3:])
    assert glyphs == 4 * 40


def test_with_too_many_rows_cells_are_shades_of_a_share() -> None:
    lines = matrix.draw(make.matrix(1000, 4, tick=40), 60, 12).lines
    assert len(lines) <= 12
    drawn = "".join(map(text, lines[3:]))
    assert set(drawn) & set("░▒▓█")
    assert "0–100%: knows" in text(lines[0]) + text(lines[1])


def test_a_cell_with_mostly_errors_shows_the_error_glyph() -> None:
    legend = (MatrixCell("·", "no", "dim"), MatrixCell("■", "yes", "good"), MatrixCell("✕", "down", "bad"))
    columns = bytes([2] * 60 + [1] * 30 + [2] * 10)
    grid = Matrix("t", tuple(map(str, range(100))), ("f",), tuple(bytes([value]) for value in columns), legend)
    drawn = "".join(text_lines(matrix.draw(grid, 10, 7))[2:])
    assert "✕" in drawn
    assert "█" in drawn
    assert "down" not in "".join(text_lines(matrix.draw(grid, 10, 7))[:2])


def test_the_newest_column_is_at_the_right_and_older_ones_are_counted() -> None:
    drawn = text_lines(matrix.draw(make.matrix(6, 30), 50, 12))
    heads = next(line for line in drawn if "f30" in line).split()
    assert heads[0].startswith("⋯")
    assert heads[-1] == "f30"
    assert int(heads[0][1:]) + len(heads) - 1 == 30


def test_scrolling_back_shows_older_columns() -> None:
    drawn = text_lines(matrix.draw(make.matrix(6, 30), 50, 12, Viewport(back=5)))
    assert next(line for line in drawn if "f25" in line).split()[-1] == "f25"


@pytest.mark.integration
@given(st.integers(0, 60), st.integers(0, 6), st.integers(0, 70), st.integers(0, 20))
@settings(max_examples=150, deadline=None)
def test_any_matrix_fits_its_height(agents: int, facts: int, width: int, height: int) -> None:
    grid = Matrix(
        "t",
        tuple(f"a{n}" for n in range(agents)),
        tuple(f"f{n}" for n in range(facts)),
        tuple(bytes(facts) for _ in range(agents)),
        (MatrixCell("·", "no", "dim"), MatrixCell("■", "yes", "good")),
    )
    assert len(matrix.draw(grid, width, height).lines) <= height


VOTES = Matrix(
    "t",
    ("a", "b"),
    ("x", "y"),
    (bytes([0, 1]), bytes([1, 9])),
    (MatrixCell("·", "no", "dim"), MatrixCell("■", "yes", "good")),
    fills_pane=True,
)


def test_a_matrix_that_fills_the_pane_is_a_table_that_spells_out_its_values() -> None:
    assert [line.rstrip() for line in text_lines(matrix.draw(VOTES, 18, 6))[1:]] == [
        "  │   x   │   y",
        "──┼───────┼───────",
        "a │   ·   │ ■ yes",
        "──┼───────┼───────",
        "b │ ■ yes │   ?",
    ]


@pytest.mark.parametrize("size", [(agents, facts) for agents in (6, 200) for facts in (3, 40)][1:])
def test_a_matrix_without_spare_room_stays_packed(size: tuple[int, int]) -> None:
    packed = make.matrix(*size)
    assert matrix.draw(replace(packed, fills_pane=True), 60, 12) == matrix.draw(packed, 60, 12)


def test_a_table_fits_any_size() -> None:
    for width in range(20, 60, 3):
        for height in range(1, 14):
            lines = matrix.draw(VOTES, width, height).lines
            assert len(lines) <= height and max(map(line_cells, lines)) <= width


@pytest.mark.parametrize(("agents", "fills_pane"), [(4, True), (4, False), (30, False)])
def test_each_selectable_cell_covers_its_own_value(agents: int, fills_pane: bool) -> None:
    names = tuple(f"m{number}" for number in range(agents))
    legend = (MatrixCell("·", "no", "dim"), MatrixCell("■", "yes", "good"))
    values = tuple(bytes([0, number == 3]) for number in range(agents))
    part = Matrix("t", names, ("a", "b"), values, legend, row_ids=tuple(range(agents)), fills_pane=fills_pane)
    assert not matrix.draw(part, 60, 14).items
    picture = matrix.draw(replace(part, is_selectable=True), 60, 14)
    marked = [item.key for item in picture.items if "■" in text(picture.lines[item.y])[item.x : item.x + item.width]]
    assert len(picture.items) == 2 * agents
    assert [Matrix.cell_names(key) for key in marked] == [("m3", "b")]
    assert matrix.owner_of(part, marked[0]) == 3
