"""The bars of resources, divided among their holders."""

from msgspec.structs import replace

from engine.base.viewdata.main_view import Allocation, AllocationRow, Allocations, Countdown, Wait
from tests.widgets.main_view.support import text_lines
from widgets.kit.text import line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view.kinds import allocations

CPU = AllocationRow(
    "cpu", (Allocation(0, "p0", 0.5, "2"), Allocation(1, "p1", 0.25, "1", is_down=True)), 0.75, "3/4", "p2", key="cpu"
)


def draw(rows, width, height):
    return allocations.draw(Allocations("resources", tuple(rows)), width, height, DEFAULT_VIEWPORT)


def test_a_bar_shows_each_holder_and_what_is_free():
    picture = draw([CPU], 49, 3)
    assert text_lines(picture)[1:] == [f"cpu   p0: 2 {'█' * 13} ✕ p1: 1 ▒{'·' * 10} 3/4", "     queue: p2"]
    assert [item.key for item in picture.items] == ["cpu"]


def test_a_low_pane_has_the_queue_beside_the_bar_and_counts_hidden_rows():
    title, row = text_lines(draw([CPU, CPU, CPU], 49, 2))
    assert "⋯ 2 more" in title and row.endswith("3/4 queue: p2")


def test_a_lease_counts_down_beside_the_queue_or_else_below_it():
    row = replace(CPU, waits=(Wait(("lease of p1 ends in", "lease"), Countdown(2_000_000, 4_000_000)),))
    assert text_lines(draw([row], 60, 6))[3] == "     queue: p2  ! lease of p1 ends in ━━━━────   2.0 s"
    assert text_lines(draw([row], 36, 6))[3:5] == ["     queue: p2", "     ! lease ━━━━────   2.0 s"]


def test_a_wide_name_takes_two_cells_for_each_character():
    picture = draw([AllocationRow("計算機", (), 0.0, "0/1")], 30, 3)
    assert text_lines(picture)[1].startswith("計算機  ·")
    assert line_cells(picture.lines[1]) == 30
