"""Parsing of numbers, directly and in commands."""

from decimal import Decimal
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.commands import vocabulary as c
from engine.base.commands.grammar import parse
from engine.base.commands.specs import ArgSpec, CommandSpec
from engine.base.commands.values import Selector, SelectorTerm, quote
from engine.base.errors import CommandError
from engine.base.numbers import read_float, read_integer, read_number


@pytest.mark.parametrize(
    ("text", "value"),
    [
        (".3", "0.3"),
        ("5.", "5"),
        ("+5", "5"),
        ("-0.5", "-0.5"),
        ("5_000", "5000"),
        ("1_0.2_5e1", "102.5"),
        ("1e-3", "0.001"),
        ("1E3", "1000"),
        ("007", "7"),
        ("0e0", "0"),
        (" 5 ", "5"),
    ],
)
def test_a_number_is_read_exactly(text: str, value: str) -> None:
    number = read_number(text)
    assert number is not None
    assert number == Decimal(value)
    assert read_float(text) == float(value)


@pytest.mark.parametrize(
    "text",
    [
        "",
        ".",
        "e",
        "1e",
        "e1",
        "_1",
        "1_",
        "1__0",
        "1._5",
        "1_.5",
        "+-1",
        "1,5",
        "0x10",
        "٣",
        "½",
        "nan",
        "inf",
        "infinity",
        "1e1.5",
        "1 0",
        "1e_5",
        "True",
    ],
)
def test_non_numeric_text_gives_none(text: str) -> None:
    assert read_number(text) is None
    assert read_integer(text) is None
    assert read_float(text) is None


@pytest.mark.parametrize("text", ["1e999999", "1e-999999", "-1e99999999999999999999", "9" * 10**6, "0." + "9" * 10**6])
def test_enormous_numbers_raise_overflow_error(text: str) -> None:
    for read in (read_number, read_integer, read_float):
        with pytest.raises(OverflowError):
            read(text)


@pytest.mark.integration
@given(st.decimals(allow_nan=False, allow_infinity=False, places=4, min_value=-(10**12), max_value=10**12))
def test_every_decimal_is_read_exactly(value: Decimal) -> None:
    assert read_integer(str(value), 10_000) == int(value * 10_000)


@pytest.mark.parametrize(
    ("text", "plain"),
    [
        ("at .5s crash a", "at 500ms crash a"),
        ("at 1e-3s crash a", "at 1ms crash a"),
        ("at event 1_000 crash a", "at event 1000 crash a"),
        ("crash .5%", "crash 0.5%"),
        ("crash 1e1%", "crash 10%"),
        ("crash 1_0", "crash 10"),
        ("loss 2.50%", "loss 2.5%"),
        ("loss +.5%", "loss 0.5%"),
        ("slow a .5x", "slow a 0.5x"),
        ("slow a 1e1x", "slow a 10x"),
        ("bandwidth .5MB/s", "bandwidth 500kB/s"),
        ("bandwidth 1e3B/s", "bandwidth 1kB/s"),
        ("bandwidth 64_000B/s", "bandwidth 64kB/s"),
        ("latency .5ms..1e-3s", "latency 500us..1ms"),
        ("latency lognormal .05 .5", "latency lognormal 50ms 0.5"),
        ("skew a +.5s", "skew a +500ms"),
        ("skew a -1e-3", "skew a -1ms"),
        ("skew a +.5%", "skew a +0.5%"),
        ("join 1_000 miner", "join 1000 miner"),
        ("edit m1 a=.5 b=+5 c=5_000 d=1e3 e=-.5", "edit m1 a=0.5 b=5 c=5000 d=1000.0 e=-0.5"),
    ],
)
def test_every_command_reads_numbers_alike(text: str, plain: str) -> None:
    assert str(parse(text)) == plain
    assert parse(plain) == parse(text)


@pytest.mark.parametrize(
    "text",
    [
        "at 1e999999 crash a",
        "at event 1e999999 crash a",
        "crash 1e999999%",
        "loss 1e999999%",
        "slow a 1e999999x",
        "bandwidth 1e999999MB/s",
        "latency lognormal 1s 1e999999",
        "skew a +1e999999",
        "skew a +1e999999%",
        "join 1_000_000_000_000_000_000",
        "edit m1 a=.1e999999",
        "edit m1 a=+1e999999",
        "at nan crash a",
        "loss nan%",
        "slow a infx",
        "at -5 crash a",
    ],
)
def test_every_command_rejects_out_of_range_numbers(text: str) -> None:
    with pytest.raises(CommandError):
        parse(text)


def test_quotes_distinguish_a_numeric_name_from_a_count() -> None:
    assert quote("5_000") == '"5_000"'
    assert parse("crash 5_000") == c.ScheduledCommand(c.Crash(Selector((SelectorTerm(count=5_000),))))
    assert parse('crash "5_000"') == c.ScheduledCommand(c.Crash(Selector((SelectorTerm("5_000"),))))


@pytest.mark.parametrize(
    ("kind", "text", "value"),
    [
        ("int", "5_000", 5_000),
        ("int", "-5", -5),
        ("number", ".5", 0.5),
        ("duration", ".5", c.Duration(500_000)),
        ("factor", "x.5", c.Factor(500)),
    ],
)
def test_scenario_commands_read_numbers_alike(kind: Any, text: str, value: Any) -> None:
    own = {"do": CommandSpec("do", (ArgSpec("it", kind),))}
    assert parse(f"do {text}", own) == c.ScheduledCommand(c.ScenarioCommand("do", (value,)))
