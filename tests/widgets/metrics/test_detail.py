"""The zoomed chart of one metric: its axes, legend, cursor and histogram."""

import pytest
from msgspec.structs import replace

from engine.base.viewdata.panes import FigureView, Histogram, MetricView, OtherSeeds
from engine.declarations.metric_rows import MARKS
from tests.support.widgets import bench, screen
from widgets.kit.text import Line, line_cells
from widgets.metrics.detail_chart import draw, plan_layout
from widgets.metrics.pane import MetricsPane

RISING = MetricView(
    "done", "done", "8", unit="tasks", help="tasks that are done", series=tuple(map(float, range(1, 9))), span=8_000_000
)
OTHERS = OtherSeeds(
    40, 40, 16_000_000, low=(1.0,) * 16, median=(4.0,) * 16, high=(6.0,) * 16, words=("done 8: all 40 runs have less",)
)
ORDER = [RISING, replace(RISING, name="sent", label="sent")]


def text(lines: list[Line]) -> list[str]:
    return ["".join(part for part, _ in line).rstrip() for line in lines]


def drawn(view: FigureView, time: int | None = None, width: int = 60, height: int = 14) -> list[str]:
    return text(draw(plan_layout(ORDER, 0, view, width, height), time))


def test_now_is_the_right_edge_unless_other_seeds_ran_longer() -> None:
    assert drawn(FigureView("done"))[-3].endswith("█")
    lines = drawn(FigureView("done", OTHERS))
    assert lines[:2] == [" done  8 tasks   tasks that are done", " done 8: all 40 runs have less"]
    assert lines[2].index("now") > 30
    assert lines[7].endswith("░")


@pytest.mark.parametrize(
    ("value", "peak", "scale"),
    [("43", 43.0, ["40", "20", "0"]), ("0", 0.4, ["0.4", "0.2", "0.0"]), ("1", 1.0, ["1", "0"])],
)
def test_a_low_chart_has_a_scale(value: str, peak: float, scale: list[str]) -> None:
    metric = replace(RISING, value=value, series=(peak, float(value)))
    lines = text(draw(plan_layout([metric], 0, FigureView("done"), 60, 10), None))
    assert [line.partition("┤")[0].strip() for line in lines if "┤" in line] == scale


def test_the_legend_shows_the_values_at_the_cursor() -> None:
    others = FigureView("done", OTHERS)
    assert drawn(others)[-1] == " now   █ this run 8  ⠒ median of 40 other seeds 4"
    assert drawn(others, 4_000_000, 90)[-1] == (" at 4s   █ this run 4  ⠒ median of 40 other seeds 4  ░ p10–p90 1 to 6")
    assert "this run no data" in drawn(others, 12_000_000)[-1]


def test_the_chart_has_both_axes_and_its_marks_are_in_the_legend() -> None:
    marks = tuple((second * 1_000_000, *MARKS[verb]) for second, verb in enumerate(("crash", "partition", "heal"), 1))
    lines = text(draw(plan_layout([replace(RISING, marks=marks)], 0, FigureView("done"), 80, 14), None))
    assert [line.split("┤")[0].strip() for line in lines if "┤" in line] == ["5", "0"]
    assert lines[-2].lstrip().startswith("└┴0s")
    assert lines[-1] == " now   █ this run 8  ✕ crash  ╱ partition  ✓ heal"


def test_a_constant_theoretical_value_extends_beyond_now() -> None:
    steady = replace(RISING, theory="6", theory_series=(6.0,) * 8)
    layout = plan_layout([steady], 0, FigureView("done", replace(OTHERS, low=(), median=(), high=())), 60, 14)
    assert text(draw(layout, 15_000_000))[-1].endswith("theory 6")
    layout = layout._replace(order=[replace(steady, theory_series=(6.0,) * 7 + (5.0,))])
    assert "theory" not in text(draw(layout, 15_000_000))[-1]


def test_a_percentile_metric_has_a_histogram() -> None:
    values = Histogram((4.0, 0.0, 1.0), 1.0, 4.0, 5, "latency", 2.0)
    lines = drawn(FigureView("done", histogram=values), height=20)
    assert " Distribution of latency: 5 samples, from 1 to 4" in lines
    assert "▲─done 2" in lines[-1]


@pytest.mark.parametrize(("width", "height"), [(40, 8), (78, 19), (118, 34), (198, 54)])
def test_the_view_fits_any_size(width: int, height: int) -> None:
    values = Histogram((4.0, 0.0, 1.0), 1.0, 4.0, 5, "latency", 2.0)
    lines = draw(plan_layout(ORDER, 0, FigureView("done", OTHERS, values), width, height), 4_000_000)
    assert len(lines) == height
    assert max(map(line_cells, lines)) <= width


@pytest.mark.integration
async def test_arrows_move_the_cursor_and_select_another_metric() -> None:
    pane = MetricsPane()
    async with bench(pane, size=(80, 20)) as (_, pilot):
        pane.zoomed = True
        pane.show(tuple(ORDER))
        pane.focus()
        await pilot.pause()
        assert pane.detail_metric == "done"
        await pilot.press("left", "left")
        assert any(line.startswith(" at 7.7") for line in screen(pane.detail))
        await pilot.press("down")
        assert pane.detail_metric == "sent"
        pane.zoomed = False
        await pilot.pause()
        assert (pane.detail_metric, pane.charts.selected_metric) == ("", "sent")
