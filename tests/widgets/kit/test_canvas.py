"""Braille dots, lines and sparklines."""

from widgets.kit.canvas import Raster, sparkline_dots


def test_a_dot_sets_its_bit_in_the_cell() -> None:
    raster = Raster(2, 1)
    raster.dot(0, 0)
    raster.dot(3, 3)
    assert raster.row(0) == "⠁⢀"


def test_dots_outside_are_ignored() -> None:
    raster = Raster(1, 1)
    for x, y in ((-1, 0), (2, 0), (0, -1), (0, 4)):
        raster.dot(x, y)
    assert raster.rows() == [" "]


def test_a_horizontal_line_fills_every_cell() -> None:
    raster = Raster(4, 1)
    raster.line(0, 0, 7, 0)
    assert raster.row(0) == "⠉⠉⠉⠉"


def test_a_steep_line_has_one_dot_in_each_row() -> None:
    raster = Raster(2, 2)
    raster.line(0, 0, 3, 7)
    assert sum(bits.bit_count() for bits in raster.bits) == 8


def test_a_diagonal_line_is_the_same_in_both_directions() -> None:
    forward, backward = Raster(5, 5), Raster(5, 5)
    forward.line(1, 1, 9, 9)
    backward.line(9, 9, 1, 1)
    assert forward.bits == backward.bits


def test_a_dashed_line_leaves_gaps() -> None:
    solid, dashed = Raster(10, 1), Raster(10, 1)
    solid.line(0, 0, 19, 0)
    dashed.line(0, 0, 19, 0, on=1, off=3)
    assert sum(bits.bit_count() for bits in solid.bits) == 20
    assert sum(bits.bit_count() for bits in dashed.bits) == 5


def test_a_line_is_clipped_to_the_grid() -> None:
    raster = Raster(2, 1)
    raster.line(-10, 0, 10, 0)
    assert raster.row(0) == "⠉⠉"


def test_a_sparkline_spans_the_lowest_to_the_highest_dots() -> None:
    bits = sparkline_dots((0.0, 1.0, 2.0, 3.0), 2, 0.0, 3.0)
    assert [f"{b:08b}" for b in bits] == [f"{b:08b}" for b in bits_of((0, 3), (1, 2), (2, 1), (3, 0))]


def bits_of(*dots: tuple[int, int]) -> bytearray:
    raster = Raster(2, 1)
    for x, y in dots:
        raster.dot(x, y)
    return raster.bits


def test_a_short_sparkline_is_right_aligned() -> None:
    bits = sparkline_dots((1.0, 1.0), 4, 0.0, 1.0)
    assert [bool(b) for b in bits] == [False, False, False, True]


def test_a_long_sparkline_keeps_a_peak() -> None:
    long = (0.0,) * 30 + (3.0,) + (0.0,) * 69
    assert sparkline_dots(long, 2, 0.0, 3.0) == sparkline_dots((0.0, 3.0, 0.0, 0.0), 2, 0.0, 3.0)


def test_a_sparkline_ends_at_the_last_value() -> None:
    assert sparkline_dots((0.0,) * 99 + (3.0,), 2, 0.0, 3.0) == sparkline_dots((0.0, 0.0, 0.0, 3.0), 2, 0.0, 3.0)
