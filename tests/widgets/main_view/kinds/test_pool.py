"""The worker pool: exact lines for small pools, and size limits for any pool."""

import math
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.tone import Health
from engine.base.viewdata.main_view import Pool, PoolWorker
from tests.widgets.main_view.support import inks_of, text_lines
from widgets.kit.text import line_cells
from widgets.main_view.kinds import pool

WORKERS = (
    PoolWorker(1, "w-1", Health.UP, 0.6, "3 tasks", 0.4),
    PoolWorker(2, "w-2", Health.UP, 1.0, "5 tasks", 0.2),
    PoolWorker(3, "w-3", Health.SLOW, 1.0, "5 tasks", 8.1, True),
    PoolWorker(4, "w-4", Health.STARTING, 0.0, "starts in 1.2s"),
    PoolWorker(5, "w-5", Health.DRAINING, 0.3, "2 left", 0.1),
    PoolWorker(6, "w-6", Health.CRASHED, 0.0, "", 12.1, True),
)
SMALL = Pool("Scaling", WORKERS, 31, 40, 6, 7)


def large_pool(workers: int, teams: int = 0) -> Pool:
    """Return a pool in which every seventh worker has crashed."""
    members = []
    for index in range(workers):
        health = Health.CRASHED if index % 7 == 6 else Health.UP
        team = f"team {index * teams // workers}" if teams else ""
        members.append(PoolWorker(index, f"w-{index}", health, (index % 5) / 4, f"{index % 5} tasks", 0.5, group=team))
    return Pool("Scaling", tuple(members), 3, 10, workers, workers)


def drawn(part: Pool, width: int = 80, height: int = 12) -> list[str]:
    return text_lines(pool.draw(part, width, height))


def test_a_pool_shows_its_size_its_queue_and_a_tile_per_worker() -> None:
    assert drawn(SMALL, 90) == [
        "Scaling   desired 7 ┈┈ pool 6 (1 short)   queue ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▁▁▁▁ 31",
        "● 2 up  ◐ 1 slow  ✕ 1 crashed  ◌ 1 starting  ▽ 1 draining  ? 2 suspected  φ suspicion",
        "w-1 ●  ▓▓▓▓▓░░░ 3 tasks  φ 0.4    w-2 ●  ▓▓▓▓▓▓▓▓ 5 tasks  φ 0.2",
        "w-3 ◐? ▓▓▓▓▓▓▓▓ 5 tasks  φ 8.1    w-4 ◌  starts in 1.2s",
        "w-5 ▽  ▓▓░░░░░░ 2 left   φ 0.1    w-6 ✕? crashed           φ 12.1",
    ]


def test_workers_have_their_own_colour_and_their_health_is_a_glyph() -> None:
    picture = pool.draw(SMALL, 100, 12)
    assert inks_of(picture, "w-3") == {"@3"}
    assert inks_of(picture, "▓▓▓▓▓") == {"@1"}
    assert inks_of(picture, "✕") == {"bad"}
    assert inks_of(picture, "?") == {"warn"}
    assert inks_of(picture, "φ 8.1") == {"warn"}
    assert inks_of(picture, "φ 0.4") == {"dim"}


def test_notes_are_above_the_workers() -> None:
    part = Pool("Scaling", WORKERS, 1, 4, 6, 6, (("sheds low priority: saturated", "warn"), ("calm", "good")))
    assert drawn(part, 100)[2:4] == ["! sheds low priority: saturated", "✓ calm"]
    noisy = Pool("Scaling", WORKERS, 1, 4, 6, 6, (("one", "warn"), ("two", "warn"), ("three", "warn")))
    assert drawn(noisy, 100, 8)[2:4] == ["! one", "⋯ 2 more notes"]


@pytest.mark.parametrize(
    ("queue", "scale", "end"),
    [
        (0, 40, "queue ▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁ 0"),
        (1, 40, "queue ▇▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁ 1"),
        (40, 40, "queue ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇ 40"),
        (41, 40, "queue ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇ ! 41"),
        (0, 0, "queue ▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁▁ 0"),
        (5, 0, "queue ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇ ! 5"),
    ],
)
def test_the_queue_is_a_bar_that_warns_when_it_is_over_full(queue: int, scale: int, end: str) -> None:
    assert drawn(Pool("", WORKERS, queue, scale, 6, 6))[0] == f"desired 6 ┈┈ pool 6   {end}"


def test_the_pool_says_whether_it_is_short_or_over() -> None:
    assert "pool 9 (2 over)" in drawn(Pool("", WORKERS, 0, 1, 9, 7))[0]
    assert inks_of(pool.draw(Pool("", WORKERS, 0, 1, 9, 7), 80, 9), "9") == {"warn!"}


def test_thirty_columns_and_five_lines_show_every_worker() -> None:
    assert drawn(SMALL, 30, 5) == [
        "pool 6 of 7  queue ▇▇▇▇▇▇▁▁ 31",
        "● 2 up  ◐ 1 slow ⋯",
        "w-1 ●  ▓▓▓░░  w-2 ●  ▓▓▓▓▓",
        "w-3 ◐? ▓▓▓▓▓  w-4 ◌",
        "w-5 ▽  ▓▓░░░  w-6 ✕?",
    ]


def test_teams_are_rows_with_headings() -> None:
    assert drawn(large_pool(20, 3), 64, 12)[2:] == [
        "team 0 6/7  w-0  ● ░░░░░  w-1  ● ▓░░░░  w-2  ● ▓▓░░░",
        "            w-3  ● ▓▓▓▓░  w-4  ● ▓▓▓▓▓  w-5  ● ░░░░░",
        "            w-6  ✕",
        "team 1 6/7  w-7  ● ▓▓░░░  w-8  ● ▓▓▓▓░  w-9  ● ▓▓▓▓▓",
        "            w-10 ● ░░░░░  w-11 ● ▓░░░░  w-12 ● ▓▓░░░",
        "            w-13 ✕",
        "team 2 6/6  w-14 ● ▓▓▓▓▓  w-15 ● ░░░░░  w-16 ● ▓░░░░",
        "            w-17 ● ▓▓░░░  w-18 ● ▓▓▓▓░  w-19 ● ▓▓▓▓▓",
    ]


def test_teams_that_do_not_fit_are_merged() -> None:
    lines = drawn(large_pool(60, 30), 60, 8)
    assert lines[1].startswith("teams merged  ·░▒▓█ 52 up")
    assert len(pool.draw(large_pool(60, 30), 60, 8).items) == 60


def test_workers_without_a_team_have_their_own_heading() -> None:
    part = Pool("", (*WORKERS[:1], PoolWorker(9, "w-9", Health.UP, 0.5, group="red")), 0, 1, 2, 2)
    assert [line.split()[0] for line in drawn(part, 80, 6)[2:]] == ["none", "red"]


def test_hundreds_of_workers_have_a_cell_each() -> None:
    lines = drawn(large_pool(200), 80, 12)
    assert lines[1] == "·░▒▓█ 172 up, 0–100% load  ✕ 28 crashed"
    assert lines[2].startswith("w-0    · ░ ▒ ▓ █ · ✕ ▒")
    assert len(pool.draw(large_pool(200), 80, 12).items) == 200
    tens = drawn(large_pool(600), 80, 12)
    assert tens[2].startswith("w-0    ·░▒▓█·✕▒▓█ ·░▒✕█·░▒▓█ ")
    assert len(pool.draw(large_pool(600), 80, 12).items) == 600


def test_a_suspected_worker_is_marked_in_its_cell_too() -> None:
    workers = tuple(PoolWorker(index, f"w-{index}", Health.UP, 0.5, suspected=index == 3) for index in range(200))
    picture = pool.draw(Pool("", workers, 0, 1, 200, 200), 100, 8)
    assert "▒ ▒ ▒ ? ▒" in text_lines(picture)[2]


def test_workers_that_do_not_fit_are_counted() -> None:
    assert drawn(large_pool(600), 30, 5)[-1] == "⋯ 540 more"
    assert drawn(large_pool(600), 30, 2)[-1] == "⋯ 600 more"


def test_a_worker_can_be_clicked_where_its_tile_is() -> None:
    items = pool.draw(SMALL, 90, 12).items
    assert [item.key for item in items] == [worker.name for worker in WORKERS]
    assert (items[1].y, items[1].x, items[1].width) == (2, 34, 31)
    lines = drawn(SMALL, 90, 12)
    assert all(lines[item.y][item.x :].startswith(item.key) for item in items)


def test_a_cell_can_be_clicked_too() -> None:
    for width in (40, 80, 120):
        part = large_pool(600)
        lines = drawn(part, width, 20)
        for item in pool.draw(part, width, 20).items:
            number = int(item.key[2:])
            assert lines[item.y][item.x] == ("✕" if number % 7 == 6 else "·░▒▓█"[number % 5])


def test_an_empty_pool_has_a_placeholder() -> None:
    part = Pool("Scaling", (), 2, 4, 0, 3)
    assert drawn(part)[1:] == ["no workers yet"]
    assert drawn(part, 30, 5) == ["Scaling   pool 0 of 3  queue 2", "no workers yet"]
    assert pool.draw(part, 80, 5).items == []


def test_suspicion_is_formatted_briefly() -> None:
    suspicions = (0.0, 99.94, 1e9, -1e9, math.inf, math.nan, None)
    workers = tuple(
        PoolWorker(index, f"w-{index}", Health.UP, 0.5, "", suspicion) for index, suspicion in enumerate(suspicions)
    )
    lines = drawn(Pool("", workers, 0, 1, 7, 7), 40, 12)[-7:]
    assert [line.split("░")[-1].strip() for line in lines] == ["φ 0.0", "φ 99.9", "φ >99", "φ <0", "φ >99", "", ""]


def test_the_natural_width_shows_everything() -> None:
    for part in (SMALL, large_pool(20, 3), large_pool(40)):
        width = pool.natural_width(part, 12)
        assert not any("⋯" in line or "…" in line for line in drawn(part, width, 12))
        assert len(pool.draw(part, width, 12).items) == len(part.workers)
    assert pool.natural_width(Pool("", (), 0, 0, 0, 0), 3) >= pool.MIN_WIDTH


WORDS = st.text(max_size=16) | st.sampled_from(["w-1", "starts in 1.2s", "a rather long name", "漢字", "\x1b[1m"])
SHARES = st.floats()
ANY_WORKER = st.builds(
    PoolWorker,
    st.integers(-1, 700),
    WORDS,
    st.sampled_from(Health),
    SHARES,
    WORDS,
    st.none() | SHARES,
    st.booleans(),
    st.just("") | st.sampled_from(["red", "blue", "a team with a long name", "漢"]),
)
POOLS = st.builds(
    Pool,
    WORDS,
    st.lists(ANY_WORKER, max_size=30).map(tuple),
    st.integers(-5, 10**12),
    st.integers(-5, 100),
    st.integers(-5, 10**6),
    st.integers(-5, 10**6),
    st.lists(st.tuples(WORDS, st.sampled_from(["plain", "warn"])), max_size=6).map(tuple),
)
SIZES = {"width": st.integers(-1, 200), "height": st.integers(-1, 45)}


def assert_fits(part: Pool, width: int, height: int) -> None:
    """Assert that the lines and the selectable items are inside `width` by `height` cells."""
    lines = pool.draw(part, width, height).lines
    assert len(lines) <= max(0, height)
    assert all(line_cells(line) <= width for line in lines)
    for item in pool.draw(part, width, height).items:
        assert 0 <= item.y < len(lines)
        assert 0 <= item.x < item.x + item.width <= width
    assert pool.natural_width(part, height) >= pool.MIN_WIDTH


@pytest.mark.integration
@given(part=POOLS, **SIZES)
def test_any_pool_fits_any_size(part: Pool, width: int, height: int) -> None:
    assert_fits(part, width, height)


@pytest.mark.integration
@given(workers=st.integers(1, 600), teams=st.integers(0, 12), **SIZES)
def test_any_number_of_workers_fits_any_size(workers: int, teams: int, width: int, height: int) -> None:
    part = large_pool(workers, teams)
    assert_fits(part, width, height)
    if width >= 30 and height >= 3:
        summary = re.match(r"⋯ ([\d,]+) more$", drawn(part, width, height)[-1])
        counted = int(summary[1].replace(",", "")) if summary else 0
        assert len(pool.draw(part, width, height).items) + counted == workers
