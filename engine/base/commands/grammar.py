"""The parser of the command language.

A line is parsed by recursive descent over words, quoted text (JSON strings) and the marks `,` `|` `>` and a lone `-`.
scanner.py reads those tokens, value_parser.py the values, message_parser.py the commands on messages and timers, and
this module the other commands.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from itertools import takewhile
from types import MappingProxyType

from msgspec.structs import replace

from engine.base.commands import vocabulary as c
from engine.base.commands.message_parser import MessageParser
from engine.base.commands.reference import BUILTIN, REPLACEABLE_COMMANDS
from engine.base.commands.scanner import Token
from engine.base.commands.selection import suggest
from engine.base.commands.specs import ArgKind, ArgSpec, CommandSpec
from engine.base.commands.value_parser import (
    DIGITS,
    EXPECTED_FACTOR,
    EXPECTED_PERCENTAGE,
    EXPECTED_TIME,
    EXPECTED_WHO,
    MAX_INTEGER,
    RATE_DIGITS,
    ValueParser,
)
from engine.base.commands.values import (
    MILLION,
    Constant,
    Latency,
    LogNormal,
    Selector,
    Uniform,
    quote,
)
from engine.base.errors import CommandError, FileError
from engine.base.lines import split_lines
from engine.base.numbers import NUMBER

NO_COMMANDS: Mapping[str, CommandSpec] = MappingProxyType({})

MAX_PARTITION_SIDES = 1_000  # sides of one partition
MAX_CONDITION_WORDS = 200  # words of an unquoted condition after `when`

_RATE = re.compile(rf"({NUMBER})(B/s|kB/s|MB/s)")
_TIME = re.compile(rf"(?:{NUMBER})(?:us|ms|s|m|h)")
_CONDITION_WORD = re.compile(r'"[^"]*"|[^\s"]+')

_ON_AGENTS = {kind.verb: kind for kind in (c.Restart, c.Freeze, c.Thaw, c.Leave)}
_PROBABILITIES = {kind.verb: kind for kind in (c.SetLoss, c.SetReorder)}


def parse(text: str, own: Mapping[str, CommandSpec] = NO_COMMANDS, *, typed: bool = False) -> c.ScheduledCommand | None:
    """Parse one line. Return None if it is blank or a comment.

    `own` holds the scenario's commands by name. Raise CommandError, with the column, if the line is invalid.
    `typed` is for text that a person wrote. It rejects selectors such as `12,5%`, which in a stored command mean 12
    agents and 5%.
    """
    parser = _Parser(text, own, [], typed=typed)
    try:
        return parser.parse_line()
    except CommandError:
        if parser.has_joined_unit:  # in `latency 2 s > t`, the `s` is an agent
            with suppress(CommandError):
                return _Parser(text, own, [], typed=typed, joins_units=False).parse_line()
        raise


def parse_script(
    text: str, own: Mapping[str, CommandSpec] = NO_COMMANDS, source: str = "script", *, typed: bool = False
) -> list[c.ScheduledCommand]:
    """Parse a script with one command per line. Raise CommandError with the `source`, line and column."""
    commands = []
    for number, line in enumerate(split_lines(text), 1):
        try:
            timed = parse(line, own, typed=typed)
        except CommandError as error:
            error.source, error.line = source, number
            raise
        if timed is not None:
            commands.append(replace(timed, location=c.ScriptLocation(source, number)))
    return sequence_lines(commands)


def sequence_lines(lines: Iterable[c.ScheduledCommand]) -> list[c.ScheduledCommand]:
    """Return the `lines` of a script, in which each untimed line below a step follows that step.

    A breakpoint is set at once, wherever it stands.
    """
    sequenced, is_below_step = [], False
    for line in lines:
        follows = is_below_step and not line.has_trigger and not isinstance(line.command, c.Stop)
        sequenced.append(replace(line, follows=True) if follows else line)
        is_below_step = is_below_step or isinstance(line.command, c.Step)
    return sequenced


def parse_selector(text: str) -> Selector:
    """Parse `text` as an agent selector (WHO). Raise CommandError with the column."""
    parser = ValueParser(text, [])
    selector = parser.parse_selector()
    parser.expect_end()
    return selector


def expected_next(text: str, own: Mapping[str, CommandSpec] = NO_COMMANDS) -> list[str]:
    """Return what can follow the partial command `text`: keywords, and placeholders such as `WHO` or `ROLE`."""
    hints: list[str] = []
    with suppress(CommandError):
        _Parser(text, own, hints).parse_line()
    return hints


def command_names(own: Mapping[str, CommandSpec]) -> list[str]:
    """Return the names of the built-in commands, followed by the scenario's `own`."""
    return list(dict.fromkeys([*(usage.name for usage in BUILTIN), *own]))


class _Parser(MessageParser):
    """Parses the command on one line. `own` holds the scenario's commands by name."""

    def __init__(
        self,
        text: str,
        own: Mapping[str, CommandSpec],
        hints: list[str],
        *,
        typed: bool = False,
        joins_units: bool = True,
    ) -> None:
        super().__init__(text, hints, typed=typed, joins_units=joins_units)
        self.own = own

    def parse_line(self) -> c.ScheduledCommand | None:
        if self.is_at_end("COMMAND", "at", "then"):
            return None
        at = after = None
        token = self.normalize_keyword(self.take_word("a command"), "at", "then")
        follows = token.text == "then" and not self.is_overridden("then")
        if follows:
            token = self.take_word("a command", "COMMAND")
        elif token.text == "at":
            when = self.normalize_keyword(
                self.take_quantity("a time such as 4.2s, or 'event' and its number", "event"), "event"
            )
            if when.text == "event":
                after = self.parse_integer(self.take_word("the number of an event"), "the number of an event", 0)
            else:
                at = self.parse_duration(when)
            token = self.take_word("a command", "COMMAND")
        command = self.parse_command(token)
        self.expect_end()
        if isinstance(command, c.Stop) and (at, after) != (None, None):
            raise self.error("expected no 'at' before 'stop'; 'stop when … and time > 5s' waits for a time", 0)
        if isinstance(command, c.Stop) and follows:
            raise self.error("expected no 'then' before 'stop'; a breakpoint is set at once", 0)
        return c.ScheduledCommand(command, at, after, follows=follows)

    def parse_command(self, name: Token) -> c.Command:
        if not name.text.islower():
            name = self.normalize_keyword(name, *command_names(self.own))
        if name.text in _ON_AGENTS:
            return _ON_AGENTS[name.text](self.parse_selector())
        if name.text in _PROBABILITIES:
            return _PROBABILITIES[name.text](
                self.parse_percentage(self.take_quantity(EXPECTED_PERCENTAGE)), self.parse_links()
            )
        others: dict[str, Callable[[], c.Command]] = {
            "crash": self.parse_crash,
            "join": self.parse_join,
            "partition": self.parse_partition,
            "heal": self.parse_heal,
            "cancel": c.Cancel,
            "reseed": self.parse_reseed,
            "stop": self.parse_stop,
            "latency": self.parse_latency,
            "drop": self.parse_drop,
            "deliver": self.parse_deliver,
            "duplicate": self.parse_duplicate,
            "bandwidth": self.parse_bandwidth,
            "skew": self.parse_skew,
            "slow": self.parse_slow,
            "edit": self.parse_edit,
            "hold": self.parse_hold,
            "unhold": self.parse_unhold,
            "fire": self.parse_fire,
            "when": self.parse_when,
            "byzantine": self.parse_byzantine,
            "upgrade": self.parse_upgrade,
            "switch": self.parse_switch,
        }
        if name.text in others and not self.is_overridden(name.text):
            return others[name.text]()
        if name.text in self.own:
            return self.parse_scenario_command(self.own[name.text])
        if name.text == "at":
            raise self.unexpected_token_error("a command, not a second 'at'", name)
        if name.text == "then":
            raise self.unexpected_token_error("a command; 'then' can only start a line", name)
        nearest = suggest(name.text[:40], ["at", *command_names(self.own)])
        expected = nearest or "; expected one such as crash, partition or heal"
        raise self.error(f"there is no command {name.text[:40]!r}{expected}", name.start)

    def is_overridden(self, name: str) -> bool:
        """Return whether the scenario's command `name` replaces the built-in one.

        `stop when`, `stop never` and `then COMMAND` stay, because recordings contain them.
        """
        if name not in self.own or name not in REPLACEABLE_COMMANDS:
            return False
        if name == "then":
            return self.peek().text not in command_names(self.own)
        return name != "stop" or self.peek().text not in ("when", "never")

    def parse_crash(self) -> c.Crash | c.CrashAt:
        who = self.parse_selector()
        is_random = any(term.count is not None or term.share is not None for term in who.items)
        following = self.peek() if is_random else self.peek("at")
        if following.kind != "word" or following.text.lower() != "at":
            return c.Crash(who)
        self.pos = following.end
        expected = "the name of a crash point, or 'never'"
        point = self.take_word(expected, "POINT", "never")
        if point.kind == "word" and _TIME.fullmatch(point.text):
            raise self.error(f"expected the time first, as in 'at {point.text} crash {who}'", following.start)
        if not point.text:
            raise self.unexpected_token_error(expected, point)
        self.refuse_random(who)
        return c.CrashAt(who, "" if point.kind == "word" and point.text.lower() == "never" else point.text)

    def parse_join(self) -> c.Join:
        count, role = 1, ""
        token = self.peek("ROLE")
        if token.kind == "word" and DIGITS.fullmatch(token.text):
            count = self.parse_integer(self.take_word("a count"), "a count of agents", 0)
        if not self.is_at_end("ROLE"):
            role = self.take_word("a role").text
        return c.Join(count, role)

    def parse_reseed(self) -> c.Reseed:
        expected = "a non-negative integer"
        return c.Reseed(self.parse_integer(self.take_word(expected), expected, 0))

    def parse_stop(self) -> c.Stop:
        expected = "'when' and a condition, or 'never'"
        token = self.normalize_keyword(self.take_word(expected, "when", "never"), "when", "never")
        if token.text not in ("when", "never"):
            raise self.unexpected_token_error(expected, token)
        if token.text == "never":
            return c.Stop()
        self.peek("CONDITION", "WHO")
        return c.Stop(self.take_rest_of_line("a condition such as 'r2 crashed'"))

    def parse_when(self) -> c.When:
        first = self.peek("CONDITION", "WHO")
        if first.kind == "end":
            raise self.unexpected_token_error("a condition and a command, as in 'when r2 crashed heal'", first)
        end = self.find_condition_end(first)
        condition = self.text[first.start : end].strip()
        if first.kind == "quoted" and not self.text[first.end : end].strip():
            condition = first.text
        self.pos = end
        name = self.take_word("a command")
        if name.text.lower() == "when" and not self.is_overridden("when"):
            raise self.unexpected_token_error("one 'when'; join conditions with 'and', or use two lines", name)
        command = self.parse_command(name)
        if isinstance(command, c.Stop):
            raise self.error("expected a command that changes the run; write 'stop when CONDITION'", name.start)
        return c.When(condition, command)

    def find_condition_end(self, first: Token) -> int:
        """Return the position of the command that follows the condition of `when`, which starts with `first`.

        A condition can contain a command's name, as the note in `when r1 crash heal` does. The command therefore starts
        at the first such name from which the rest of the line is valid, and which no valid command follows directly.
        If there is none, it starts at the last such name, so that its error is reported.
        """
        names = command_names(self.own)
        self.pos = first.end
        if first.kind == "quoted" and self.peek().text.lower() in names:
            return first.end
        words = list(takewhile(lambda word: word[0][0] != "#", _CONDITION_WORD.finditer(self.text, first.end)))
        starts = [word.start() if word[0] in names or word[0].lower() in names else 0 for word in words]
        del starts[MAX_CONDITION_WORDS:]
        valid = [bool(start) and self.is_command_at(start) for start in starts]
        for index, start in enumerate(starts):
            if valid[index] and not any(valid[index + 1 : index + 2]):
                return start
        if any(starts):
            return max(starts)
        self.hints += ("COMMAND", "CONDITION", "WHO")
        raise self.error("expected a command after the condition, as in 'when r2 crashed heal'", len(self.text))

    def is_command_at(self, start: int) -> bool:
        """Return whether the text from `start` to the end of the line is one command. A second `when` counts as one."""
        parser = _Parser(self.text, self.own, [], typed=self.typed, joins_units=self.joins_units)
        parser.pos = start
        try:
            name = parser.take_word("a command")
            if name.text.lower() != "when" or parser.is_overridden("when"):
                parser.parse_command(name)
                parser.expect_end()
        except CommandError:
            return False
        return True

    def parse_partition(self, expected: str = "the other side of the partition") -> c.Partition | c.OneWay:
        groups = [self.parse_selector()]
        between = self.take_mark("|", ">")
        if not between:
            raise self.unexpected_token_error(f"' | ' or ' > ' and {expected}", self.peek())
        groups.append(self.parse_selector())
        if between == ">":
            return c.OneWay(*groups)
        while self.take_mark("|"):
            groups.append(self.parse_selector())
            if len(groups) > MAX_PARTITION_SIDES:
                raise self.error(f"expected at most {MAX_PARTITION_SIDES:,} sides", self.pos)
        return c.Partition(tuple(groups))

    def parse_heal(self) -> c.Heal:
        if self.is_at_end("WHO"):
            return c.Heal()
        return c.Heal(self.parse_partition("the other side ('heal' alone removes every partition)"))

    def parse_latency(self) -> c.SetLatency:
        token = self.take_quantity(
            "a time, a range such as 5ms..20ms, 'lognormal' or 'default'", "lognormal", "default"
        )
        token = self.normalize_keyword(token, "lognormal", "default")
        distribution: Latency | None = None
        if token.text == "lognormal":
            median = self.take_quantity(f"the median, {EXPECTED_TIME}")
            delay = self.parse_duration(median)
            if delay == 0:
                raise self.unexpected_token_error("a median above 0", median)
            sigma_word = self.take_quantity("sigma, a number above 0 and at most 10")
            sigma = self.parse_number(sigma_word, "sigma, a number above 0 and at most 10")
            if not 0 < sigma <= 10:
                raise self.unexpected_token_error("sigma above 0 and at most 10", sigma_word)
            distribution = LogNormal(delay, sigma)
        elif "..." in token.text:
            raise self.unexpected_token_error("a range with two dots, such as 5ms..20ms", token)
        elif ".." in token.text:
            low, _, high = token.text.partition("..")
            distribution = Uniform(self.parse_duration(token, low), self.parse_duration(token, high))
            if distribution.low > distribution.high:
                raise self.unexpected_token_error("the shorter time first", token)
        elif token.text != "default":
            distribution = Constant(self.parse_duration(token))
        return c.SetLatency(distribution, self.parse_links())

    def parse_bandwidth(self) -> c.SetBandwidth:
        expected = "'off', or a rate in bytes per second, such as 500B/s, 64kB/s or 1.5MB/s"
        token = self.normalize_keyword(self.take_quantity(expected, "off"), "off")
        if token.text == "off":
            return c.SetBandwidth(None, self.parse_links())
        match = _RATE.fullmatch(token.text)
        rate = self.parse_decimal(token, match[1], RATE_DIGITS[match[2]], expected) if match else 0
        if rate < 1:
            raise self.unexpected_token_error(expected, token)
        return c.SetBandwidth(rate, self.parse_links())

    def parse_skew(self) -> c.Skew:
        who = self.parse_selector()
        expected = "an amount such as +250ms, -1s or +5%"
        token = self.take_quantity(expected)
        sign = -1 if token.text.startswith("-") else 1
        size = token.text[1:] if token.text[0] in "+-" else token.text
        if size[:1] in ("+", "-", ""):
            raise self.unexpected_token_error(expected, token)
        if not size.endswith("%"):
            return c.Skew(who, offset=sign * self.parse_duration(token, size))
        rate = sign * self.parse_decimal(token, size.removesuffix("%"), 4, f"{expected}, of at most four decimals")
        if rate <= -MILLION:
            raise self.unexpected_token_error("a clock drift above -100%", token)
        return c.Skew(who, rate=rate)

    def parse_slow(self) -> c.Slow:
        who = self.parse_selector()
        return c.Slow(who, self.parse_factor(self.take_quantity(EXPECTED_FACTOR), EXPECTED_FACTOR))

    def parse_byzantine(self) -> c.Byzantine:
        who, mode = self.parse_selector(), self.take_word("a mode, or 'honest' to end it", "MODE")
        if not self.is_at_end():
            raise self.unexpected_token_error(
                "the end of the command, or all words of the mode in one pair of quotes", self.peek()
            )
        return c.Byzantine(who, mode.text)

    def parse_upgrade(self) -> c.Upgrade:
        who = self.parse_selector()
        expected = "a protocol version such as 2"
        token = self.take_word(expected, "VERSION")
        return c.Upgrade(who, self.parse_integer(token, expected, 1, token.text.lower().removeprefix("v")))

    def parse_switch(self) -> c.Switch:
        token = self.take_word("the name of a parameter", "PARAMETER")
        parameter = token.text
        if "=" in parameter:
            raise self.error("separate the parameter and its value with a space, as in `switch mode pull`", token.start)
        return c.Switch(parameter, self.take_quantity("its new value", f"VALUE {parameter}").text)

    def parse_scenario_command(self, spec: CommandSpec) -> c.ScenarioCommand:
        args: list[c.Argument] = []
        for arg in spec.args:
            ended = self.is_at_end(*_HINTS.get(arg.kind, ()), *map(quote, arg.choices))
            value = self.derive_argument(arg, args) if ended and arg.optional else self.parse_argument(arg)
            if value is None:
                break
            args.append(value)
        return c.ScenarioCommand(spec.name, tuple(args))

    def derive_argument(self, arg: ArgSpec, earlier: Sequence[c.Argument]) -> str | None:
        try:
            return arg.derive(earlier)
        except FileError as error:
            raise CommandError(str(error)) from None

    def parse_argument(self, arg: ArgSpec) -> c.Argument:
        expected = f"{arg.name.upper()} ({_KINDS[arg.kind]})"
        if arg.choices:
            expected = repr(arg.shown) if len(arg.choices) == 1 else f"{arg.shown} ({', '.join(arg.choices)})"
        if arg.kind == "who":
            return self.parse_selector()
        if arg.kind == "text":
            return self.take_rest_of_line(expected, has_quoted_words=arg.has_quoted_words)
        is_quantity = arg.kind in ("duration", "factor") and not arg.choices
        token = (
            self.take_quantity(expected)
            if is_quantity
            else self.normalize_keyword(self.take_word(expected), *arg.choices)
        )
        if self.text[self.pos : self.pos + 1].strip():  # otherwise the rest would be read as the next argument
            raise self.error(f"expected a space after {arg.shown}, found {self.text[self.pos]!r}", self.pos)
        if arg.choices and token.text not in arg.choices:
            raise self.unexpected_token_error(expected, token)
        if arg.kind == "duration":
            return c.Duration(self.parse_duration(token))
        if arg.kind == "factor":
            return c.Factor(self.parse_factor(token, expected))
        if arg.kind == "number":
            return self.parse_number_or_percentage(token, expected)
        if arg.kind == "int":
            return self.parse_integer(token, expected, 1 - MAX_INTEGER)
        return token.text


_HINTS: dict[ArgKind, tuple[str, ...]] = {"who": ("WHO",), "agent": ("AGENT",)}
_KINDS: dict[ArgKind, str] = {
    "who": EXPECTED_WHO,
    "agent": "an agent's name",
    "word": "a word",
    "text": "text",
    "int": "a whole number",
    "number": "a number",
    "duration": EXPECTED_TIME,
    "factor": EXPECTED_FACTOR,
}
