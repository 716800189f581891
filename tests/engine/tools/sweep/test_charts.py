"""The choice of chart for a sweep, and its layout."""

import io
from typing import Any
from xml.etree import ElementTree

import pytest
from PIL import Image

from app.base.reports.chart_output import print_lines, write_png
from app.base.reports.chart_svg import as_svg
from engine.base.viewdata.sweep import HeatMap, SweepHistogram, SweepPlot
from engine.tools.sweep.charts import build_chart
from engine.tools.sweep.samples import Samples
from tests.engine.tools.sweep.support import sample_sweep
from widgets.kit.text import Line, line_cells
from widgets.sweep.chart import draw


def product(seed: int, heat: float, size: int) -> float:
    return heat * size


def text_of(lines: list[Line]) -> list[str]:
    return ["".join([text for text, _ in line]) for line in lines]


def chart_text(samples: Samples, width: int = 80, height: int = 20) -> list[str]:
    chart = build_chart(samples)
    assert chart is not None
    lines = draw(chart, width, height)
    assert max(map(line_cells, lines)) <= width
    assert len(lines) <= height or isinstance(chart, HeatMap)
    return text_of(lines)


def test_one_parameter_gives_a_curve() -> None:
    samples = sample_sweep({"heat": "0..10:6"}, 2, lambda seed, heat: heat + seed, theory=True)
    chart = build_chart(samples)
    assert isinstance(chart, SweepPlot)
    assert [point.value for point in chart.curves[0].points] == [0.5, 2.5, 4.5, 6.5, 8.5, 10.5]
    assert [point.theory for point in chart.curves[0].points] == [0.5, 2.5, 4.5, 6.5, 8.5, 10.5]
    lines = chart_text(samples)
    assert lines[0].startswith("speed by heat  ● mean of 2 runs  ░ 95% interval  ┈┈ theory")
    markers = sorted((line.index("●"), -row) for row, line in enumerate(lines[1:]) if "●" in line)
    assert len(markers) == 6
    assert [row for _, row in markers] == sorted(row for _, row in markers)


def test_each_value_of_a_second_parameter_has_its_own_curve_and_marker() -> None:
    lines = chart_text(
        sample_sweep({"heat": "0..10:6", "mode": "push,pull"}, 1, lambda seed, heat, mode: heat + 5 * (mode == "pull"))
    )
    assert "● mode push  ◆ mode pull  one run each" in lines[0]
    assert "".join(lines[1:]).count("●") == "".join(lines[1:]).count("◆") == 6


def test_categories_are_labelled_along_the_x_axis() -> None:
    lines = chart_text(sample_sweep({"mode": "push,pull"}, 5, lambda seed, mode: seed + 9.0 * (mode == "pull")))
    assert lines[-1].index("push") < lines[-1].index("pull")


def test_two_parameters_with_many_values_give_a_heat_map() -> None:
    samples = sample_sweep({"heat": "1..5:5", "size": "1..5:5"}, 1, product)
    assert isinstance(build_chart(samples), HeatMap)
    lines = chart_text(samples)
    assert lines[0].startswith("speed by heat (columns) and size (rows)")
    highest = next(line for line in lines[2:] if line.lstrip().startswith("5"))
    assert highest.split() == ["5", "5", "10", "15", "20", "25"]
    assert lines[-1].split() == ["1", "2", "3", "4", "5"]
    narrow = chart_text(sample_sweep({"heat": "1..50:50", "size": "1..5:5"}, 1, product))
    assert "█" in narrow[2] and "·" in narrow[2]  # shades replace numbers that do not fit


def test_no_varied_parameter_gives_a_histogram() -> None:
    samples = sample_sweep({}, 100, lambda seed: float(seed % 10))
    chart = build_chart(samples)
    assert isinstance(chart, SweepHistogram)
    assert sum(chart.counts) == 100
    lines = chart_text(samples)
    assert lines[0] == "speed   100 runs; the tallest bar has 10"
    assert any("mean 4.50" in line for line in lines)


def test_a_sweep_without_any_value_has_no_chart() -> None:
    assert build_chart(sample_sweep({"heat": "0..10:6"}, 2, lambda seed, heat: None)) is None


def test_a_curve_marks_the_points_that_lack_some_or_all_values() -> None:
    lines = chart_text(
        sample_sweep({"heat": "0..10:6"}, 2, lambda seed, heat: heat if heat < 4 or (seed and heat < 7) else None), 100
    )
    assert "○ some runs have no value  × no value" in lines[0]
    plot, axis = "".join(lines[1:-2]), lines[-2]
    assert (plot.count("●"), plot.count("○"), axis.count("×")) == (2, 2, 2)
    assert axis.rindex("×") == lines[-1].index("10") + 1


@pytest.mark.parametrize("heat", ["1..5:5", "1..50:50"])
def test_a_heat_map_marks_the_tiles_that_lack_some_or_all_values(heat: str) -> None:
    def speed(seed: int, heat: float, size: int) -> float | None:
        return None if heat == 1 and (size == 1 or (size == 2 and seed)) else heat

    lines = chart_text(sample_sweep({"heat": heat, "size": "1..5:5"}, 2, speed))
    assert lines[1].rstrip().endswith("* some runs have no value")
    tiles = "".join(lines[2:])
    assert (tiles.count("*"), tiles.count("–")) == (1, 1)


def test_a_histogram_counts_the_runs_without_a_value() -> None:
    assert (
        "3 runs, 7 more without a value" in chart_text(sample_sweep({}, 10, lambda seed: seed if seed < 3 else None))[0]
    )


@pytest.mark.parametrize("size", [(40, 8), (80, 12), (200, 40)])
@pytest.mark.parametrize(
    "values",
    [
        {},
        {"heat": "3"},
        {"heat": "log 1..100:9"},
        {"heat": "1,2", "mode": "push,pull"},
        {"heat": "1..9:9", "size": "1..9:9"},
    ],
)
def test_every_chart_fits_its_size(values: dict[str, Any], size: tuple[int, int]) -> None:
    chart_text(sample_sweep(values, 3, lambda seed, **params: seed / 3), *size)
    chart_text(sample_sweep(values, 1, lambda seed, **params: 7), *size)


def test_a_chart_is_exported_as_svg_png_and_text(capsys: pytest.CaptureFixture[str]) -> None:
    chart = build_chart(sample_sweep({"heat": "1..5:5", "size": "1..5:5"}, 1, product))
    assert chart is not None
    lines = draw(chart, 80, 20)
    svg = ElementTree.fromstring(as_svg(lines, "25 runs"))
    assert "25" in "".join(svg.itertext()).splitlines()
    file = io.BytesIO()
    write_png(file, lines)
    assert Image.open(file).size[1] == 18 * (len(lines) + 1)
    print_lines(lines)
    assert [line.rstrip() for line in text_of(lines)] == [
        line.rstrip() for line in capsys.readouterr().out.splitlines()
    ]
