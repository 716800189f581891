"""The chart of a level over time."""

from engine.base.duration import SECOND
from engine.base.viewdata.scoreboard import LevelChart
from widgets.metrics.level_chart import draw_level_chart


def test_the_last_column_is_the_present_and_a_peak_just_before_it_remains():
    end = 80 * SECOND
    chart = LevelChart(("fork",), 0, end, ((0, 0), (end - 1, 10), (end, 0)), ())
    title, top, *_, bottom, _, _ = ["".join(text for text, _ in line) for line in draw_level_chart(chart, 40, 8)]
    assert title.startswith("fork: 0 now")
    assert (top.ljust(40)[-2:], bottom[-2:]) == ("█ ", "█▁")
