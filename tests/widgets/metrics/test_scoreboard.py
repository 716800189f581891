"""The layout of the summary, and the colours, the scale and the axis of its chart."""

import pytest
from msgspec.structs import replace

from engine.base.duration import NEVER, SECOND
from engine.base.viewdata.recovery import RecoveryView
from engine.base.viewdata.scoreboard import LevelChart, ScoreboardView, ScoreRow
from tests.support.traffic import texts
from widgets.kit.text import line_cells
from widgets.metrics.level_chart import column_levels, draw_level_chart, scale_of
from widgets.metrics.scoreboard import draw_scoreboard


def samples(*values):
    return tuple([(index * SECOND, value) for index, value in enumerate(values)])


CHART = LevelChart(
    "requests waiting",
    0,
    5 * SECOND,
    own=samples(1, 0, 1, 4, 4, 4),
    normal=samples(1, 0, 1, 1, 1, 1),
    faults=((3 * SECOND, NEVER),),
    fault_name="crash",
)
STALLED = ScoreboardView(
    ("since the crash at t=3s", "since t=3s", "since 3s"),
    (
        ScoreRow(("requests answered", "answered"), ("2",), "6"),
        ScoreRow(("latency",), (">1.4 s",), "0.24s", is_worse=True),
        ScoreRow(("replicas up", "up"), ("3 of 4; needs 3", "3; needs 3"), None),
        ScoreRow(("view changes",), ("1",), "0"),
    ),
    "no fault",
    CHART,
    RecoveryView(3 * SECOND, ("No request answered for 1.4 s",), "bad", "stalled"),
)


def words(view, width, height):
    return [" ".join(line.split()) for line in texts(draw_scoreboard(view, width, height))]


def test_a_usual_pane_prefers_three_rows_of_chart_to_a_fourth_row_of_numbers():
    lines = words(STALLED, 39, 9)
    assert lines[:5] == [
        "No request answered for 1.4 s",
        "since t=3s this run no fault",
        "requests answered 2 6",
        "latency >1.4 s 0.24s",
        "replicas up 3 of 4; needs 3",
    ]
    assert [line[:2] for line in lines[5:8]] == ["4┤", "│ ", "0┤"] and "crash" in lines[8]
    assert "view changes 1 0" in words(STALLED, 60, 16)


def test_a_small_pane_drops_the_chart_first():
    assert words(STALLED, 22, 6) == [
        "No request answered",
        "for 1.4 s",
        "since 3s run│no fault",
        "answered 2 6",
        "latency >1.4 s 0.24s",
        "up 3 of 4; needs 3",
    ]


def test_every_size_is_filled_without_overflow():
    for width in (18, 22, 31, 32, 70):
        for height in range(4, 15):
            lines = draw_scoreboard(STALLED, width, height)
            assert len(lines) <= height and max(map(line_cells, lines)) <= width


@pytest.mark.parametrize("normal", [CHART.normal, CHART.own, ()])
def test_only_what_exceeds_the_control_has_the_warning_colour_and_its_own_glyph(normal):
    lines = draw_level_chart(replace(CHART, normal=normal), 39, 7)
    warned = "".join([text for line in lines[1:] for text, ink in line if "warn" in ink])
    assert set(warned) == ({"▒"} if normal == CHART.normal else set())
    assert not any("warn" in ink for _, ink in lines[-2]), "the control has the lowest row too"


def test_a_small_value_looks_different_from_none_beside_a_peak():
    lowest = texts(draw_level_chart(replace(CHART, own=samples(0, 1, 900, 0, 0, 0), normal=()), 39, 4))[-2]
    assert "▁▂" in lowest and "▂█" in lowest


def test_a_column_keeps_its_peak_and_missing_data_leave_a_gap():
    assert column_levels(((25, 1), (50, 9), (55, 0), (100, 2)), 0, 100, 4) == [None, 1, 9, 2]


def test_the_scale_is_a_round_number_with_a_floor():
    assert list(map(scale_of, (0, 4, 5, 9, 11, 81, 1_001))) == [3, 4, 6, 10, 15, 100, 1_500]


@pytest.mark.parametrize(
    ("start", "end", "axis"),
    [
        (1.2, 2.9, "t=0s ────━━━ loss ━━─────── now"),
        (0.0, 0.7, "t=0s ━━ loss ended ──────── now"),
    ],
    ids=["inside", "after"],
)
def test_the_name_of_a_repaired_fault_does_not_label_the_healthy_time(start, end, axis):
    chart = replace(CHART, faults=((round(start * SECOND), round(end * SECOND)),), fault_name="message loss")
    assert texts(draw_level_chart(chart, 31, 5))[-1] == axis


def test_the_name_of_an_active_fault_takes_the_place_of_now_to_stay_in_its_bar():
    chart = replace(CHART, faults=((round(3.6 * SECOND), NEVER),))
    assert texts(draw_level_chart(chart, 31, 5))[-1].endswith("──━━crash━")


def test_the_margin_stays_out_of_the_column_of_the_control():
    heading, *_, margin = texts(draw_scoreboard(STALLED, 39, 9))[1:5]
    assert len(margin.rstrip()) == heading.index("this run") + len("this run")


def test_a_short_peak_of_the_control_does_not_interrupt_the_marks_of_a_steady_stall():
    chart = replace(CHART, end=20 * SECOND, own=samples(*[3] * 21), normal=samples(*[0, 0, 0, 3] * 5, 0))
    *plot, axis = texts(draw_level_chart(chart, 39, 4))
    assert "█" not in "".join(plot) and axis.endswith("▒ above normal")


def test_a_chart_of_two_rows_keeps_its_legend():
    chart = replace(CHART, end=20 * SECOND, own=samples(*[3] * 21), normal=samples(*[0] * 21))
    lines = [line.rstrip() for line in texts(draw_level_chart(chart, 39, 3))]
    assert lines[1].endswith("waiting: 3") and lines[2].endswith("▒ above normal")


def test_a_long_title_leaves_the_legend_in_the_top_row():
    own = samples(*[0] * 15, *[3] * 6)
    chart = replace(CHART, name="fork length (blocks)", end=20 * SECOND, own=own, normal=samples(*[0] * 21))
    assert "▒ above normal " in texts(draw_level_chart(chart, 39, 6))[1]
