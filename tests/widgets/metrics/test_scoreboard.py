"""The layout of the summary, and the colours, the scale and the axis of its chart."""

import re

import pytest
from msgspec.structs import replace

from engine.base.duration import NEVER, SECOND
from engine.base.viewdata.scoreboard import LevelChart, ScoreboardView, ScoreRow
from tests.support.traffic import texts
from widgets.kit.text import line_cells
from widgets.metrics.level_chart import MIN_CHART_HEIGHT, column_levels, draw_level_chart, scale_of
from widgets.metrics.scoreboard import draw_scoreboard


def samples(*values):
    return tuple([(index * SECOND, value) for index, value in enumerate(values)])


CHART = LevelChart(
    ("requests waiting", "waiting"),
    0,
    5 * SECOND,
    own=samples(1, 0, 1, 4, 4, 4),
    normal=samples(1, 0, 1, 1, 1, 1),
    faults=((3 * SECOND, NEVER),),
    fault_name="crash",
)
STALLED = ScoreboardView(
    ("since the crash at t=3s", "since t=3s"),
    ("this run", "no fault"),
    (
        ScoreRow(("requests answered", "answered"), "2", "6"),
        ScoreRow(("mean latency", "latency"), ">0.75 s", "0.24 s", is_worse=True),
        ScoreRow(("worst latency", "worst"), ">1.4 s", "0.43 s", is_worse=True),
        ScoreRow(("replicas up (need 3)", "up (need 3)"), "3 of 4"),
        ScoreRow(("view",), "1", "0"),
        ScoreRow(("view changes so far",), "1", "0"),
    ),
    CHART,
)
WIDE_ROW = ScoreRow(("replicas up (need 3)", "up (need 3)"), "3 of 4", "4 of 4")
CROWDED = replace(
    STALLED,
    rows=(*STALLED.rows[:3], WIDE_ROW, STALLED.rows[4]),
    spare_rows=(ScoreRow(("height",), "12", "16"), ScoreRow(("a metric with a very long label",), "7", "8")),
)


def words(view, width, height):
    return [" ".join(line.split()) for line in texts(draw_scoreboard(view, width, height).lines)]


def test_a_usual_pane_has_five_aligned_rows_over_a_chart_with_one_title():
    lines = texts(draw_scoreboard(STALLED, 40, 14).lines)
    assert [line.rstrip() for line in lines[:7]] == [
        "since t=3s            this run  no fault",
        "requests answered            2         6",
        "mean latency           >0.75 s    0.24 s",
        "worst latency           >1.4 s    0.43 s",
        "replicas up (need 3)    3 of 4",
        "view                         1         0",
        "requests waiting: 4 now         ▒ excess",
    ]
    assert lines[7].startswith(" 4┤") and lines[11].startswith(" 0┤") and "crash" in lines[12]
    assert lines[13].split() == ["└0s", "└2s", "└4s", "now"]
    assert "view changes so far 1 0" in words(STALLED, 60, 20)


def test_a_small_pane_drops_the_chart_first_and_keeps_its_columns_apart():
    assert words(STALLED, 22, 7) == [
        "since t=3s",
        "this run / no fault",
        "answered 2 6",
        "latency >0.75 s 0.24 s",
        "worst >1.4 s 0.43 s",
        "up (need 3) 3 of 4",
        "waiting 4",
    ]


def test_a_row_that_is_too_wide_takes_two_free_lines_and_displaces_no_other():
    assert words(CROWDED, 22, 9)[5:] == ["replicas up (need 3)", "3 of 4 4 of 4", "view 1 0", "waiting 4"]
    assert words(CROWDED, 22, 8)[5:] == ["view 1 0", "waiting 4", "height 12 16"]


def test_a_row_takes_the_blank_line_above_the_chart_and_no_line_of_the_chart():
    for count in (3, 5):
        view = replace(CROWDED, rows=CROWDED.rows[:count])
        without, crowded = words(replace(view, spare_rows=()), 60, 15), words(view, 60, 15)
        assert (without.pop(count + 1), crowded.pop(count + 1)) == ("", "height 12 16") and without == crowded


@pytest.mark.parametrize("chart", [CHART, None])
@pytest.mark.parametrize("width", [22, 40, 70])
def test_every_row_is_drawn_or_counted(chart, width):
    names = ("answered", "mean latency|^latency", "worst", "need 3", "view", "height", "a metric with")
    for height in range(7, 28):
        view = replace(CROWDED, chart=chart)
        lines = words(view, width, height)
        missing = [name for name in names if not any(re.search(name, line) for line in lines)]
        assert draw_scoreboard(view, width, height).hidden == len(missing), height
    assert not missing


@pytest.mark.parametrize("height", [18, 28, 36])
def test_a_zoomed_pane_shows_every_row_before_it_enlarges_the_chart(height):
    rows = height - 1 - MIN_CHART_HEIGHT
    view = replace(CROWDED, rows=CROWDED.rows[:1], spare_rows=CROWDED.rows[:1] * (rows - 1), chart=CHART)
    assert draw_scoreboard(view, 76, height, is_zoomed=True).hidden == 0


def test_only_the_values_that_show_harm_have_the_warning_colour():
    lines = draw_scoreboard(STALLED, 40, 14).lines[:6]
    assert [text for line in lines for text, ink in line if "warn" in ink] == [">0.75 s", ">1.4 s"]


def test_every_size_is_filled_without_overflow():
    for width in (18, 22, 31, 32, 70):
        for height in range(4, 15):
            lines = draw_scoreboard(CROWDED, width, height).lines
            assert len(lines) <= height and max(map(line_cells, lines)) <= width


def test_a_small_value_looks_different_from_none_beside_a_peak():
    lowest = texts(draw_level_chart(replace(CHART, own=samples(0, 1, 900, 0, 0, 0), normal=()), 39, 4))[-2]
    assert "▁▂" in lowest and "▂█" in lowest


def test_a_column_keeps_its_peak_and_missing_data_leave_a_gap():
    assert column_levels(((25, 1), (50, 9), (55, 0), (100, 2)), 0, 100, 4) == [None, 1, 9, 2]


def test_the_scale_is_a_round_number_with_a_floor():
    assert list(map(scale_of, (0, 4, 5, 9, 11, 81, 1_001))) == [3, 4, 6, 10, 15, 100, 1_500]


@pytest.mark.parametrize(
    ("start", "end", "axis"),
    [(1.2, 2.9, "──────━━━ loss ━━───────────"), (0.0, 0.7, "━━━━ loss ended ────────────")],
    ids=["inside", "after"],
)
def test_the_name_of_a_repaired_fault_does_not_label_the_healthy_time(start, end, axis):
    chart = replace(CHART, faults=((round(start * SECOND), round(end * SECOND)),), fault_name="loss")
    assert texts(draw_level_chart(chart, 31, 6))[-2].strip() == axis


def test_only_the_part_above_the_control_is_marked():
    chart = replace(CHART, own=samples(6, 6, 6, 6, 6, 6), normal=((SECOND, 6), (2 * SECOND, 2), (4 * SECOND, 9)))
    assert texts(draw_level_chart(chart, 23, 6))[:4] == [
        "waiting: 6     ▒ excess",
        " 6┤████████▒▒▒▒▒▒▒▒████",
        "  │████████▒▒▒▒▒▒▒▒████",
        " 0┤████████████████████",
    ]


def test_a_chart_without_an_excess_has_no_legend():
    for normal in ((), CHART.own):
        assert texts(draw_level_chart(replace(CHART, normal=normal), 39, 6))[0].strip() == "requests waiting: 4 now"


def test_a_label_that_must_be_cut_off_is_the_shortest_one():
    labels = ("replicas up (need 3), now", "up (need 3), now", "usable (need 3), now")
    view = replace(STALLED, rows=(ScoreRow(labels, "3 of 4", keeps_place=True),), chart=None)
    assert words(view, 20, 3)[-1] == "up (n… 3 of 4"
