"""The grid of replicas by phases: exact lines for small grids, and size limits for any grid."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from engine.base.tone import Health, Tone
from engine.base.viewdata.main_view import Countdown, PhaseCell, PhaseGrid, PhaseRow
from tests.widgets.main_view.support import inks_of, text_lines
from widgets.kit.text import line_cells
from widgets.main_view.kinds.phases import view as phases

PHASES = ("pre", "prep", "comm", "exec")


def reached(votes: int, need: int = 3) -> tuple[PhaseCell | None, ...]:
    """Return the cells of a replica that has received `votes` votes for a request: prepares first, then commits."""
    if votes < 0:
        return (None,) * 4
    commits = max(0, min(need, votes - need))
    return (
        PhaseCell(1, 1),
        PhaseCell(min(need, votes), need),
        PhaseCell(commits, need),
        PhaseCell(int(commits == need), 1),
    )


def row(number: int, *votes: int, health: Health = Health.UP, note: str = "", need: int = 3) -> PhaseRow:
    """Return the row of a replica. Replica 0 is the primary."""
    cells = tuple(reached(count, need) for count in votes)
    return PhaseRow(number, f"r{number}", health, number == 0, note, cells)


def grid(*rows: PhaseRow, banner: str = "", tone: Tone = "warn") -> PhaseGrid:
    """Return a grid with as many requests as the first row has."""
    heads = tuple(f"seq {7 + index}" for index in range(len(rows[0].cells) if rows else 0))
    return PhaseGrid("view 0", PHASES, heads, rows, banner, tone)


FOUR = grid(row(0, 6, 2), row(1, 4, 0), row(2, 6, -1), row(3, -1, -1, health=Health.CRASHED))
LEGEND = "■ vote  □ vote missing  ♛ primary  · nothing received"


def large_grid(replicas: int, requests: int = 3) -> PhaseGrid:
    """Return a large grid in which each replica is one vote behind the previous one."""
    need = 2 * ((replicas - 1) // 3) + 1
    return grid(
        *(row(index, *(3 * need - index - need * r for r in range(requests)), need=need) for index in range(replicas))
    )


def drawn(part: PhaseGrid, width: int = 80, height: int = 9) -> list[str]:
    return text_lines(phases.draw(part, width, height))


def test_each_replica_has_its_votes_for_each_phase_of_each_request() -> None:
    assert drawn(FOUR) == [
        f"view 0   {LEGEND}",
        "      seq 7                 │ seq 8",
        "      pre  prep  comm  exec │ pre  prep  comm  exec",
        "r0 ♛  ■    ■■■   ■■■   ✓    │ ■    ■■□   □□□   □",
        "r1    ■    ■■■   ■□□   □    │ ■    □□□   □□□   □",
        "r2    ■    ■■■   ■■■   ✓    │ ·    ·     ·     ·",
        "r3 ✕  ·    ·     ·     ·    │ ·    ·     ·     ·",
    ]


def test_a_name_is_plain_and_health_is_a_glyph() -> None:
    picture = phases.draw(FOUR, 80, 20)
    assert inks_of(picture, "r2") == {"plain"}
    assert inks_of(picture, "♛") == {"warn"}
    assert inks_of(picture, "✕") == {"bad"}
    assert inks_of(picture, "■■■") == inks_of(picture, "■■") == {"good"}


def test_votes_for_a_large_quorum_are_counts() -> None:
    lines = drawn(grid(row(0, 12, need=67), row(1, 100, need=67), row(2, 134, need=67)))
    assert lines[3:] == [
        "r0 ♛ ■    12/67 0/67  □",
        "r1   ■    67✓   33/67 □",
        "r2   ■    67✓   67✓   ✓",
    ]


def test_wrong_votes_are_marked() -> None:
    cells = ((PhaseCell(1, 1), PhaseCell(1, 3, wrong=1), PhaseCell(2, 3, wrong=12), PhaseCell(0, 1, wrong=1)),)
    part = PhaseGrid("", PHASES, ("seq 7",), (PhaseRow(0, "r0", Health.BYZANTINE, False, "", cells),))
    picture = phases.draw(part, 80, 20)
    assert "✗ false vote" in text_lines(picture)[0]
    assert text_lines(phases.draw(part, 28, 4))[0] == "replicas   ✗ false vote"
    assert text_lines(picture)[3] == "r0 ☠ ■    ■□□✗  ■■□✗12 □✗"
    assert inks_of(picture, "✗12") == {"bad"}


def test_columns_do_not_move_as_votes_arrive() -> None:
    heads = {tuple(drawn(grid_with_votes(votes))[1:3]) for votes in range(0, 140, 7)}
    assert len(heads) == 1


def grid_with_votes(votes: int) -> PhaseGrid:
    """Return a grid of one replica with `votes` votes and a quorum of 67."""
    return grid(row(0, votes, need=67))


def test_a_view_change_is_the_first_line() -> None:
    part = grid(row(0, 6, note="view 0"), row(1, 6, note="view 1"), banner="view 0 → 1: 2 of 3 votes")
    lines = drawn(part, height=7)
    assert lines[0] == "! view 0 → 1: 2 of 3 votes"
    assert lines[4].endswith("✓     view 0")
    assert lines[5].endswith("✓     view 1")
    assert drawn(part, 30, 2)[0] == "! view 0 → 1: 2 of 3 votes"
    assert phases.draw(part, 80, 9).lines[0][0][1] == "warn!"


def test_the_newest_requests_are_at_the_right() -> None:
    rows = tuple(row(index, *range(9)) for index in range(4))
    lines = drawn(grid(*rows), 60, 10)
    assert lines[-6].split() == ["seq", "14", "│", "seq", "15"]
    assert phases.draw(grid(*rows), 60, 10).items[0].key == "seq 14"


def test_thirty_columns_and_five_lines_show_four_replicas() -> None:
    part = grid(*(row(index, 2, 1, 4, note="view 1") for index in range(4)))
    assert drawn(part, 30, 5) == [
        "     seq 9",
        "r0 ♛ ■  ■■■ ■□□ □   view 1",
        "r1   ■  ■■■ ■□□ □   view 1",
        "r2   ■  ■■■ ■□□ □   view 1",
        "r3   ■  ■■■ ■□□ □   view 1",
    ]


def test_shades_replace_votes_that_do_not_fit() -> None:
    part = grid(*(row(index, 201 + 60 * index, need=201, note="waits for a new view") for index in range(5)))
    lines = drawn(part, 30, 12)
    assert lines[-5:] == [
        "r0 ♛ ✓ ✓ □ □  waits for a new…",
        "r1   ✓ ✓ ░ □  waits for a new…",
        "r2   ✓ ✓ ▒ □  waits for a new…",
        "r3   ✓ ✓ ▓ □  waits for a new…",
        "r4   ✓ ✓ ✓ ✓  waits for a new…",
    ]
    assert "·░▒▓█ 0–100% of votes" in lines[1]


def test_many_replicas_are_counted_below_the_first_ones() -> None:
    lines = drawn(large_grid(301), 120, 12)
    assert [line.split()[0] for line in lines[3:-2]] == [f"r{index}" for index in range(7)]
    assert lines[-2].startswith("⋯ 294 more 294  294")
    assert lines[-2].endswith("have finished the phase")
    assert lines[-1].strip() == "all up"


def test_hidden_replicas_are_counted_by_finished_phase() -> None:
    rows = [row(index, 3 if index % 2 else 1) for index in range(40)]
    lines = drawn(grid(*rows), 80, 12)
    shown = len([line for line in lines if re.match(r"r\d", line)])
    assert lines[-2].split()[:7] == ["⋯", str(40 - shown), "more", str(40 - shown), str((41 - shown) // 2), "0", "0"]


def test_the_primary_and_unhealthy_replicas_stay_visible() -> None:
    rows = [row(index, 3) for index in range(1, 40)]
    rows[20] = row(21, -1, health=Health.CRASHED)
    rows.append(PhaseRow(40, "r40", Health.UP, True, "view 40", (reached(3),)))
    lines = drawn(grid(*rows), 80, 12)
    assert [line.split()[0] for line in lines[3:-2]] == ["r1", "r2", "r3", "r4", "r5", "r21", "r40"]
    unhealthy = [row(index, -1, health=Health.CRASHED if index % 2 else Health.BYZANTINE) for index in range(40)]
    assert re.search(r"✕ \d+ crashed ☠ \d+ byzantine", drawn(grid(*unhealthy), 80, 12)[-1])


def test_a_request_can_be_clicked_in_all_its_lines() -> None:
    items = phases.draw(FOUR, 80, 9).items
    assert {item.y for item in items if item.key == "seq 8"} == set(range(1, 7))
    assert {(item.x, item.width) for item in items if item.key == "seq 7"} == {(6, 21)}
    assert {(item.x, item.width) for item in items if item.key == "seq 8"} == {(30, 21)}


def test_grids_without_replicas_requests_or_phases_are_drawn() -> None:
    assert drawn(PhaseGrid("PBFT", PHASES, (), ())) == ["PBFT", "no replicas yet"]
    assert drawn(PhaseGrid("PBFT", PHASES, (), FOUR.rows), 30, 10) == ["PBFT", "r0 ♛", "r1", "r2", "r3 ✕"]
    assert drawn(PhaseGrid("", (), ("seq 7",), FOUR.rows))[-1] == "r3 ✕"
    short = PhaseGrid("", PHASES, ("seq 7", "seq 8"), (PhaseRow(0, "r0", Health.UP, False, "", ((PhaseCell(1, 1),),)),))
    assert drawn(short)[-1].split() == ["r0", "■", "·", "·", "·", "│", "·", "·", "·", "·"]


def test_the_natural_width_shows_everything() -> None:
    part = grid(*(row(index, *range(9), note="waits for a new view") for index in range(4)), banner="a view change")
    width = phases.natural_width(part, 12)
    lines = drawn(part, width, 12)
    assert not any("⋯" in line or "…" in line for line in lines)
    assert "♛ primary" in lines[1]
    assert phases.natural_width(PhaseGrid("", (), (), ()), 3) >= phases.MIN_WIDTH


WORDS = st.text(max_size=16) | st.sampled_from(
    ["seq 124", "prepare", "waits for a new view, 2 of 3", "漢字", "\x1b[1m"]
)
CELLS = st.none() | st.builds(PhaseCell, st.integers(-1, 300), st.integers(-1, 300), st.integers(-1, 20))
ROWS = st.builds(
    PhaseRow,
    st.integers(-1, 400),
    WORDS,
    st.sampled_from(Health),
    st.booleans(),
    WORDS,
    st.lists(st.lists(CELLS, max_size=5).map(tuple), max_size=6).map(tuple),
    st.sampled_from(["plain", "good", "bad", "warn", "accent", "dim"]),
)
GRIDS = st.builds(
    PhaseGrid,
    WORDS,
    st.lists(WORDS, max_size=5).map(tuple),
    st.lists(WORDS, max_size=8).map(tuple),
    st.lists(ROWS, max_size=20).map(tuple),
    WORDS,
    st.sampled_from(["plain", "good", "bad", "warn", "accent", "dim"]),
)
SIZES = {"width": st.integers(-1, 200), "height": st.integers(-1, 45)}


def assert_fits(part: PhaseGrid, width: int, height: int) -> None:
    """Assert that the lines and the selectable items are inside `width` by `height` cells."""
    lines = phases.draw(part, width, height).lines
    assert len(lines) <= max(0, height)
    assert all(line_cells(line) <= width for line in lines)
    for item in phases.draw(part, width, height).items:
        assert 0 <= item.y < len(lines)
        assert 0 <= item.x < item.x + item.width <= width
    assert phases.natural_width(part, height) >= phases.MIN_WIDTH


@pytest.mark.integration
@given(part=GRIDS, **SIZES)
def test_any_grid_fits_any_size(part: PhaseGrid, width: int, height: int) -> None:
    assert_fits(part, width, height)


@pytest.mark.integration
@given(replicas=st.integers(4, 301), requests=st.integers(1, 20), **SIZES)
def test_any_number_of_replicas_and_requests_fits_any_size(
    replicas: int, requests: int, width: int, height: int
) -> None:
    part = large_grid(replicas, requests)
    assert_fits(part, width, height)
    if width >= 30 and height >= 5:
        lines = drawn(part, width, height)
        shown = sum(bool(re.match(r"r\d+ ", line + " ")) for line in lines)
        hidden = [int(match[1]) for line in lines if (match := re.match(r"⋯ ?(\d+)( more|(?!.*seq))", line))]
        assert shown + sum(hidden) == replicas
        keys = {item.key for item in phases.draw(part, width, height).items}
        assert 1 <= len(keys) <= requests


def test_a_tall_pane_spaces_the_replicas_whether_or_not_there_is_a_banner() -> None:
    for part in (FOUR, grid(*FOUR.rows, banner="view change")):
        for height, step in ((11, 1), (12, 2)):
            rows = [y for y, line in enumerate(drawn(part, height=height)) if re.search(r"\br\d\b", line)]
            assert rows == list(range(rows[0], rows[0] + 4 * step, step))


def test_abbreviated_phases_can_be_told_apart() -> None:
    rows = tuple(row(index, 6, note="→ view 1") for index in range(4))
    part = PhaseGrid("view 0", ("pre-prep", "prepare", "commit", "exec"), ("seq 7",), rows)
    assert ["pp", "pre", "com", "ex"] in [line.split() for line in drawn(part, 40)]


@pytest.mark.parametrize(
    ("width", "legend"),
    [(78, "━╸─ timer  ■ vote  □ missing"), (90, "━╸─ view-change timer  ■ vote  □ vote missing")],
)
def test_the_legend_beside_a_banner_is_shortened_to_name_missing_votes(width, legend) -> None:
    rows = [replace(row(number, 2), timer=Countdown(500_000, 1_000_000)) for number in range(4)]
    lines = text_lines(phases.draw(grid(*rows, banner="view 0 → 1: 2 of 3 votes for r1"), width, 7))
    assert lines[0].startswith(f"! view 0 → 1: 2 of 3 votes for r1   {legend}")
