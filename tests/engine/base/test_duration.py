"""Parsing and formatting of durations."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.duration import brief_duration, format_duration, parse_duration, seconds
from engine.base.errors import ParameterError

MAX_MICROS = 10**17


@pytest.mark.parametrize(
    ("text", "micros"),
    [
        ("90", 90_000_000),
        ("0", 0),
        ("1.5s", 1_500_000),
        ("250ms", 250_000),
        ("2m", 120_000_000),
        ("1h", 3_600_000_000),
        ("40us", 40),
        ("40µs", 40),
        ("0.1s", 100_000),
        ("0.5m", 30_000_000),
        (" 1.5 s ", 1_500_000),
        ("007s", 7_000_000),
        ("0.4us", 0),
        ("0.5us", 1),
        ("1.0000005", 1_000_001),
        ("27777777h", 27_777_777 * 3_600_000_000),
        (".5s", 500_000),
        ("1.s", 1_000_000),
        ("+1s", 1_000_000),
        ("1e3", 1_000_000_000),
        ("1e-3s", 1_000),
        ("1E-3s", 1_000),
        ("2.5e2ms", 250_000),
        ("5_000ms", 5_000_000),
        ("1_0.5_0", 10_500_000),
        ("1e-300", 0),
        ("-0", 0),
        ("40μs", 40),
        ("1,5s", 1_500_000),
        ("1 000", 1_000_000_000),
        ("5 Hours", 18_000_000_000),
    ],
)
def test_text_is_read_exactly(text: str, micros: int) -> None:
    assert parse_duration(text) == micros


@pytest.mark.parametrize(
    ("number", "micros"),
    [(90, 90_000_000), (1.5, 1_500_000), (0.1 + 0.2, 300_000), (1e-6, 1), (4e-7, 0), (0.0001234567890123, 123), (0, 0)],
)
def test_a_number_is_seconds(number: float, micros: int) -> None:
    assert parse_duration(number) == micros


@pytest.mark.parametrize(
    "value",
    [
        "",
        "s",
        "soon",
        ".",
        "e3",
        "1e",
        "1__0",
        "_1",
        "1_",
        "--1",
        "1s2",
        "1 00",
        "5 days",
        "5M",
        "٣s",
        "1.5 ms s",
        "nan",
        "inf",
        "1e+-3",
    ],
)
def test_invalid_text_is_rejected_with_examples(value: str) -> None:
    with pytest.raises(ParameterError, match=r"is not a duration; write it like 90, 1\.5s, 250ms or 2m"):
        parse_duration(value)


@pytest.mark.parametrize("value", ["-1s", -1, -0.5, float("nan"), float("inf"), True, False])
def test_negative_and_non_finite_values_are_rejected(value: str | float) -> None:
    with pytest.raises(ParameterError, match="is not a duration"):
        parse_duration(value)


@pytest.mark.parametrize(
    "value", ["27777778h", "99999999999999999999s", 1e12, "1e999999", "1e999999999999999999h", "9" * 5_000]
)
def test_the_maximum_is_three_thousand_years(value: str | float) -> None:
    with pytest.raises(ParameterError, match="too long a duration; the longest is 27777777h"):
        parse_duration(value)


@pytest.mark.parametrize(
    ("micros", "text"),
    [
        (0, "0s"),
        (1, "1us"),
        (999, "999us"),
        (1_000, "1ms"),
        (1_500, "1.5ms"),
        (250_000, "250ms"),
        (1_500_000, "1.5s"),
        (1_000_001, "1.000001s"),
        (90_000_000, "90s"),
        (7_200_000_000, "7200s"),
    ],
)
def test_format_duration_uses_the_shortest_exact_form(micros: int, text: str) -> None:
    assert format_duration(micros) == text


@pytest.mark.integration
@given(st.integers(0, MAX_MICROS) | st.integers(0, 10**7))
def test_formatted_durations_round_trip(micros: int) -> None:
    assert parse_duration(format_duration(micros)) == micros


@pytest.mark.integration(everywhere=True)
@given(st.integers(0, 10**12))
def test_seconds_round_trip(micros: int) -> None:
    assert parse_duration(seconds(micros)) == micros


@pytest.mark.parametrize(
    ("micros", "text"),
    [
        (0, "0s"),
        (7, "7us"),
        (1_499, "1ms"),
        (230_400, "230ms"),
        (999_400, "999ms"),
        (999_600, "1s"),
        (9_655_652, "9.66s"),
        (60_000_000, "60s"),
        (99_994_000, "99.99s"),
        (1_204_300_000, "1,204s"),
        (-2_500_000, "−2.5s"),
    ],
)
def test_brief_duration_rounds_to_a_few_digits(micros: int, text: str) -> None:
    assert brief_duration(micros) == text
