"""The Metrics pane: the table, the charts and the sparklines."""

import math
import re
from contextlib import asynccontextmanager

import pytest
from msgspec.structs import replace
from textual.geometry import Region

from engine.base.viewdata.formatting import NO_VALUE
from engine.base.viewdata.panes import MetricView
from engine.runtime.observers.meters import Series
from tests.support import views as make
from tests.support.app import resize
from tests.support.widgets import bench, screen
from widgets.kit.text import Line, cells
from widgets.metrics.chart import draw_chart
from widgets.metrics.charts import GridShape, chart_order, choose_grid
from widgets.metrics.legend import draw_legend
from widgets.metrics.pane import MetricsPane
from widgets.metrics.sparkline import sparkline
from widgets.metrics.table import MetricTable

RISING = MetricView("done", "done", "8", series=tuple(map(float, range(1, 9))), span=8_000_000)


def chart(metric: MetricView) -> list[Line]:
    """Return the four lines of a chart's area, which is eight cells wide, after a blank and without the scale."""
    scale = text_of(draw_chart(metric, "accent", 20, 5)[-1]).index("0") + 1 if metric.series else 0
    lines = draw_chart(metric, "accent", 9 + scale, 5)
    return [[(cell, ink) for text, ink in line for cell in text][scale:] for line in lines]


def drawn(metric: MetricView, *size: int) -> list[str]:
    """Return the lines of a chart of this width, height and title height as text, or else those of `chart`."""
    return [text_of(line) for line in (draw_chart(metric, "accent", *size) if size else chart(metric))]


def text_of(line: Line) -> str:
    return "".join(text for text, _ in line)


def inks(line: Line) -> list[str]:
    """Return the ink of each cell."""
    return [ink for text, ink in line for _ in text]


def test_a_chart_is_a_filled_area_that_ends_at_now() -> None:
    assert drawn(RISING, 11, 5) == [
        " done     8",
        " 8       ▄█",
        "       ▄███",
        "     ▄█████",
        " 0 ▄███████",
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("series", "is_share", "scale"),
    [
        ((0.0, 0.0), False, ["1", "0"]),
        ((3.0, 74.0), False, ["80", "0"]),
        ((0.024,), False, ["0.03", "0"]),
        ((-12.0, 7.0), False, ["8", "-15"]),
        ((1_400.0,), False, ["1.5k", "0"]),
        ((2_600_000.0,), False, ["3M", "0"]),
        ((0.5,), True, ["100%", "0"]),
        ((0.035,), True, ["4%", "0"]),
        ((1.3,), True, ["150%", "0"]),
    ],
)
def test_the_scale_of_a_chart_has_round_ends_that_enclose_zero_and_the_values(series, is_share, scale):
    lines = drawn(replace(RISING, series=series, is_share=is_share), 20, 5)
    assert [lines[1].split()[0], lines[-1].split()[0]] == scale


def test_the_area_fades_from_top_to_bottom() -> None:
    lines = chart(RISING)
    faded = [int(inks(line)[8].partition("/")[0].removeprefix("accent~")) for line in lines[1:]]
    assert faded == sorted(faded)
    assert faded[0] < 25 < 55 < faded[-1]


def test_zero_is_a_line_and_a_missing_value_is_blank() -> None:
    assert drawn(replace(RISING, series=(0.0, 0.0)))[-1] == " ▁▁▁▁▁▁▁▁"
    assert drawn(replace(RISING, series=(1.0, math.nan)))[-1] == " ████    "
    assert drawn(replace(RISING, series=(), value="–"))[-1] == " ········"
    assert drawn(replace(RISING, series=(), value="0"))[-3:] == ["   █▀█   ", "   █ █   ", "   ▀▀▀   "]


def test_commands_are_marked_with_a_line_down_to_the_area() -> None:
    lines = drawn(replace(RISING, marks=((1_000_000, "╱", "bad"), (5_000_000, "✓", "good"))))
    assert [line[2] for line in lines[1:]] == ["╱", "┊", "┊", "█"]
    assert [line[6] for line in lines[1:]] == ["✓", "█", "█", "█"]


def test_theory_is_a_dotted_line_while_it_applies() -> None:
    metric = replace(RISING, series=(1.0,) * 8, theory="4", theory_series=(4.0,) * 4 + (math.nan,) * 4)
    lines = chart(metric)
    assert text_of(lines[1]) == " ⠁ ⠁     "


def test_dots_on_a_full_cell_use_its_colour_as_background() -> None:
    lines = chart(replace(RISING, theory="2", theory_series=(2.0,) * 8))
    assert text_of(lines[3])[5:] == "⡀█⡀█"
    full, background = inks(lines[3])[8].split("/")
    assert full == background
    assert inks(lines[3])[7].startswith("plain/accent~")


def test_the_axis_of_a_percentage_ends_at_100() -> None:
    half = replace(RISING, series=(0.5,) * 4, is_share=True)
    assert drawn(half)[1:] == [" " * 9, " " * 9, " ████████", " ████████"]


@pytest.mark.parametrize(
    ("value", "control", "below"),
    [("8", "", "so far          8"), ("8", "8", "so far   8 │ same"), ("18.69", "19", "18.69 │ 19.00")],
)
def test_so_far_stays_in_one_piece_and_gives_way_to_the_digits(value, control, below):
    metric = replace(RISING, label="work messages", cumulative=True, value=value, control=control)
    assert [line.strip() for line in drawn(metric, 18, 6, 2)[:2]] == ["work messages", below]


@pytest.mark.parametrize("title_height", [1, 2])
def test_a_chart_of_any_width_has_the_value_without_the_fault(title_height):
    metric = replace(RISING, label="throughput", value="2.15", control="6.45", unit="/s", theory="7")
    for width in range(17, 50):
        title = drawn(metric, width, 6, title_height)[title_height - 1]
        assert re.search(r"2\.15(/s)? │ 6\.45(/s)?$|2\.\d(/s)? │ 6\.\d(/s)?$", title), title


def test_a_long_label_wraps_onto_the_line_of_the_value() -> None:
    metric = replace(RISING, label="messages per request", value="24.31", theory="24")
    assert drawn(metric, 18, 6, 2)[:2] == [" messages per     ", " request     24.31"]
    assert drawn(metric, 24, 6, 2)[:2] == [" messages per request   ", "        theory 24  24.31"]
    assert drawn(replace(metric, label="sent", unit="s"), 25, 6)[0] == " sent   theory 24  24.31s"


@pytest.mark.parametrize(
    ("size", "grid"),
    [((58, 8), (3, 1)), ((70, 9), (3, 1)), ((118, 14), (3, 2)), ((54, 33), (2, 3)), ((30, 7), (1, 1))],
)
def test_the_grid_has_as_many_charts_as_stay_readable(size: tuple[int, int], grid: tuple[int, int]) -> None:
    assert choose_grid(16, *size) == GridShape(*grid)
    assert choose_grid(1, *size) == GridShape(1, 1)


def test_constant_metrics_come_last() -> None:
    constant, none = replace(RISING, name="still", series=(0.0, 0.0)), replace(RISING, name="none", series=())
    assert [metric.name for metric in chart_order((none, constant, RISING))] == ["done", "still", "none"]


@asynccontextmanager
async def without_box(pane, size):
    """Show `pane` as a small terminal does, so that its body has the whole width and all rows but the first."""
    async with bench(pane, size=size) as (app, pilot):
        app.add_class("-narrow")
        await pilot.pause()
        yield app, pilot


def charts_pane():
    pane = MetricsPane()
    pane.prefers_charts = True
    return pane


@pytest.mark.integration
async def test_arrows_select_a_chart_and_show_its_description() -> None:
    pane = charts_pane()
    async with without_box(pane, size=(60, 11)) as (_, pilot):
        pane.show(make.metrics_view())
        pane.focus()
        await pilot.pause()
        assert screen(pane.charts)[-1] == " share of agents that know; theory: 97.3"
        await pilot.press("right", "right")
        lines = screen(pane.charts)
        assert lines[-1] == " messages each agent sent"
        assert "▸messages per" in lines[0]
        assert "3 of 6" in screen(pane)[0]
        await pilot.press("right")
        assert "▸redundant" in screen(pane.charts)[0], "the grid scrolls to a hidden chart"


@pytest.mark.integration
async def test_a_click_selects_a_chart() -> None:
    pane = charts_pane()
    async with without_box(pane, size=(60, 11)) as (_, pilot):
        pane.show(make.metrics_view())
        await pilot.pause()
        await pilot.click(pane.charts, offset=(25, 4))
        assert pane.charts.selected_metric == "residue"


@pytest.mark.integration
async def test_the_default_view_is_a_table_and_the_other_one_is_charts() -> None:
    pane = MetricsPane()
    async with without_box(pane, size=(90, 11)) as (_, pilot):
        pane.show(make.metrics_view())
        pane.focus()
        await pilot.pause()
        assert pane.table.has_focus
        assert re.match(r"▸coverage +[\d.]+%? .*[▁-▇]{8,} theory 97.3", screen(pane.table)[0])
        await pilot.press("v")
        assert pane.view_name == "charts"
        assert pane.charts.has_focus


@pytest.mark.integration
@pytest.mark.parametrize("size", [(60, 5), (17, 20)])
async def test_a_pane_too_small_for_charts_shows_the_table(size: tuple[int, int]) -> None:
    pane = charts_pane()
    async with without_box(pane, size=size) as (_, pilot):
        pane.show(make.metrics_view())
        await pilot.pause()
        assert pane.table.display
        assert not pane.charts.display


@pytest.mark.integration
async def test_only_changed_lines_are_repainted() -> None:
    pane = charts_pane()
    async with without_box(pane, size=(60, 11)) as (_, pilot):
        coverage, *others = make.metrics_view()
        pane.show((coverage, *others))
        await pilot.pause()
        pane.charts._repaint_regions.clear()
        pane.show((replace(coverage), *others))
        assert not pane.charts._repaint_regions
        pane.show((replace(coverage, value="99.9"), *others))
        assert pane.charts._repaint_regions == {Region(0, 1, 60, 1)}


@pytest.mark.integration
@pytest.mark.parametrize("width", range(18, 60, 7))
async def test_lines_are_as_wide_as_the_pane(width: int) -> None:
    pane = charts_pane()
    async with without_box(pane, size=(width, 12)) as (_, pilot):
        pane.show(tuple(replace(metric, label=f"消息 {metric.label}") for metric in make.metrics_view()))
        await pilot.pause()
        assert {cells(pane.charts.render_line(y).text) for y in range(10)} == {width}


@pytest.mark.integration
async def test_a_comparison_uses_the_table_until_the_user_switches() -> None:
    pane = MetricsPane()
    async with without_box(pane, size=(90, 11)) as (_, pilot):
        coverage, *others = make.metrics_view()
        coverage = replace(coverage, rival="12.0", rival_series=(0.1,) * 40)
        pane.show((coverage, *others))
        await pilot.pause()
        assert " ≠ 12.0" in screen(pane.table)[0]
        pane.focus()
        await pilot.press("v")
        assert " ≠ 12.0" in screen(pane.charts)[1]
        assert any("⠂" in line or "⡀" in line or "⠄" in line for line in screen(pane.charts)[2:])


def test_a_mark_leaves_the_top_of_the_area_intact() -> None:
    flat = replace(RISING, series=(1.0,) * 8, marks=((1_000_000, "✕", "bad"),))
    assert drawn(flat)[1:3] == [" ████████", " █✕██████"]


def test_marks_in_one_column_are_stacked() -> None:
    lines = drawn(replace(RISING, marks=((0, "✕", "bad"), (1, "╱", "bad"))))
    assert [line[1] for line in lines[1:]] == ["✕", "╱", "┊", "▄"]


def test_a_truncated_label_keeps_its_last_word() -> None:
    metric = replace(RISING, label="PBFT: commit latency p50", value="0.26", unit="s")
    assert drawn(metric, 18, 6, 2)[1] == " latency p50 0.26s"


def test_a_chart_is_blank_before_its_first_value() -> None:
    series = Series()
    series.add(0, {})
    series.add(1, {"latency": 2.0})
    assert drawn(replace(RISING, series=series.measured_samples("latency")))[-1] == "     ████"


@pytest.mark.integration
async def test_a_narrow_table_keeps_seconds_and_gives_no_unit_to_no_value() -> None:
    pane = MetricsPane()
    async with without_box(pane, size=(36, 5)) as (_, pilot):
        slow = replace(RISING, label="mean interval of blocks", unit="s")
        pane.show((slow, replace(slow, value=NO_VALUE), replace(RISING, unit="payments")))
        await pilot.pause()
        assert [line.rstrip(" ▁▂▃▄▅▆").split()[-1] for line in screen(pane.table)[:3]] == ["8s", "data", "8"]


@pytest.mark.integration
async def test_a_row_shortens_its_sparkline_to_keep_its_whole_label():
    pane = MetricsPane()
    async with without_box(pane, size=(24, 7)) as (_, pilot):
        pane.show((replace(RISING, label="ballots/value", value="1.05"),))
        await pilot.pause()
        assert re.fullmatch(r" ballots/value 1.05 [▁-▇]{2,3}", screen(pane.table)[0])


@pytest.mark.integration
async def test_a_long_value_takes_the_place_of_its_own_sparkline():
    pane = MetricsPane()
    async with without_box(pane, size=(24, 7)) as (_, pilot):
        pane.show((replace(RISING, label="difficulty", value="12,048,576"), replace(RISING, label="height")))
        await pilot.pause()
        long, short = screen(pane.table)[:2]
        assert long.split() == ["difficulty", "12,048,576"]
        assert re.fullmatch(r" height +8 +[▁-▇]{4,}", short)


@pytest.mark.integration
async def test_a_narrow_pane_still_counts_its_charts() -> None:
    pane = charts_pane()
    async with without_box(pane, size=(38, 11)) as (_, pilot):
        pane.show(make.metrics_view())
        await pilot.pause()
        assert "2 of 6" in screen(pane)[0]


@pytest.mark.integration
async def test_a_narrow_table_still_labels_the_theory() -> None:
    pane = MetricsPane()
    async with without_box(pane, size=(59, 5)) as (_, pilot):
        pane.show(make.metrics_view())
        await pilot.pause()
        assert " theory " in screen(pane.table)[0] and "┈┈" not in screen(pane.table)[0]


@pytest.mark.integration
async def test_the_label_has_priority_over_the_theory() -> None:
    pane, view = MetricsPane(), make.metrics_view()
    async with without_box(pane, size=(38, 5)) as (_, pilot):
        pane.show((replace(view[0], label="commit latency p50", value="43.50", unit="s", theory="9"),))
        await pilot.pause()
        assert "commit latency p50" in screen(pane.table)[0]


async def test_the_table_is_aligned_and_describes_the_selected_metric() -> None:
    table = MetricTable()
    async with bench(table) as (_, pilot):
        table.show(make.metrics_view())
        table.focus()
        await pilot.press("down")
        lines = screen(table)
        assert lines[-1].strip() == "rounds until everybody knows"
        assert lines[0].index(" theory") == lines[1].index(" theory")
        assert "80.9" not in lines[1]


async def test_a_long_description_uses_the_free_lines() -> None:
    text = " ".join(f"word{number}" for number in range(40))
    table = MetricTable()
    async with bench(table) as (_, pilot):
        table.show(tuple(replace(metric, help=text) for metric in make.metrics_view()))
        table.focus()
        await pilot.pause()
        lines = screen(table)
        assert " ".join(" ".join(lines[len(make.metrics_view()) :]).split()).endswith(text)


@pytest.mark.parametrize(
    ("series", "bars"),
    [
        ((), "    "),
        ((0.0, 0.0), "  ▁▁"),
        ((1.0, 6.0), "  ▂▆"),
        ((-6.0, 0.0, float("nan"), 6.0), "▁▃ ▆"),
        ((0.0, 0.01, 500.0, 1000.0), "▁▂▃▆"),
        ((7.0,) * 9, "▃▃▃▃"),
        ((1000.0, 1010.0, 1020.0, 1050.0), "▃▃▃▃"),
        ((23.9, 24.0, 24.3, 24.0), "▃▃▃▃"),
    ],
)
def test_a_sparkline_has_a_scale_that_includes_zero_and_keeps_a_steady_level_low(series, bars):
    assert "".join(text for text, _ in sparkline(series, 4)) == bars


@pytest.mark.parametrize(("width", "height", "marks"), [(80, 1, "✕╱"), (66, 1, "╱"), (66, 2, "✕╱")])
def test_the_legend_has_the_time_axis_the_lines_and_the_latest_marks_that_fit(width, height, marks):
    metric = replace(RISING, control="9", control_series=(9.0,) * 8, marks=((1, "✕", "bad"), (2, "╱", "bad")))
    lines, explained = draw_legend([metric], width, height)
    assert text_of(lines[0]).startswith(" with fault │ no fault  time: 0 to now  ─ no fault  ╱ partition")
    assert explained == set(marks)
    assert ("✕ crash" in "".join(map(text_of, lines))) == ("✕" in marks)


@pytest.mark.integration
async def test_a_narrow_table_with_a_control_keeps_every_row_and_warns_of_luck():
    labels = "height", "stale rate", "messages/request", "reorgs"
    pane = MetricsPane()
    async with without_box(pane, size=(24, 8)) as (_, pilot):
        pane.show(tuple(replace(RISING, name=label, label=label, control="9", luck="mining") for label in labels))
        await pilot.pause()
        lines = [line.removesuffix("8│   9").strip() for line in screen(pane.table)[1:] if line]
        assert lines == ["height", "stale rate", "messages/reque…", "reorgs", "includes mining luck"]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("width", "corner", "rows"),
    [
        (
            43,
            "last 3s",
            [
                "with fault │ no fault trend",
                "latency p50 1.01s │ 0.24s",
                "committed so far 64 │ same",
                "latency p95 no data │ 0.30s",
            ],
        ),
        (
            55,
            "last 3s",
            [
                "with fault │ no fault trend",
                "latency p50 1.01s │ 0.24s",
                "committed so far 64 │ same",
                "latency p95 no data │ 0.30s",
            ],
        ),
        (
            24,
            "rates: last 3s",
            [
                "with fault / no fault",
                "latency p50 1.0s│0.2s",
                "committed 64│same",
                "latency p95 n/a│0.3s",
            ],
        ),
    ],
)
async def test_a_row_shows_the_value_without_the_fault_unless_it_is_equal(width, corner, rows):
    delay = replace(RISING, label="latency p50", value="1.01", control="0.24", unit="s", window=3_000_000)
    total = replace(RISING, label="committed", value="64", control="64", cumulative=True)
    pane = MetricsPane()
    async with without_box(pane, size=(width, 6)) as (_, pilot):
        pane.show((delay, total, replace(delay, label="latency p95", value=NO_VALUE, control="0.30")))
        await pilot.pause()
        assert [" ".join(re.sub("[▁-▆]", "", line).split()) for line in screen(pane.table) if line] == rows
        assert len({line.index("│") for line in screen(pane.table) if "│" in line}) == 1
        assert len({len(re.sub("[▁-▆]", "", line).rstrip()) for line in screen(pane.table)[1:4]}) == 1
        assert pane.corner == corner


@pytest.mark.integration
async def test_the_window_is_named_at_every_width_and_never_seems_to_cover_a_total():
    recent = replace(RISING, label="block time", window=200_000_000)
    pane = MetricsPane()
    async with without_box(pane, size=(60, 6)) as (_, pilot):
        for width in (22, 25, 26, 27, 30, 34, 60):
            await resize(pilot, width, 6)
            for total in ((), (replace(RISING, name="total", label="view changes", cumulative=True),)):
                pane.show((recent, *total))
                await pilot.pause()
                title, rows = pane.render_line(0).text, " ".join(" ".join(screen(pane.table)).split())
                assert "200s" in title and "200s" not in rows, width
                assert not total or "last 200s" not in title or "so far" in rows


@pytest.mark.integration
async def test_a_cut_table_counts_its_rows_and_keeps_the_sparklines_off_the_scroll_bar():
    pane = MetricsPane()
    async with without_box(pane, size=(40, 5)) as (_, pilot):
        pane.show(tuple(replace(RISING, name=name, label=name) for name in "abcdef"))
        await pilot.pause()
        assert "4 of 6" in pane.render_line(0).text
        assert screen(pane.table)[0].endswith("▆ ▐")


@pytest.mark.integration
async def test_the_table_lists_all_but_the_secondary_metrics_until_it_is_zoomed():
    metrics = tuple(replace(RISING, name=name, label=name, secondary=name == "b") for name in "abcdefghi")
    pane = MetricsPane()

    def listed():
        return "".join(line[1] for line in screen(pane.table)[: pane.table.rows])

    async with without_box(pane, size=(58, 14)) as (_, pilot):
        pane.show(metrics)
        pane.focus()
        await pilot.pause()
        assert (listed(), pane.corner) == ("acdefghi", "z Show more")
        pane.pin(("i", "b"))
        pane.show(metrics)
        await pilot.pause()
        assert listed() == "ibacdefgh"
        pane.pin(())
        pane.zoomed = True
        await pilot.pause()
        pane.action_next_view()
        await pilot.pause()
        assert (listed(), pane.corner) == ("abcdefghi", "")
