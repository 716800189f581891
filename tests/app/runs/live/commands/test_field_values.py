"""All forms read numbers, units and names alike."""

import pytest

from app.runs.live.commands.field_values import read_agents, read_amount, read_duration
from engine.base.errors import CommandError

NAMES = ("w-1", "w-2", "a-03", "big agent")


@pytest.mark.parametrize(
    ("kind", "text", "word"),
    [
        ("number", "60 %", "60%"),
        ("number", "0,6", "0.6"),
        ("percentage", "0,5", "0.5%"),
        ("factor", "2,5", "2.5x"),
        ("factor", "3 ×", "3x"),
        ("int", "1 000", "1000"),
        ("duration", "1,5 s", "1.5s"),
        ("skew", "-2 s", "-2s"),
        ("skew", "+5 %", "+5%"),
        ("latency", "0", "0"),
        ("latency", "0..80 ms", "0..80ms"),
        ("latency", "lognormal 50 ms 0,5", "lognormal 50ms 0.5"),
        ("latency", "default", "default"),
        ("bandwidth", "64 kB/s", "64kB/s"),
    ],
)
def test_an_amount_may_have_a_decimal_comma_and_a_space_before_its_unit(kind, text, word):
    assert read_amount("field", kind, text) == word


@pytest.mark.parametrize(
    ("kind", "text", "message"),
    [
        ("latency", "10..80", "needs a unit, such as 10ms..80ms or 10s..80s"),
        ("latency", "10..80ms", "needs a unit, such as 10ms..80ms or"),
        ("latency", "0.5", "needs a unit, such as 0.5ms or 0.5s"),
        ("latency", "lognormal 50 0.5", "needs a unit"),
        ("skew", "-2", "needs a unit, such as -2ms or -2s"),
        ("duration", "5", "needs a unit"),
        ("number", "1,500", "is ambiguous"),
        ("number", "much", "“field” needs a number"),
        ("int", "2.5", "“field” needs a whole number, not '2.5'"),
        ("percentage", "30% r0 > r1", "“field” needs a percentage"),
        ("percentage", "101", "from 0% to 100%"),
    ],
)
def test_an_error_names_the_field_and_what_it_needs(kind, text, message):
    with pytest.raises(CommandError, match=message):
        read_amount("field", kind, text)


def test_a_duration_is_optional_and_above_zero():
    assert (read_duration("for", ""), read_duration("for", "2 s")) == (None, 2_000_000)
    with pytest.raises(CommandError, match="above 0"):
        read_duration("for", "0")


@pytest.mark.parametrize(
    ("text", "selector"),
    [("w2", "w-2"), ("W1 and a3", "w-1,a-03"), ("w1 w9", "w-1,w9"), ("big agent", '"big agent"'), ("30 %", "30%")],
)
def test_names_need_no_hyphens_zeros_or_commas(text, selector):
    assert read_agents("who", text, NAMES) == selector
