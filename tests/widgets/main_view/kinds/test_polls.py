"""The table of polls and their outcomes."""

from engine.base.viewdata.main_view import MatrixCell, Poll, Polls
from scenarios.launch import launch
from scenarios.paxos.screen import main_view
from tests.widgets.main_view.support import text_lines
from widgets.kit.viewport import DEFAULT_VIEWPORT
from widgets.main_view import layout
from widgets.main_view.kinds import polls

LEGEND = (MatrixCell("·", "not asked", "dim"), MatrixCell("●", "yes", "good"), MatrixCell("✕", "no", "bad"))
PART = Polls(
    "ballots",
    ("a-1", "a-2", "a-3"),
    (
        Poll("slot 1", "p-1 1", bytes([2, 2, 0]), "preempted", "bad", 0),
        Poll("slot 1", "p-2 2", bytes([1, 1, 1]), "tea is chosen", "good", 1),
        Poll("slot 2", "p-1 1", bytes([1, 0, 0]), "1 of 2", agent=0),
    ),
    LEGEND,
)


def drawn(part: Polls, width: int, height: int) -> list[str]:
    return text_lines(polls.draw(part, width, height, DEFAULT_VIEWPORT))


def test_each_poll_has_a_row_and_each_voter_a_column() -> None:
    assert drawn(PART, 60, 5) == [
        "ballots                             · not asked  ● yes  ✕ no",
        "               a-1 a-2 a-3",
        "slot 1  p-1 1  ✕   ✕   ·     preempted",
        "        p-2 2  ●   ●   ●     tea is chosen",
        "slot 2  p-1 1  ●   ·   ·     1 of 2",
    ]


def test_the_latest_polls_are_shown_and_the_first_names_its_group() -> None:
    lines = drawn(PART, 60, 4)
    assert lines[1].startswith("⋯ earlier")
    assert lines[2].startswith("slot 1  p-2 2")


def test_too_many_voters_are_shown_as_counts() -> None:
    votes = bytes([1] * 300 + [2] * 100)
    part = Polls("ballots", tuple(map(str, range(400))), (Poll("slot 1", "p-1", votes, "chosen"),), LEGEND)
    assert drawn(part, 60, 4)[2] == "slot 1  p-1  ✕ 100 ● 300   chosen"


def test_a_narrow_table_keeps_voter_numbers_and_the_legend_entries_in_use() -> None:
    part = Polls("votes of all of them", ("v1", "v2", "v3"), (Poll("slot 10", "p-1 1", bytes([2, 2, 1]), ""),), LEGEND)
    assert drawn(part, 36, 3) == ["votes of all of them     ● yes  ✕ no", "               v123", "slot 10  p-1 1  ✕✕●"]


def test_groups_are_selectable() -> None:
    picture = polls.draw(PART, 60, 6, DEFAULT_VIEWPORT)
    assert [(item.y, item.key) for item in picture.items] == [(2, "slot 1"), (4, "slot 2")]


def test_the_table_fits_any_size() -> None:
    for width, height in ((36, 3), (40, 6), (120, 20)):
        lines = polls.draw(PART, width, height, DEFAULT_VIEWPORT).lines
        assert len(lines) <= height
        assert all(sum(len(text) for text, _ in line) <= width for line in lines)


def test_the_sequence_diagram_is_shown_below_only_with_enough_lanes() -> None:
    parts = main_view(launch("paxos", {}, 1)).parts
    texts = ["".join(text for line in layout.compose(parts, 60, rows).lines for text, _ in line) for rows in (12, 18)]
    assert ["Sequence diagram" in text for text in texts] == [False, True]
