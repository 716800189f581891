"""Tables of short texts."""

from engine.base.tone import Health
from engine.base.viewdata.main_view import TableCell, TextTable
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import Viewport
from widgets.main_view.kinds.table import draw, owner_of


def text(words):
    return TableCell(((words, "plain"),))


def agents(count):
    return TextTable("", tuple((TableCell(key=f"a{index}", agent=index), text("漢字 up")) for index in range(count)))


def test_columns_line_up_and_the_last_cell_of_a_row_does_not_widen_its_column():
    rows = ((TableCell(key="a1", agent=1, health=Health.CRASHED), text("down")), (text("a remark of some length"),))
    table = TextTable("Group", rows, ("name", "state"))
    picture = draw(table, 40, 9, Viewport())
    assert text_lines(picture) == ["Group", "  name state", "✕ a1   down", "  a remark of some length"]
    assert [(item.y, item.x, item.width, item.key) for item in picture.items] == [(2, 2, 2, "a1")]
    assert (owner_of(table, "a1"), owner_of(table, "a2")) == (1, None)


def test_hidden_rows_are_counted_and_the_selection_stays_visible():
    picture = draw(agents(20), 40, 4, Viewport(selected="a11"))
    assert [item.key for item in picture.items] == ["a10", "a11", "a12"]
    assert text_lines(picture)[-1] == "⋯ 17 more"


def test_a_filter_keeps_the_rows_with_a_matching_key():
    table, hidden, total = agents(12).filter_rows("a1")
    assert ([row[0].key for row in table.rows], hidden, total) == (["a1", "a10", "a11"], 9, 12)


def test_any_size_is_respected():
    for width, height in [(1, 1), (2, 3), (6, 2), (200, 50)]:
        picture = draw(agents(9), width, height, Viewport())
        assert len(picture.lines) <= height
        assert all(line_cells(line) <= width for line in picture.lines)
        assert all(item.y < height and item.x + item.width <= width for item in picture.items)


def test_a_heading_is_left_out_with_its_rows_and_is_not_counted():
    heading = (TableCell((("client", "dim"),)), TableCell((("number", "dim"),)))
    rows = agents(5).rows
    table = TextTable("", (*rows[:2], heading, *rows[2:]))
    assert text_lines(draw(table, 40, 4, Viewport()))[2:] == ["⋯ 3 more"]
    assert text_lines(draw(table, 40, 3, Viewport()))[2:] == ["⋯ 3 more"]
    assert text_lines(draw(table, 40, 5, Viewport()))[2::2] == ["  client number", "⋯ 2 more"]
