"""The command language: syntax, error messages, and the round trip between text and data."""

from typing import Any, get_args

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from engine.base.commands import vocabulary as c
from engine.base.commands.completion import complete, last_word
from engine.base.commands.grammar import parse, parse_script, parse_selector
from engine.base.commands.reference import BUILTIN
from engine.base.commands.specs import ArgSpec, CommandSpec
from engine.base.commands.value_parser import EXPECTED_FACTOR
from engine.base.commands.values import (
    MILLION,
    Constant,
    LinkSelector,
    LogNormal,
    MessagePattern,
    Selector,
    SelectorTerm,
    TimerPattern,
    Uniform,
)
from engine.base.errors import CommandError, ScenarioError

RECEIVER_OR_KIND = "' > ' and the receiver (* for any), or a kind of message in one word, as in the log"
OWN = {
    spec.name: spec
    for spec in (
        CommandSpec("rumour", (ArgSpec("agent", "agent"), ArgSpec("text", "text"))),
        CommandSpec(
            "spend",
            (
                ArgSpec("who", "who"),
                ArgSpec("coins", "int"),
                ArgSpec("fee", "number"),
                ArgSpec("wait", "duration", optional=True),
                ArgSpec("kind", "word", optional=True),
            ),
        ),
        CommandSpec("tell", (ArgSpec("who", "who", optional=True),)),
    )
}


def who(*names: str) -> Selector:
    return Selector(tuple(SelectorTerm(name) for name in names))


def command(text: str) -> c.Command:
    timed = parse(text, OWN)
    assert timed is not None
    assert (timed.at, timed.after) == (None, None)
    return timed.command


def error(text: str) -> CommandError:
    with pytest.raises(CommandError) as caught:
        parse(text, OWN)
    return caught.value


A, B = who("a"), who("b")
A_TO_B, A_WITH_B = LinkSelector(A, B), LinkSelector(A, B, both=True)


# --- each command ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("crash a", c.Crash(A)),
        ("restart a,b", c.Restart(who("a", "b"))),
        ("freeze a , b", c.Freeze(who("a", "b"))),
        ("thaw *", c.Thaw(who("*"))),
        ("leave miner-[12]", c.Leave(who("miner-[12]"))),
        ("join", c.Join()),
        ("join 3", c.Join(3)),
        ("join miner", c.Join(1, "miner")),
        ("join 3 miner", c.Join(3, "miner")),
        ("partition a,b | c-1", c.Partition((who("a", "b"), who("c-1")))),
        ("partition a|b|3", c.Partition((A, B, Selector((SelectorTerm(count=3),))))),
        ("partition a > b", c.OneWay(A, B)),
        ("heal", c.Heal()),
        ("heal a > b", c.Heal(c.OneWay(A, B))),
        ("heal a | b", c.Heal(c.Partition((A, B)))),
        ("latency 20ms", c.SetLatency(Constant(20_000))),
        ("latency 5ms..0.02s a > b", c.SetLatency(Uniform(5_000, 20_000), A_TO_B)),
        ("latency lognormal 20ms 0.5 a - b", c.SetLatency(LogNormal(20_000, 0.5), A_WITH_B)),
        ("latency default", c.SetLatency(None)),
        ("loss 2.5%", c.SetLoss(25_000)),
        ("loss 0.0001% a > b", c.SetLoss(1, A_TO_B)),
        ("duplicate 100%", c.SetDuplicate(1_000_000)),
        ("reorder 1% a - b", c.SetReorder(10_000, A_WITH_B)),
        ("bandwidth 500B/s", c.SetBandwidth(500)),
        ("bandwidth 1.5MB/s a > b", c.SetBandwidth(1_500_000, A_TO_B)),
        ("bandwidth 64kB/s", c.SetBandwidth(64_000)),
        ("bandwidth off", c.SetBandwidth(None)),
        ("skew a +250ms", c.Skew(A, offset=250_000)),
        ("skew a -1s", c.Skew(A, offset=-1_000_000)),
        ("skew a +5%", c.Skew(A, rate=50_000)),
        ("skew a -0.5%", c.Skew(A, rate=-5_000)),
        ("slow a 10x", c.Slow(A, 10_000)),
        ("slow a 1.5x", c.Slow(A, 1_500)),
        ("drop m4711", c.DropMessage(4711)),
        ("reseed 7", c.Reseed(7)),
        ("deliver m0", c.DeliverMessage(0)),
        ("deliver m7 in 250ms", c.DeliverMessage(7, 250_000)),
        ("duplicate m1", c.DuplicateMessage(1)),
        (
            'edit m1 a=7 b=word c="two words" d={"x": [1, null]} e=true f=1.5 g=a,b|c',
            c.EditMessage(
                1,
                {
                    "a": 7,
                    "b": "word",
                    "c": "two words",
                    "d": {"x": [1, None]},
                    "e": True,
                    "f": 1.5,
                    "g": "a,b|c",
                },
            ),
        ),
        ("byzantine a equivocate", c.Byzantine(A, "equivocate")),
        ("byzantine a honest", c.Byzantine(A, "honest")),
        ("rumour a hello, world | yes > no", c.ScenarioCommand("rumour", ("a", "hello, world | yes > no"))),
        ("spend a 5 2.5", c.ScenarioCommand("spend", (A, 5, 2.5))),
        ("spend a -5 1e3 2m slow", c.ScenarioCommand("spend", (A, -5, 1000.0, c.Duration(120_000_000), "slow"))),
        ("tell", c.ScenarioCommand("tell")),
        ("tell a,b", c.ScenarioCommand("tell", (who("a", "b"),))),
    ],
)
def test_a_command_is_parsed_into_its_data_type(text: str, expected: c.Command) -> None:
    assert command(text) == expected


@pytest.mark.parametrize(
    ("text", "items"),
    [
        ("miner-3", [SelectorTerm("miner-3")]),
        ("3", [SelectorTerm(count=3)]),
        ("30%", [SelectorTerm(share=300_000)]),
        ("2 of miner", [SelectorTerm("miner", count=2)]),
        ("10% of miner-*,a-7", [SelectorTerm("miner-*", share=100_000), SelectorTerm("a-7")]),
        ("3 of *", [SelectorTerm(count=3)]),
        ("of", [SelectorTerm("of")]),
        ('"3", "two words"', [SelectorTerm("3"), SelectorTerm("two words")]),
        ('1 of "50%"', [SelectorTerm("50%", count=1)]),
    ],
)
def test_a_selector_is_a_list_of_items(text: str, items: list[SelectorTerm]) -> None:
    assert parse_selector(text) == Selector(tuple(items))


@pytest.mark.parametrize(
    ("text", "canonical"),
    [
        ("crash   a ,  b", "crash a,b"),
        ("crash 3 of *", "crash 3"),
        ("join 1 miner", "join miner"),
        ("latency 1000ms a  -  b", "latency 1s a - b"),
        ("bandwidth 1500kB/s", "bandwidth 1.5MB/s"),
        ("skew a 0.25s", "skew a +250ms"),
        ("skew a -0s", "skew a +0s"),
        ("slow a 10.0x", "slow a 10x"),
        ("slow a x1.5", "slow a 1.5x"),
        ("loss 2.50%", "loss 2.5%"),
        ("edit m1 a=word b={ }", 'edit m1 a="word" b={}'),
        ("rumour a hello world", 'rumour a "hello world"'),
        ("rumour a hello", "rumour a hello"),
        ("at 90 heal", "at 90s heal"),
        ("at event 007 heal", "at event 7 heal"),
    ],
)
def test_a_command_has_one_canonical_text(text: str, canonical: str) -> None:
    assert str(parse(text, OWN)) == canonical


def test_the_prefix_at_gives_a_time_or_the_number_of_an_event() -> None:
    assert parse("at 4.2s heal") == c.ScheduledCommand(c.Heal(), at=4_200_000)
    assert parse("at 0 heal") == c.ScheduledCommand(c.Heal(), at=0)
    assert parse("at event 12 heal") == c.ScheduledCommand(c.Heal(), after=12)


@pytest.mark.parametrize("text", ["", "  \t ", "# crash a", "   # crash a"])
def test_blank_lines_and_comments_are_not_a_command(text: str) -> None:
    assert parse(text) is None


def test_a_comment_starts_after_a_blank_and_outside_quotes() -> None:
    assert command("crash a # not b") == c.Crash(A)
    assert command("crash a#1") == c.Crash(who("a#1"))
    assert command("crash a,#1") == c.Crash(who("a", "#1"))
    assert command("join # miner") == c.Join()
    assert command('rumour a "x # y" # z') == c.ScenarioCommand("rumour", ("a", "x # y"))
    assert command('rumour a x "# y" z#1 # w') == c.ScenarioCommand("rumour", ("a", 'x "# y" z#1'))
    assert command('rumour a 5" wide # w') == c.ScenarioCommand("rumour", ("a", '5" wide'))
    assert command('edit m1 a="# b" # c') == c.EditMessage(1, {"a": "# b"})


def test_quoted_text_may_contain_any_character() -> None:
    assert command(r'rumour a "say \"hi\" \\ then\n go"') == c.ScenarioCommand("rumour", ("a", 'say "hi" \\ then\n go'))
    assert command('crash "my agent"') == c.Crash(who("my agent"))
    assert command('rumour a ""') == c.ScenarioCommand("rumour", ("a", ""))


def test_a_handler_gets_durations_as_microseconds() -> None:
    own = command("spend a 5 1 2s")
    assert isinstance(own, c.ScenarioCommand)
    assert own.argument_values == (A, 5, 1.0, 2_000_000)


# --- errors ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("text", "column", "message"),
    [
        (
            "crash",
            6,
            "expected agents (a name, a glob, a role, a count or a percentage), found the end of the line",
        ),
        (
            "crash a,",
            9,
            "expected agents (a name, a glob, a role, a count or a percentage), found the end of the line",
        ),
        ("crash a b", 9, "expected a comma or the end of the command, found 'b'"),
        ("crash 1000000000000000", 7, "expected a count of agents, found '1000000000000000'"),
        ("crash 3 of", 11, "expected a name, a glob or a role after 'of', found the end of the line"),
        (
            "crash 120%",
            7,
            "expected a percentage such as 2.5% (0% to 100%, at most four decimals), found '120%'",
        ),
        ('crash "a', 7, "expected a closing quote for the one here"),
        (
            "heal all",
            9,
            "expected ' | ' or ' > ' and the other side ('heal' alone removes every partition), "
            "found the end of the line",
        ),
        (
            "partition a",
            12,
            "expected ' | ' or ' > ' and the other side of the partition, found the end of the line",
        ),
        ("partition a > b > c", 17, "expected a comma or the end of the command, found '>'"),
        ("latency soon", 9, "expected a time such as 250ms or 1.5s, found 'soon'"),
        ("latency 9ms..5ms", 9, "expected the shorter time first, found '9ms..5ms'"),
        ("latency lognormal 0s 1", 19, "expected a median above 0, found '0s'"),
        ("latency lognormal 5ms 0", 23, "expected sigma above 0 and at most 10, found '0'"),
        (
            "latency 5ms a",
            14,
            "expected ' > ' or ' - ' and the other end of the links, found the end of the line",
        ),
        ("loss 2", 6, "expected a percentage such as 2.5% (0% to 100%, at most four decimals), found '2'"),
        (
            "loss 1.00001%",
            6,
            "expected a percentage such as 2.5% (0% to 100%, at most four decimals), found '1.00001%'",
        ),
        (
            "duplicate 5x",
            11,
            "expected a percentage such as 2.5% (0% to 100%, at most four decimals), found '5x'",
        ),
        ("deliver m7 at 1s", 12, "expected 'in' and a time, or the end of the line, found 'at'"),
        ("duplicate m1x", 11, "expected a message such as m4711, found 'm1x'"),
        ("drop vote a", 12, f"expected {RECEIVER_OR_KIND}, found the end of the line"),
        ("hold call for proposals", 15, f"expected {RECEIVER_OR_KIND}, found 'proposals'"),
        ("edit value=7", 6, "expected a message such as m4711, or a kind of message, found 'value=7'"),
        ("hold", 5, "expected 'timers', a message such as m4711, or a kind of message, found the end of the line"),
        ("fire 2 of a", 6, "a step cannot wait for the random agents '2 of a'; use names, a role, a title or a glob"),
        ("when a up", 10, "expected a command after the condition, as in 'when r2 crashed heal'"),
        ("when a up slow a", 17, f"expected {EXPECTED_FACTOR}, found the end of the line"),
        (
            "when a up when b up heal",
            11,
            "expected one 'when'; join conditions with 'and', or use two lines, found 'when'",
        ),
        ("when a up stop never", 11, "expected a command that changes the run; write 'stop when CONDITION'"),
        ("at 1s then heal", 7, "expected a command; 'then' can only start a line, found 'then'"),
        (
            "bandwidth 5",
            11,
            "expected 'off', or a rate in bytes per second, such as 500B/s, 64kB/s or 1.5MB/s, found '5'",
        ),
        ("skew a", 7, "expected an amount such as +250ms, -1s or +5%, found the end of the line"),
        ("skew a -100%", 8, "expected a clock drift above -100%, found '-100%'"),
        (
            "slow a 10",
            8,
            "expected a factor above 0 such as 10x or x1.5, of at most three decimals, found '10'",
        ),
        (
            "slow a 0x",
            8,
            "expected a factor above 0 such as 10x or x1.5, of at most three decimals, found '0x'",
        ),
        ("drop 4711", 6, "expected a message such as m4711, found '4711'"),
        ("edit m1", 8, "expected a change such as value=7, without spaces, found the end of the line"),
        ("edit m1 a = 7", 9, "expected a change such as value=7, without spaces, found 'a'"),
        ("edit m1 a=1 a=2", 13, "expected each field once (a is repeated), found 'a=2'"),
        ("edit m1 a=[1,", 14, "invalid JSON: Expecting value"),
        ("edit m1 a=[NaN]", 11, "expected valid JSON, found NaN, Infinity or an unpaired surrogate"),
        ("edit m1 a=1e999", 11, "expected a number within 64 bits, found a larger one"),
        ("edit m1 a=[]x", 13, "expected a space, found 'x'"),
        ("byzantine a", 12, "expected a mode, or 'honest' to end it, found the end of the line"),
        ("rumour a", 9, "expected TEXT (text), found the end of the line"),
        ('rumour a "x" y', 14, "expected the end of the command, found 'y'"),
        ("spend a five 1", 9, "expected COINS (a whole number), found 'five'"),
        ("spend a 5 lots", 11, "expected FEE (a number), found 'lots'"),
        ("spend a 5 1 soon", 13, "expected a time such as 250ms or 1.5s, found 'soon'"),
        ("at", 3, "expected a time such as 4.2s, or 'event' and its number, found the end of the line"),
        ("at noon heal", 4, "expected a time such as 250ms or 1.5s, found 'noon'"),
        ("at event x heal", 10, "expected the number of an event, found 'x'"),
        ("at 5s", 6, "expected a command, found the end of the line"),
        ("at 5s at 6s heal", 7, "expected a command, not a second 'at', found 'at'"),
        (", a", 1, "expected a command, found ','"),
    ],
)
def test_an_error_gives_the_column_and_the_expected_token(text: str, column: int, message: str) -> None:
    caught = error(text)
    assert (caught.column, caught.message) == (column, message)


@pytest.mark.parametrize(
    ("text", "column", "message"),
    [
        ("crahs a", 1, "there is no command 'crahs'; did you mean 'crash'?"),
        ("at 5s partitoin a | b", 7, "there is no command 'partitoin'; did you mean 'partition'?"),
        ("rumor a hello", 1, "there is no command 'rumor'; did you mean 'rumour'?"),
        ("zzz", 1, "there is no command 'zzz'; expected one such as crash, partition or heal"),
    ],
)
def test_an_unknown_command_suggests_the_nearest(text: str, column: int, message: str) -> None:
    caught = error(text)
    assert (caught.column, caught.message) == (column, message)


@pytest.mark.parametrize(
    "text",
    [
        "crash " + "9" * 5000,
        "latency " + "9" * 5000,
        "latency " + "9" * 30,
        "edit m1 a=" + "9" * 5000,
        "edit m1 a=" + "[" * 100_000,
        'edit m1 a="\\ud800"',
        "crash \ud800",
    ],
)
def test_oversized_values_raise_a_command_error(text: str) -> None:
    assert error(text).column is not None


# --- scripts --------------------------------------------------------------------------------------


def test_a_script_has_one_command_per_line() -> None:
    text = "\ufeff# a fault schedule\r\n\r\nat 2s crash a  # the leader\r\nat 4s restart a\n"
    assert parse_script(text) == [
        c.ScheduledCommand(c.Crash(A), at=2_000_000),
        c.ScheduledCommand(c.Restart(A), at=4_000_000),
    ]


def test_a_script_error_names_the_source_line_and_column() -> None:
    with pytest.raises(CommandError) as caught:
        parse_script("# one\n\nheal\n  crash a b\n", source="faults.txt")
    assert (caught.value.source, caught.value.line, caught.value.column) == ("faults.txt", 4, 11)
    assert str(caught.value).startswith("faults.txt, line 4, column 11: expected a comma or")


# --- a scenario's own commands and the help table -------------------------------------------------


def test_a_scenario_commands_syntax_is_built_from_its_arguments() -> None:
    assert OWN["spend"].syntax == "spend WHO COINS FEE [WAIT] [KIND]"


@pytest.mark.parametrize(
    ("name", "args"),
    [
        ("two words", ()),
        ("crash", ()),
        ("at", ()),
        ("x", (ArgSpec("a", "int", optional=True), ArgSpec("b", "int"))),
        ("x", (ArgSpec("a", "text"), ArgSpec("b", "int"))),
    ],
)
def test_an_unparsable_scenario_command_declaration_is_rejected(name: str, args: tuple[ArgSpec, ...]) -> None:
    with pytest.raises(ScenarioError):
        CommandSpec(name, args)


def test_the_help_table_has_a_working_example_of_every_command() -> None:
    examples = [(usage, command(usage.example)) for usage in BUILTIN]
    for usage, example in examples:
        assert usage.example.split()[0] == usage.syntax.split()[0] == usage.name
        assert str(example).replace('"r3 view > 0"', "r3 view > 0") == usage.example  # `when` quotes its condition
    assert {type(example) for _, example in examples} == set(get_args(c.Command)) - {c.ScenarioCommand}


@pytest.mark.parametrize(
    ("text", "condition", "inner"),
    [
        ("when r3 view > 0 crash r3  # a comment", "r3 view > 0", "crash r3"),
        ("when crash 2 times restart *", "crash 2 times", "restart *"),
        ("when r1 crash heal", "r1 crash", "heal"),
        ("when r0 byzantine crash r0", "r0 byzantine", "crash r0"),
        ("when r0 crash and time > 1s HEAL", "r0 crash and time > 1s", "heal"),
        ("when a up rumour a we must heal", "a up", "rumour a we must heal"),
        ('when "a b" crashed drop vote a > b', '"a b" crashed', "drop vote a > b"),
        ('when "r1 up" crash heal', "r1 up", "crash heal"),
    ],
)
def test_the_condition_of_when_ends_where_the_command_starts(text: str, condition: str, inner: str) -> None:
    assert command(text) == c.When(condition, command(inner))


def test_untimed_lines_follow_the_first_step_of_a_script() -> None:
    script = "hold timers\nfire a\nat 2s heal\nstop when a up\ncrash a\ndrop vote"
    assert [one.follows for one in parse_script(script)] == [False, False, False, False, True, True]
    assert not any(one.follows for one in parse_script("hold vote\ndrop m1\nunhold\ncrash a"))


@pytest.mark.parametrize("name", ["hold", "unhold", "fire", "when", "then"])
def test_a_scenarios_own_command_wins_over_a_newer_built_in_one(name: str) -> None:
    own = {name: CommandSpec(name, (ArgSpec("what", "word"),))}
    assert parse_script(f"{name} timers\nheal", own) == [
        c.ScheduledCommand(c.ScenarioCommand(name, ("timers",))),
        c.ScheduledCommand(c.Heal()),
    ]


# --- completion -----------------------------------------------------------------------------------


def completed(text: str) -> list[str]:
    return complete(text, OWN, agents=["a-1", "a-2", "boss"], roles=["miner", "user"], modes=["lie", "mute"])


EVERYBODY = ["miner", "user", "a-*", "a-1", "a-2", "boss"]


@pytest.mark.parametrize(
    ("text", "candidates"),
    [
        ("cr", ["crash"]),
        ("at", []),
        ("at ", ["event"]),
        ("at 5s he", ["heal"]),
        ("ru", ["rumour"]),
        ("crash ", EVERYBODY),
        ("crash a", ["a-1", "a-2", "a-*"]),
        ("crash a-1,b", ["boss"]),
        ("crash 3 ", ["of"]),
        ("crash 3 of mi", ["miner"]),
        ("crash # ", []),
        ("join 3 ", ["miner", "user"]),
        ("partition a-1 ", ["|", ">"]),
        ("partition a-1 | ", EVERYBODY),
        ("latency ", ["lognormal", "default"]),
        ("loss 5% bo", ["boss"]),
        ("loss 5% boss ", [">", "-"]),
        ("bandwidth o", ["off"]),
        ("byzantine boss ", ["lie", "mute", "honest"]),
        ("rumour ", ["a-1", "a-2", "boss"]),
        ("rumour boss ", []),
        ("tell u", ["user"]),
        ("cancel ", []),
        ("nonsense ", []),
        ("crash \ud800 ", []),
    ],
)
def test_completion_offers_the_valid_next_tokens(text: str, candidates: list[str]) -> None:
    assert completed(text) == candidates


def test_completion_of_an_empty_line_offers_every_command() -> None:
    candidates = completed("")
    assert {usage.name for usage in BUILTIN} | set(OWN) | {"at", "then"} == set(candidates)
    assert len(candidates) == len(set(candidates))


def test_a_completion_replaces_the_last_word() -> None:
    assert [last_word(text) for text in ("", "cr", "crash ", "crash a-1,a", "partition a|b")] == [
        "",
        "cr",
        "",
        "a",
        "b",
    ]


# --- text and data are one ------------------------------------------------------------------------

awkward = st.text(st.characters(exclude_categories=["Cs"]), max_size=12) | st.sampled_from(
    [
        "3",
        "5%",
        "-",
        "of",
        "at",
        "event",
        "a,b",
        "a b",
        "#",
        "a #b",
        '"',
        "\\",
        "m1",
        "default",
        "\r\n",
        "\u2028",
        ">",
    ]
)
names = st.sampled_from(["a", "a-01", "miner-*", "x[12]?", "dc/rack.3", "é"]) | awkward
micros = st.integers(0, 10**15)
ppm = st.integers(0, MILLION)
items = (
    st.builds(SelectorTerm, names)
    | st.builds(SelectorTerm, names, count=st.integers(1, 10**15 - 1))
    | st.builds(SelectorTerm, names, share=ppm)
)
selectors = st.lists(items, min_size=1, max_size=3).map(lambda some: Selector(tuple(some)))
links = st.none() | st.builds(LinkSelector, selectors, selectors, st.booleans())
latencies = (
    st.none()
    | st.builds(Constant, micros)
    | st.tuples(micros, micros).map(lambda pair: Uniform(min(pair), max(pair)))
    | st.builds(LogNormal, st.integers(1, 10**15), st.floats(0, 10, exclude_min=True))
)
json_values = st.recursive(
    st.none()
    | st.booleans()
    | st.integers(-(2**63), 2**64 - 1)
    | st.floats(allow_nan=False, allow_infinity=False)
    | awkward,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(awkward, inner, max_size=3),
    max_leaves=4,
)
fields = st.dictionaries(st.from_regex(r"[a-z_][\w.-]{0,5}", fullmatch=True), json_values, min_size=1, max_size=3)
numbers = st.floats(allow_nan=False, allow_infinity=False)
spends = st.tuples(
    selectors, st.integers(-(10**15) + 1, 10**15 - 1), numbers, st.builds(c.Duration, micros), awkward
).flatmap(lambda args: st.integers(3, 5).map(lambda kept: c.ScenarioCommand("spend", args[:kept])))

fixed_selectors = st.lists(st.builds(SelectorTerm, names), min_size=1, max_size=3).map(tuple).map(Selector)
kinds = (awkward | st.sampled_from(["timers", "in", "*", "m"])).filter(bool)
patterns = st.builds(
    MessagePattern, kinds, st.none() | st.builds(LinkSelector, fixed_selectors, fixed_selectors, st.booleans())
)
hold_targets = (
    st.builds(MessagePattern, kinds, links) | st.builds(TimerPattern, selectors, awkward) | st.integers(0, 10**15 - 1)
)

BY_TYPE: dict[type, st.SearchStrategy[Any]] = {
    **{kind: st.builds(kind, selectors) for kind in (c.Crash, c.Restart, c.Freeze, c.Thaw, c.Leave)},
    **{kind: st.builds(kind, ppm, links) for kind in (c.SetLoss, c.SetDuplicate, c.SetReorder)},
    **{
        kind: st.builds(kind, micros.map(lambda n: n % 10**15))
        for kind in (c.DropMessage, c.DeliverMessage, c.DuplicateMessage)
    },
    c.CrashAt: st.builds(c.CrashAt, fixed_selectors, awkward | st.sampled_from(["never", "Never", "5s", ".5s"])),
    c.Stop: st.builds(c.Stop, awkward.map(str.strip)),
    c.Join: st.builds(c.Join, st.integers(1, 10**6), awkward),
    c.Partition: st.lists(selectors, min_size=2, max_size=4).map(lambda groups: c.Partition(tuple(groups))),
    c.OneWay: st.builds(c.OneWay, selectors, selectors),
    c.Heal: st.builds(c.Heal, st.none() | st.builds(c.OneWay, selectors, selectors)),
    c.Cancel: st.just(c.Cancel()),
    c.Reseed: st.builds(c.Reseed, st.integers(0, 10**15 - 1)),
    c.SetLatency: st.builds(c.SetLatency, latencies, links),
    c.SetBandwidth: st.builds(c.SetBandwidth, st.none() | st.integers(1, 10**15), links),
    c.Skew: st.builds(c.Skew, selectors, offset=st.integers(-(10**15), 10**15))
    | st.builds(c.Skew, selectors, rate=st.integers(1 - MILLION, 10**15)),
    c.Slow: st.builds(c.Slow, selectors, st.integers(1, 10**12)),
    c.EditMessage: st.builds(c.EditMessage, st.integers(0, 10**15 - 1), fields),
    c.Hold: st.builds(c.Hold, hold_targets),
    c.Unhold: st.builds(c.Unhold, st.none() | hold_targets),
    c.DropMatching: st.builds(c.DropMatching, patterns),
    c.DeliverMatching: st.builds(c.DeliverMatching, patterns, micros),
    c.DuplicateMatching: st.builds(c.DuplicateMatching, patterns),
    c.EditMatching: st.builds(c.EditMatching, patterns, fields),
    c.Fire: st.builds(c.Fire, st.builds(TimerPattern, fixed_selectors, awkward)),
    c.When: st.builds(c.When, awkward, st.builds(c.Crash, selectors) | st.builds(c.DropMatching, patterns) | spends),
    c.Upgrade: st.builds(c.Upgrade, selectors, st.integers(1, 10**6)),
    c.Switch: st.builds(c.Switch, awkward, awkward),
    c.Byzantine: st.builds(c.Byzantine, selectors, awkward),
    c.ScenarioCommand: spends
    | st.builds(lambda *args: c.ScenarioCommand("rumour", args), names, awkward)
    | st.lists(selectors, max_size=1).map(lambda args: c.ScenarioCommand("tell", tuple(args))),
}


@st.composite
def timed_commands(draw: st.DrawFn, kind: type) -> c.ScheduledCommand:
    moments = [(False, False)] if kind is c.Stop else [(True, False), (False, True), (False, False)]
    at, after = draw(st.sampled_from(moments))
    number = draw(st.integers(0, 10**15 - 1))
    return c.ScheduledCommand(draw(BY_TYPE[kind]), number if at else None, number if after else None)


@pytest.mark.integration
@pytest.mark.parametrize("kind", get_args(c.Command), ids=lambda kind: kind.__name__)
def test_commands_round_trip_through_text(kind: type) -> None:
    @settings(max_examples=40, deadline=None)
    @given(timed_commands(kind))
    def round_trip(timed: c.ScheduledCommand) -> None:
        text = str(timed)
        follows = isinstance(timed.command, c.Step) and not timed.has_trigger
        assert parse_script(text + "\r\n" + text, OWN) == [timed, msgspec.structs.replace(timed, follows=follows)]
        assert str(parse(text + " # comment", OWN)) == text
        assert msgspec.json.decode(msgspec.json.encode(timed), type=c.ScheduledCommand) == timed

    round_trip()


words = st.sampled_from(
    [
        *sorted({usage.name for usage in BUILTIN} | set(OWN)),
        *[
            "at",
            "event",
            "of",
            "a",
            "m1",
            "5%",
            "3",
            "-1",
            "1s",
            "2x",
            "off",
            "x=",
            "x={",
            "x=[1]",
            ",",
            "|",
            ">",
            "-",
            "#",
            '"',
        ],
    ]
)


@pytest.mark.integration
@settings(max_examples=300, deadline=None)
@given(st.text(max_size=30) | st.lists(words | st.text(max_size=4), max_size=7).map(" ".join))
def test_arbitrary_text_is_a_command_or_a_command_error(text: str) -> None:
    complete(text, OWN, ["a"], ["miner"], ["lie"])
    try:
        timed = parse(text, OWN)
    except CommandError as error:
        assert error.column is not None
        assert 1 <= error.column <= len(text) + 1
    else:
        assert timed is None or parse(str(timed), OWN) == timed


# --- more than anybody can mean -------------------------------------------------------------------


@pytest.mark.parametrize("levels", [65, 500, 995, 5_000, 100_000])
@pytest.mark.parametrize(("opening", "closing"), [("[", "]"), ('{"a":', "}"), ('[{"a":', "}]")])
def test_a_value_nested_too_deeply_raises_a_command_error(levels: int, opening: str, closing: str) -> None:
    for inner, ends in (("1", closing * levels), ("", "")):
        with pytest.raises(CommandError) as caught:
            parse(f"edit m1 a={opening * levels}{inner}{ends}")
        assert "nested too deeply" in caught.value.message or "invalid JSON" in caught.value.message


def test_a_value_at_the_nesting_limit_round_trips() -> None:
    text = f"edit m1 a={'[' * 64}{']' * 64}"
    assert str(parse(text)) == text


@pytest.mark.integration
def test_lists_of_agents_and_sides_have_a_size_limit() -> None:
    assert parse("crash " + ",".join(["a"] * 10_000)) is not None
    with pytest.raises(CommandError, match="expected at most 10,000 agents by name; use a glob or a role for more"):
        parse("crash " + ",".join(["a"] * 1_000_000))
    with pytest.raises(CommandError, match="expected at most 1,000 sides"):
        parse("partition " + " | ".join(["a"] * 100_000))
