"""Line plots: ticks, legends and curves."""

from itertools import pairwise

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from engine.base.viewdata.main_view import Curve, Plot
from tests.support import views as make
from tests.widgets.main_view.support import text_lines
from widgets.kit.axis import ticks
from widgets.kit.text import Line
from widgets.main_view.kinds import plot


def text(line: Line) -> str:
    return "".join(piece for piece, _ in line)


def test_round_ticks() -> None:
    assert ticks(0, 1, 6) == pytest.approx([0, 0.2, 0.4, 0.6, 0.8, 1.0])
    assert ticks(0, 60, 4) == [0, 20, 40, 60]
    assert ticks(3, 3, 4) == [3]


@pytest.mark.integration
@given(st.floats(-1e6, 1e6), st.floats(1e-3, 1e6), st.integers(2, 12))
@settings(max_examples=200, deadline=None)
def test_ticks_lie_inside_and_are_not_too_many(low: float, span: float, max_ticks: int) -> None:
    high = low + span
    values = ticks(low, high, max_ticks)
    slack = 1e-6 * max(1.0, abs(low), abs(high))
    assert len(values) <= max_ticks
    assert all(low - slack <= tick <= high + slack for tick in values)


def test_a_plot_has_title_legend_axes_and_both_curves() -> None:
    lines = plot.draw(make.plot(60), 60, 14).lines
    drawn = [text(line).rstrip() for line in lines]
    assert drawn[0].startswith("informed  share")
    assert "⠤⠤ measured" in drawn[0]
    assert "┈┈ theory" in drawn[0]
    assert any(line.startswith("100%┤") for line in drawn)
    assert any(line.lstrip().startswith("0%┤") for line in drawn)
    assert drawn[-2].lstrip().startswith("└")
    assert "60" in drawn[-1]
    assert "seconds" in drawn[-1]
    assert len(lines) == 14


def test_theory_is_dim_and_has_gaps_where_the_measured_curve_is_solid() -> None:
    lines = plot.draw(make.plot(30), 60, 14).lines
    inks = {ink for line in lines[1:-2] for piece, ink in line if any("⠀" < c <= "⣿" for c in piece)}
    assert inks == {"accent", "dim"}
    top = next(line for line in lines if "100%" in text(line))
    assert " " in text(top).split("┤")[1].strip()


def test_the_measured_curve_has_precedence_in_a_shared_cell() -> None:
    both = Plot("p", "", "", (Curve("t", (0, 1), (0, 1), theory=True), Curve("m", (0, 1), (0, 1))))
    inks = [ink for line in plot.draw(both, 40, 12).lines[1:-2] for piece, ink in line[2:] if piece.strip()]
    assert set(inks) == {"accent"}


def test_curves_differ_in_more_than_colour() -> None:
    two = Plot("p", "", "", (Curve("a", (0, 1), (1, 1)), Curve("b", (0, 1), (2, 2))), y_range=(0, 3))
    first, second = (
        {c for piece, ink in line[2:] for c in piece if c.strip()}
        for line in plot.draw(two, 40, 12).lines[1:-2]
        if any(piece.strip() for piece, _ in line[2:])
    )
    assert first
    assert second
    assert first != second


@pytest.mark.integration
@given(
    st.lists(st.tuples(st.floats(allow_nan=True, allow_infinity=True), st.floats(allow_nan=True)), max_size=6),
    st.integers(0, 50),
    st.integers(0, 12),
)
@settings(max_examples=150, deadline=None)
def test_any_curve_fits_any_size(points: list[tuple[float, float]], width: int, height: int) -> None:
    curve = Curve("c", tuple(x for x, _ in points), tuple(y for _, y in points))
    assert len(plot.draw(Plot("p", "x", "y", (curve,)), width, height).lines) <= max(0, height)


def test_an_empty_plot_still_has_axes() -> None:
    drawn = text_lines(plot.draw(Plot("p", "x", "y", ()), 40, 8))
    assert len(drawn) == 8
    assert "└" in drawn[-2]


@pytest.mark.parametrize("rows", range(5, 30))
@pytest.mark.parametrize("top", [0.104, 0.36, 1.0])
def test_y_ticks_are_evenly_spaced(rows: int, top: float) -> None:
    curve = Curve("found", (0.0, 10.0), (0.0, top))
    view = Plot("blocks", "s", "", (curve,), (0.0, 10.0), (0.0, top), percent=True)
    lines = ["".join(text for text, _ in line) for line in plot.draw(view, 60, rows + 3).lines]
    tick_rows = [row for row, line in enumerate(lines) if "%┤" in line]
    assert len({after - before for before, after in pairwise(tick_rows)}) == 1


def test_a_legend_that_does_not_fit_shortens_its_labels() -> None:
    curves = tuple(
        [Curve(label, (0.0, 1.0), (0.0, 1.0)) for label in ("found", "this one: 7.3 s", "theory, mean 10 s")]
    )
    lines = plot.draw(Plot("how long a block takes", "s", "", curves), 44, 10).lines
    assert "".join(text for text, _ in lines[1]).split() == ["⠤⠤", "found", "⠄⠄", "this", "one", "⠤", "theory"]
