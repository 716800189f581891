"""The blackboard's grid, entries and agenda."""

import pytest
from msgspec.structs import replace

from engine.base.viewdata.main_view import BarRow, Bars, Blackboard, BlackboardEntry
from engine.base.viewdata.passages import Cause
from tests.widgets.main_view.support import inks_of, text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT, Viewport
from widgets.main_view.kinds import blackboard

ENTRIES = (
    BlackboardEntry(1, "r1c1 = 5", "board", 0, "given", cell=0, digit=5),
    BlackboardEntry(2, "r1c2 = 3", "guesser", 3, "assumed", cell=1, digit=3),
    BlackboardEntry(3, "r1c3 = 4", "naked", 2, "derived", (1,), cell=2, digit=4),
    BlackboardEntry(4, "r1c4 = 6", "naked", 2, "retracted", (3,), cell=3, digit=6),
    BlackboardEntry(5, "r9c9 ≠ 1", "checker", 4),
)
BOARD = Blackboard("Sudoku", ENTRIES, Bars("Agenda", (BarRow("naked", 50, "50", agent=2),)))


def test_entries_have_their_authors_colour_and_a_mark_for_their_status():
    picture = blackboard.draw(BOARD, 76, 12, DEFAULT_VIEWPORT)
    lines = text_lines(picture)
    assert lines[1].startswith(" 5  3? 4 │ ✗  ·  · │")
    assert "@2!" in inks_of(picture, "4") and inks_of(picture, "3?") == {"@3!"}
    assert "5 r9c9 ≠ 1 checker" in lines[1] and "✗4 r1c4 = 6 naked" in lines[2]
    assert {item.key for item in picture.items} == {"naked", *(entry.key for entry in ENTRIES)}


def test_a_trace_marks_and_lists_the_support():
    causes = (Cause(0, (0,), 0, thing="entry 1"), Cause(1, (2, 0), 1, thing="entry 3"))
    text = "\n".join(text_lines(blackboard.draw(BOARD, 76, 12, Viewport(causes=causes))))
    assert "[5] 3? 4" in text and "Support of entry 3" in text
    assert "1 1 r1c1 = 5" in text and "r1c2" not in text


@pytest.mark.parametrize("part", [BOARD, replace(BOARD, entries=(), beliefs=BOARD.agenda)])
def test_nothing_is_drawn_outside_the_pane(part):
    for width, height in ((2, 1), (29, 10), (50, 5), (76, 12), (196, 20)):
        picture = blackboard.draw(part, width, height, DEFAULT_VIEWPORT)
        assert len(picture.lines) <= height and all(line_cells(line) <= width for line in picture.lines)
        assert all(item.y < height and item.x + item.width <= width for item in picture.items)
