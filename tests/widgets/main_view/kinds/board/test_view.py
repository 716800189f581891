"""The task board: exact lines for small boards, and size limits for any board."""

import math
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.viewdata.main_view import Board, BoardBid, BoardTask
from tests.widgets.main_view.support import inks_of, text_lines
from widgets.kit.text import line_cells
from widgets.main_view.kinds.board import view as board
from widgets.main_view.shared.meter import bar

OPEN = BoardTask(
    id="task-31",
    about="weld, size 4",
    state="bidding",
    bids=(
        BoardBid(2, "c-2", "best", 6.2),
        BoardBid(5, "c-5", "open", 8.0),
        BoardBid(4, "c-4", "late", 7.0, "after the deadline"),
        BoardBid(1, "c-1", "refused", text="cannot weld"),
        BoardBid(7, "c-7", "refused", text="cannot weld"),
        BoardBid(8, "c-8", "refused", text="busy"),
    ),
    tone="accent",
    note="closes in 0.4s",
)
AWARDED = BoardTask(
    id="task-32",
    about="paint, size 2",
    state="awarded",
    bids=(BoardBid(3, "c-3", "won", 3), BoardBid(9, "c-9", "lost", 4)),
    winner=3,
    winner_name="c-3",
    progress=0.58,
    lease=0.2,
    lease_text="0.9s",
)


def done(number: int) -> BoardTask:
    winner = number % 9
    bids = (BoardBid(winner, f"c-{winner}", "won", 2.5),)
    return BoardTask(f"task-{number}", "drill", "done", bids, "good", winner, f"c-{winner}", note="in 1.2s")


def drawn(part: Board, width: int = 60, height: int = 20) -> list[str]:
    return text_lines(board.draw(part, width, height))


def test_a_task_has_a_heading_and_a_bar_per_bid() -> None:
    assert drawn(Board("Tasks", (OPEN,), 1, "s")) == [
        "Tasks   1 open, 0 closed   bids in s: the lowest wins",
        "▸ task-31  bidding  weld, size 4  closes in 0.4s",
        "    c-2 ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇     6.2 s  best",
        "    c-5 ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇ 8.0 s",
        "    c-4 ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇   7.0 s  late  after the deadline",
        "    c-1 c-7 refused: cannot weld",
        "    c-8 refused: busy",
    ]


def test_a_winner_has_a_line_with_its_progress_and_lease() -> None:
    assert drawn(Board("Tasks", (AWARDED,), 1))[1:] == [
        "· task-32  awarded  paint, size 2",
        "  └ c-3 ▓▓▓▓▓▓▓░░░░░  58% ! lease ▇▁▁▁▁▁ 0.9s",
        "    c-3 ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇       3  won ✓",
        "    c-9 ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇ 4  lost",
    ]


def test_names_are_plain_and_a_low_lease_is_a_warning() -> None:
    picture = board.draw(Board("Tasks", (OPEN, AWARDED), 2), 200, 20)
    assert inks_of(picture, "c-2") == {"plain"}
    assert inks_of(picture, "0.9s") == {"warn"}
    long_lease = BoardTask("t", "", "awarded", winner=1, winner_name="c-1", lease=0.31, lease_text="9s")
    picture = board.draw(Board("Tasks", (long_lease,), 1), 80, 20)
    assert inks_of(picture, "9s") == {"plain"}
    assert text_lines(picture)[2] == "  └ c-1   lease ▇▇▁▁▁▁ 9s"


def test_a_winner_that_has_not_started_has_a_line_too() -> None:
    task = BoardTask("t", "weld", "awarded", winner=1)
    assert drawn(Board("Tasks", (task,), 1))[2] == "  └ agent 1 assigned"


def test_a_note_that_does_not_fit_goes_below_the_heading() -> None:
    lines = drawn(Board("Tasks", (OPEN,), 1), 40)
    assert lines[1:3] == ["▸ task-31 bidding weld, size 4", "  closes in 0.4s"]


def test_a_description_that_does_not_fit_goes_below_the_heading() -> None:
    task = BoardTask("task-31", "weld, size 4, deadline 12s", "announced", note="no answer so far")
    assert drawn(Board("Tasks", (task,), 1), 30)[1:] == [
        "· task-31 announced",
        "  weld, size 4, deadline 12s",
        "  no answer so far",
    ]


def test_a_small_board_shows_the_newest_tasks_and_counts_the_rest() -> None:
    part = Board("Tasks", (OPEN, AWARDED, *map(done, range(30, 10, -1))), 22)
    assert drawn(part, 30, 5) == [
        "Tasks   2 open, 20 closed",
        "▸ task-31 bidding weld, size 4",
        "· task-32 awarded c-3 ! lease…",
        "✓ task-30 done    drill",
        "⋯ 19 more, all closed",
    ]


def test_a_task_keeps_its_slot_when_other_tasks_change() -> None:
    def positions(*tasks: BoardTask) -> list[tuple[int, int]]:
        return [(item.x, item.y) for item in board.draw(Board("", tasks, 3), 110, 7).items if item.key == "task-5"]

    assert positions(OPEN, AWARDED, done(5)) == positions(done(7), OPEN, done(5)) == [(0, 6)]


def test_an_old_open_task_stays_visible() -> None:
    lines = drawn(Board("Tasks", (*map(done, range(60, 40, -1)), AWARDED), 40), 60)
    assert lines[0] == "Tasks   1 open, 20 closed, 40 total   bids: the lowest wins"
    assert lines[-3:] == [
        "✓ task-49  done     drill             c-4 bid 2.5  in 1.2s",
        "· task-32  awarded  paint, size 2     c-3 ! lease 0.9s",
        "⋯ 8 more, all closed",
    ]


def test_closed_tasks_that_are_not_shown_count_as_well() -> None:
    assert drawn(Board("Tasks", (AWARDED, done(5)), 40, closed=38))[0].startswith("Tasks   2 open, 38 closed   bids")


def test_the_winning_bid_stays_when_bids_are_hidden() -> None:
    bids = tuple(BoardBid(index, f"a-{index}", "won" if index == 9 else "lost", 10 + index) for index in range(20))
    refused = tuple(BoardBid(index, f"a-{index}", "refused", text="busy") for index in range(20, 23))
    task = BoardTask("t", "weld", "awarded", bids + refused)
    lines = drawn(Board("Tasks", (task,), 1), 60, 6)
    assert [line.split()[0] for line in lines[2:]] == ["a-0", "a-1", "a-9", "⋯"]
    assert lines[-1].strip() == "⋯ 17 more bids, 3 refused"


def test_a_single_line_holds_both_the_best_bid_and_the_hidden_count() -> None:
    lines = drawn(Board("Tasks", (OPEN,), 1), 60, 3)
    assert lines[2] == "    c-2 ▇▇▇▇▇▇▇▇▇▇▇▇     6.2  best  ⋯ 2 more bids, 3 refused"


def test_many_refusals_are_counted() -> None:
    bids = tuple(BoardBid(index, f"a-{index}", "refused", text="cannot weld") for index in range(40))
    lines = drawn(Board("Tasks", (BoardTask("t", "weld", "bidding", bids),), 1), 60)

    shown = sum(word.startswith("a-") for word in lines[2].split())
    assert f"⋯ {40 - shown} more refused: cannot weld" in lines[2]


def test_only_the_first_of_many_tasks_show_their_bids() -> None:
    bids = tuple(BoardBid(index, f"a-{index}", "best" if not index else "open", 10 + index) for index in range(9))
    part = Board(
        "Lots", tuple(BoardTask(f"t-{index}", "lot", "bidding", bids) for index in range(300)), 1000, rising=True
    )
    lines = drawn(part, 60, 20)
    assert lines[0] == "Lots   300 open, 0 closed, 1,000 total"
    assert lines[2].split()[0] == "a-0"
    assert lines[6].strip() == "⋯ 5 more bids"
    assert lines[9] == "· t-3    bidding  lot               best a-0 10  9 bids"
    assert lines[-1] == "⋯ 287 more, all open"


def test_a_status_part_that_does_not_fit_is_dropped_whole() -> None:
    lots = Board("Lots", (BoardTask("t", "lot", "bidding", (BoardBid(0, "a-0", "best", 0.94),)),), 1)
    assert drawn(lots, 48, 2)[1] == "· t bidding lot             best a-0 0.94  1 bid"
    assert drawn(lots, 47, 2)[1] == "· t bidding lot             best a-0 0.94"


def test_the_title_says_which_bid_wins() -> None:
    assert drawn(Board("Lots", (OPEN,), 1, "coins", rising=True))[0].endswith("bids in coins: the highest wins")


def test_tasks_continue_in_the_next_column() -> None:
    part = Board("Tasks", (OPEN, AWARDED, done(2), done(1)), 4)
    positions = {item.key: (item.x, item.y) for item in reversed(board.draw(part, 110, 7).items)}
    assert positions == {"task-31": (0, 1), "task-32": (0, 5), "task-2": (0, 6), "task-1": (56, 1)}


def test_every_line_of_a_task_can_be_clicked() -> None:
    part = Board("Tasks", (OPEN, AWARDED), 2)
    items = board.draw(part, 60, 20).items
    assert [item.key for item in items if item.y in (1, 6, 7)] == ["task-31", "task-31", "task-32"]
    assert all(item.x >= 0 and item.x + item.width <= 60 for item in items)


def test_an_empty_board_has_a_placeholder() -> None:
    assert drawn(Board("Tasks", (), 0)) == ["Tasks   0 open, 0 closed   bids: the lowest wins", "no tasks yet"]
    assert drawn(Board("Tasks", (), 7))[1] == "⋯ 7 tasks, none of them open"
    assert board.draw(Board("Tasks", (), 0), 60, 20).items == []


@pytest.mark.parametrize(
    ("bids", "expected"),
    [
        ((1.0, 2.0), ["1", "2"]),
        ((1.5, 2.0), ["1.5", "2.0"]),
        ((1.25, 1234.0), ["1.25", "1,234.00"]),
        ((12345.6, 2.0), ["12,346", "2"]),
        ((1e9, 2.0), ["1e+09", "2"]),
        ((math.nan, math.inf, -math.inf, 0.001), ["?", "∞", "-∞", "0.001"]),
        ((None, 3.0), ["–", "3"]),
    ],
)
def test_amounts_have_as_many_decimals_as_they_need(bids: tuple[float | None, ...], expected: list[str]) -> None:
    task = BoardTask(
        "t", "", "bidding", tuple(BoardBid(index, "a", "open", amount) for index, amount in enumerate(bids))
    )
    assert [line.split()[-1] for line in drawn(Board("", (task,), 1))[2:]] == expected


def test_only_zero_is_an_empty_bar_and_only_one_a_full_bar() -> None:
    assert bar(0.0, 4) == ("", "░░░░")
    assert bar(0.001, 4) == ("▓", "░░░")
    assert bar(0.5, 4) == ("▓▓", "░░")
    assert bar(0.999, 4) == ("▓▓▓", "░")
    assert bar(1.0, 4) == ("▓▓▓▓", "")
    assert bar(math.nan, 2) == bar(None, 2) == ("", "░░")
    assert bar(7.0, -3) == bar(0.5, 0) == ("", "")


WORDS = st.text(max_size=20) | st.sampled_from(
    ["weld", "a very long thing to say of a task", "漢字の仕事", "\n\t", "e\u0301"]
)
SHARES = st.none() | st.floats()
BIDS = st.builds(
    BoardBid,
    st.integers(-2, 300),
    WORDS,
    st.sampled_from(["open", "best", "won", "lost", "refused", "late"]),
    SHARES,
    WORDS,
)
TASKS = st.builds(
    BoardTask,
    WORDS,
    WORDS,
    WORDS | st.sampled_from(["done", "bidding", "awarded", "expired"]),
    st.lists(BIDS, max_size=12).map(tuple),
    st.sampled_from(["plain", "good", "bad", "warn", "accent", "dim"]),
    st.integers(-1, 300),
    WORDS,
    SHARES,
    SHARES,
    WORDS,
    WORDS,
)
BOARDS = st.builds(Board, WORDS, st.lists(TASKS, max_size=30).map(tuple), st.integers(0, 2000), WORDS, st.booleans())


@pytest.mark.integration
@given(BOARDS, st.integers(-1, 200), st.integers(-1, 45))
def test_any_board_fits_any_size(part: Board, width: int, height: int) -> None:
    lines = board.draw(part, width, height).lines
    assert len(lines) <= max(0, height)
    assert all(line_cells(line) <= width for line in lines)
    for item in board.draw(part, width, height).items:
        assert 0 <= item.y < len(lines)
        assert 0 <= item.x < item.x + item.width <= width


@pytest.mark.integration
@given(st.integers(0, 300), st.integers(0, 300), st.integers(30, 190), st.integers(3, 40))
def test_every_task_is_drawn_or_counted(open_count: int, closed_count: int, width: int, height: int) -> None:
    tasks = [BoardTask(f"o-{index}", "weld", "bidding", OPEN.bids) for index in range(open_count)]
    tasks += [BoardTask(f"c-{index}", "weld", "done") for index in range(closed_count)]
    part = Board("Tasks", tuple(tasks), len(tasks))
    keys = {item.key for item in board.draw(part, width, height).items}
    lines = drawn(part, width, height)
    summary = re.search(r"⋯ ([\d,]+) more(, all|:|$)", lines[-1])
    counted = int(summary[1].replace(",", "")) if summary else 0
    assert len(keys) + counted == open_count + closed_count
