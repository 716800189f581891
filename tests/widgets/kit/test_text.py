"""Clipping, wrapping and formatting of text."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from widgets.kit.text import Line, cells, clean, clip, first_fitting, fit, fit_line, format_seconds, line_cells, wrap


def text(line: Line) -> str:
    return "".join(piece for piece, _ in line)


def test_control_characters_are_replaced() -> None:
    assert clean("a\x1b[31mb\nc\u200bd") == "a�[31mb c�d"


def test_clipping_counts_cells_and_not_characters() -> None:
    assert clip("日本語", 6) == "日本語"
    assert cells(clip("日本語", 5)) <= 5
    assert clip("abcdef", 4) == "abc…"
    assert {clip("waited 2,616,700", width) for width in range(8, 16)} == {"waited…"}
    assert clip("abc", 0) == ""


def test_fitting_pads_to_the_width() -> None:
    assert fit("ab", 4, "right") == "  ab"
    assert fit("ab", 4) == "ab  "
    assert fit("日本語", 4) == "日… "


@pytest.mark.integration
@given(
    st.lists(st.tuples(st.text(max_size=8), st.sampled_from(["plain", "good"])), max_size=5).map(
        lambda line: [(clean(piece), ink) for piece, ink in line]
    ),
    st.integers(0, 20),
)
@settings(max_examples=200, deadline=None)
def test_a_fitted_line_has_exactly_the_requested_width(line: Line, width: int) -> None:
    assert line_cells(fit_line(line, width)) == width


def test_a_clipped_line_ends_with_an_ellipsis() -> None:
    assert text(fit_line([("abc", "plain"), ("def", "good")], 4)) == "abc…"
    assert text(fit_line([("abcd", "plain"), ("ef", "good")], 4)) == "abc…"
    assert text(fit_line([("abcd", "plain"), ("  ", "good")], 4)) == "abcd"
    assert text(fit_line([("abc  ", "plain"), ("   ", "good")], 4)) == "abc "  # trailing spaces need no ellipsis
    assert text(fit_line([("abcd", "plain"), ("   ", "good")], 6)) == "abcd  "


def test_words_are_wrapped_between_words_and_inside_long_ones() -> None:
    assert wrap("the bridge is closed", 10) == ("the bridge", "is closed")
    assert wrap("abcdefgh ij", 4) == ("abcd", "efgh", "ij")
    assert wrap("", 4) == ("",)
    assert wrap("漢字 é", 3) == ("漢", "字", "é")


def test_a_word_of_a_million_characters_is_wrapped_in_one_pass() -> None:
    assert len(wrap("é" * 1_000_000, 50)) == 20_000  # measuring the rest for each line would take minutes


def test_times_a_tenth_apart_are_formatted_a_tenth_apart() -> None:
    assert [format_seconds(ms * 1_000, 1) for ms in (0, 50, 150, 250, 251)] == ["0.0", "0.0", "0.1", "0.2", "0.3"]


def test_the_first_text_that_fits_is_chosen_by_its_width_in_cells():
    assert [first_fitting(["日本語", "four", "ab"], width, "-") for width in (6, 5, 2, 1)] == [
        "日本語",
        "four",
        "ab",
        "-",
    ]
    lines = [[("日本", "plain"), ("語", "dim")], [("ab", "plain")]]
    assert [first_fitting(lines, width, []) for width in (6, 5, 1)] == [*lines, []]


def test_a_duration_stays_on_one_line():
    assert wrap("It took 2.3 s, and 40 ms. 3 servers", 12) == ("It took", "2.3 s, and", "40 ms. 3", "servers")
