"""The table of replicas, and the list of merges below it."""

import pytest
from msgspec.structs import replace

from engine.base.viewdata.main_view import Convergence, ConvergenceMerge, ConvergenceRow
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT, Viewport
from widgets.main_view.kinds import convergence

MERGE = ConvergenceMerge("merge", 1_500_000, (("r1", 0, "remove 世界"), ("r2", 1, "add 世界")), "the add wins", True)
ROWS = (ConvergenceRow("r1", 0, "{}", (2, 0)), ConvergenceRow("r2", 1, "{世界\x1b}", (2, 1), differs=True))
PART = Convergence("or-set", ("r1", "r2"), ROWS, (MERGE,))
CROWD = Convergence(
    "or-set",
    tuple(f"r{number}" for number in range(40)),
    tuple(ConvergenceRow(f"r{number}", number, "x" * 200, (12_345,) * 40) for number in range(40)),
    (MERGE,) * 20,
)


def test_differences_and_conflicts_have_a_mark():
    picture = convergence.draw(PART, 76, 10, DEFAULT_VIEWPORT)
    assert [line.split() for line in text_lines(picture)[1:4]] == [
        ["clock", "r1", "r2", "value"],
        ["r1", "2", "0▾", "{}"],
        ["r2", "2", "1", "≠", "{世界�}"],
    ]
    assert text_lines(picture)[6] == "1.50s ! r1 remove 世界 and r2 add 世界 → the add wins"
    assert [convergence.owner_of(PART, item.key) for item in picture.items] == [0, 1, None]


def test_the_brief_form_has_only_the_values_and_the_conflicts():
    commuting = replace(MERGE, key="other", outcome="they commute", is_conflict=False)
    part = replace(PART, merges=(commuting, MERGE), is_brief=True)
    assert [" ".join(line.split()) for line in text_lines(convergence.draw(part, 76, 10, DEFAULT_VIEWPORT))] == [
        "or-set ≠ differs from r1",
        "replica value",
        "r1 {}",
        "r2 ≠ {世界�}",
        "",
        "Resolved conflicts, newest first",
        "1.50s r1 remove 世界 and r2 add 世界 → the add wins",
    ]


def test_an_outcome_that_does_not_fit_gets_its_own_line():
    assert text_lines(convergence.draw(PART, 40, 10, DEFAULT_VIEWPORT))[7].strip() == "→ the add wins"


def test_newer_merges_do_not_push_the_newest_conflict_out():
    commuting = [replace(MERGE, key=f"other {number}", is_conflict=False) for number in range(10)]
    picture = convergence.draw(replace(PART, merges=(*commuting, MERGE)), 76, 8, DEFAULT_VIEWPORT)
    assert [item.key for item in picture.items] == ["r1", "r2", "other 0", "other 1", "merge"]


def test_the_table_scrolls_to_the_selected_replica():
    picture = convergence.draw(CROWD, 76, 10, Viewport(selected="r30"))
    assert {"r29", "r30", "r31", "merge"} <= {item.key for item in picture.items}
    assert "35 more" in text_lines(picture)[0]


@pytest.mark.parametrize("part", [PART, CROWD, replace(PART, rows=(), merges=())])
@pytest.mark.parametrize("size", [(2, 1), (10, 3), (26, 6), (76, 12)])
def test_the_picture_fits(part, size):
    picture = convergence.draw(part, *size, DEFAULT_VIEWPORT)
    assert len(picture.lines) <= size[1]
    assert all(line_cells(line) <= size[0] for line in picture.lines)
