"""Commands as people type them: blanks before units, decimal commas, capitals and line ends."""

import pytest

from app.runs.live.commands.scripts import read_lines
from engine.base.commands.grammar import parse, parse_script
from engine.base.commands.specs import ArgSpec, CommandSpec
from engine.base.errors import CommandError
from scenarios.registry import find

WAIT = CommandSpec("wait", (ArgSpec("time", "duration", ""), ArgSpec("label", "word", "")), "", "wait 1s a")
OWN = {"wait": WAIT, **{spec.name: spec for spec in find("scaling").commands}}


@pytest.mark.parametrize(
    ("typed", "clean"),
    [
        ("At 2 S Crash 12.5 % OF a-*", "at 2s crash 12.5% of a-*"),
        ("at 1,5 seconds HEAL", "at 1.5s heal"),
        ("at 2\u00a0min heal", "at 120s heal"),
        ("loss 2,5 % a > b", "loss 2.5% a > b"),
        ("latency 5 ms .. 20 ms", "latency 5ms..20ms"),
        ("latency 0,5 ms..1,5 ms a - b", "latency 0.5ms..1.5ms a - b"),
        ("latency Lognormal 50 ms 0,5", "latency lognormal 50ms 0.5"),
        ("bandwidth 1,5 MB/s", "bandwidth 1.5MB/s"),
        ("skew a -250 ms", "skew a -250ms"),
        ("slow a 1,5 x", "slow a 1.5x"),
        ("spike x3 FOR 20 s", "spike x3 for 20s"),
        ("latency 2 s > t", "latency 2s s > t"),
        ("wait 5 m", "wait 5s m"),
        ("wait 5 m a", "wait 300s a"),
    ],
)
def test_an_ordinary_form_means_the_same_as_the_clean_one(typed, clean):
    assert parse(typed, OWN, typed=True) == parse(clean, OWN)


@pytest.mark.parametrize(
    ("typed", "message"),
    [
        ("crash 12,5 %", r"write 12\.5 %"),
        ("partition 33,3% | *", r"write 33\.3%"),
        ("crash 1,500", "write 1500 for one number, or '1, 500' for two groups"),
        ("at 1,500ms heal", "write 1500 or 1.5"),
        ("latency 0.1...5", "a range with two dots"),
    ],
)
def test_an_ambiguous_form_is_refused(typed, message):
    with pytest.raises(CommandError, match=message):
        parse(typed, typed=True)


@pytest.mark.parametrize("selector", ["12, 5%", "10%,5%", "a-1,5%", "2,3"])
def test_a_list_of_agents_is_not_taken_for_a_number(selector):
    timed = parse(f"crash {selector}", typed=True)
    assert len(timed.command.who.items) == 2
    assert parse(str(timed)) == timed


@pytest.mark.parametrize("line_end", ["\r", "\r\n", "\u2028", "\x85"])
def test_a_comment_ends_at_any_line_end(line_end):
    text = f"\ufeff# comment{line_end}heal{line_end}"
    assert parse_script(text) == [parse("heal")]
    assert [(line.number, line.timed) for line in read_lines(text, {})[0]] == [(2, parse("heal"))]
