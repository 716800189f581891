"""The command types: plain data for everything that a key, a script or a recording can do to a run.

`str(command)` is the canonical text, which `grammar.parse` reads back as an equal value. msgspec can
encode `Command` and `ScheduledCommand` as JSON. Times are integer microseconds, probabilities and clock rates parts per
million, factors thousandths, and rates bytes per second, so nothing is rounded between text and data.
"""

import json
import re
from collections.abc import Container, Iterator
from contextlib import contextmanager
from typing import Annotated, Any, ClassVar, NamedTuple, get_args

from msgspec import Meta, Struct

from engine.base.commands.values import (
    MILLION,
    Count,
    Latency,
    LinkSelector,
    MessagePattern,
    Micros,
    Positive,
    Ppm,
    Selector,
    TimerPattern,
    format_decimal,
    format_percent,
    format_rate,
    quote,
)
from engine.base.commands.variables import VARIABLE, explain_missing_value
from engine.base.duration import format_duration
from engine.base.errors import CommandError

_BARE_LINE = re.compile(r"[^\s\"#]|[^\s\"#][^\"#\n]*[^\s\"#]")

# --- commands on agents ---------------------------------------------------------------------------


class _OnAgents(Struct, frozen=True, tag=True):
    who: Selector
    verb: ClassVar[str]

    def __str__(self) -> str:
        return f"{self.verb} {self.who}"


class Crash(_OnAgents, frozen=True):
    """Stop agents at once; all but their durable state is lost."""

    verb = "crash"


class CrashAt(Struct, frozen=True, tag=True):
    """Crash the first of the agents that reaches the crash point `point` in a handler. An empty one cancels that."""

    who: Selector
    point: str

    def __str__(self) -> str:
        point = quote(self.point)
        if point == self.point and (point.lower() == "never" or not point[:1].isalpha()):  # a keyword, or like a time
            point = f'"{point}"'
        return f"crash {self.who} at {point if self.point else 'never'}"


class Restart(_OnAgents, frozen=True):
    """Start crashed agents again from their durable state."""

    verb = "restart"


class Freeze(_OnAgents, frozen=True):
    """Suspend agents without losing their state."""

    verb = "freeze"


class Thaw(_OnAgents, frozen=True):
    """Resume frozen agents."""

    verb = "thaw"


class Leave(_OnAgents, frozen=True):
    """Remove agents from the run permanently."""

    verb = "leave"


class Join(Struct, frozen=True, tag=True):
    """Add `count` new agents with `role`. An empty role is the scenario's default."""

    count: Count = 1
    role: str = ""

    def __str__(self) -> str:
        count = [str(self.count)] if self.count != 1 else []
        return " ".join(["join", *count, *([quote(self.role)] if self.role else [])])


class Skew(Struct, frozen=True, tag=True):
    """Set agents' clocks `offset` µs ahead, or make them run `rate` ppm fast. Negative values mean behind and slow.

    Timers and timestamps follow the clock, and work does not. Exactly one of the two is given. A rate is above -100%.
    """

    who: Selector
    offset: int | None = None
    rate: Annotated[int, Meta(gt=-MILLION)] | None = None

    def __str__(self) -> str:
        value = self.offset if self.rate is None else self.rate
        size = abs(value or 0)
        amount = format_duration(size) if self.rate is None else format_percent(size)
        return f"skew {self.who} {'-' if (value or 0) < 0 else '+'}{amount}"


class Slow(Struct, frozen=True, tag=True):
    """Multiply the time of agents' work, timers and messages by `factor` thousandths: 10_000 is ten times slower."""

    who: Selector
    factor: Positive

    def __str__(self) -> str:
        return f"slow {self.who} {format_decimal(self.factor, 1000)}x"


class Byzantine(Struct, frozen=True, tag=True):
    """Give agents the Byzantine `mode`. The mode `honest` ends it."""

    who: Selector
    mode: str

    def __str__(self) -> str:
        return f"byzantine {self.who} {quote(self.mode)}"


class Upgrade(Struct, frozen=True, tag=True):
    """Move agents to `version` of the protocol, one after another."""

    who: Selector
    version: Positive

    def __str__(self) -> str:
        return f"upgrade {self.who} {self.version}"


class Switch(Struct, frozen=True, tag=True):
    """Change a parameter of the running system. `value` is its text, as after `-p`."""

    parameter: str
    value: str

    def __str__(self) -> str:
        return f"switch {quote(self.parameter)} {quote(self.value)}"


# --- commands on the network ----------------------------------------------------------------------


class Partition(Struct, frozen=True, tag=True):
    """Block all messages between two or more groups. Agents in no group keep all their links."""

    groups: Annotated[tuple[Selector, ...], Meta(min_length=2)]

    separator: ClassVar[str] = " | "

    @property
    def sides(self) -> tuple[Selector, ...]:
        return self.groups

    def __str__(self) -> str:
        return f"partition {_sides_text(self)}"


class OneWay(Struct, frozen=True, tag=True):
    """Block messages from `source` to `target`. The reverse direction stays open."""

    source: Selector
    target: Selector

    separator: ClassVar[str] = " > "

    @property
    def sides(self) -> tuple[Selector, ...]:
        return self.source, self.target

    def __str__(self) -> str:
        return f"partition {_sides_text(self)}"


class Heal(Struct, frozen=True, tag=True, omit_defaults=True, repr_omit_defaults=True):
    """Remove every partition, or only the one with the sides of `partition`."""

    partition: Partition | OneWay | None = None

    def __str__(self) -> str:
        return "heal" if self.partition is None else f"heal {_sides_text(self.partition)}"


def _sides_text(partition: Partition | OneWay) -> str:
    return partition.separator.join(map(str, partition.sides))


class Cancel(Struct, frozen=True, tag=True):
    """Cancel all scheduled commands, waiting steps and crashes that wait for a crash point."""

    def __str__(self) -> str:
        return "cancel"


class Reseed(Struct, frozen=True, tag=True):
    """Restart all random streams from here on. Each `seed` gives a different continuation."""

    seed: Micros

    def __str__(self) -> str:
        return f"reseed {self.seed}"


class Stop(Struct, frozen=True, tag=True):
    """Set a breakpoint for `condition`, or clear all breakpoints if it is empty.

    It is not an event and does not change the run.
    """

    condition: str = ""

    def __str__(self) -> str:
        if not self.condition:
            return "stop never"
        is_bare = self.condition.isprintable() and _BARE_LINE.fullmatch(self.condition)
        return f"stop when {self.condition if is_bare else quote(self.condition)}"


def _append_link_selector(words: str, links: LinkSelector | None) -> str:
    return words if links is None else f"{words} {links}"


class SetLatency(Struct, frozen=True, tag=True):
    """Set the latency of `links` (None: all links). A `latency` of None restores the scenario's setting."""

    latency: Latency | None
    links: LinkSelector | None = None

    def __str__(self) -> str:
        return _append_link_selector(f"latency {self.latency or 'default'}", self.links)


class _Probability(Struct, frozen=True, tag=True):
    probability: Ppm
    links: LinkSelector | None = None
    verb: ClassVar[str]

    def __str__(self) -> str:
        return _append_link_selector(f"{self.verb} {format_percent(self.probability)}", self.links)


class SetLoss(_Probability, frozen=True):
    """Lose each message with `probability` (ppm) on links (None: on all)."""

    verb = "loss"


class SetDuplicate(_Probability, frozen=True):
    """Deliver each message twice with `probability` (ppm) on links (None: on all)."""

    verb = "duplicate"


class SetReorder(_Probability, frozen=True):
    """Delay each message with `probability` (ppm) on links (None: on all), so that others can overtake it."""

    verb = "reorder"


class SetBandwidth(Struct, frozen=True, tag=True):
    """Limit links (None: all) to `rate` bytes a second; None means no limit."""

    rate: Positive | None
    links: LinkSelector | None = None

    def __str__(self) -> str:
        return _append_link_selector(f"bandwidth {'off' if self.rate is None else format_rate(self.rate)}", self.links)


# --- commands on one message in flight ------------------------------------------------------------


def _append_delay(words: str, delay: int) -> str:
    return f"{words} in {format_duration(delay)}" if delay else words


def _append_fields(words: str, fields: dict[str, Any]) -> str:
    changes = (
        f"{name}={json.dumps(value, ensure_ascii=False, separators=(',', ':'))}" for name, value in fields.items()
    )
    return " ".join([words, *changes])


class _OnMessage(Struct, frozen=True, tag=True):
    message: Micros
    verb: ClassVar[str]

    def __str__(self) -> str:
        return f"{self.verb} m{self.message}"


class DropMessage(_OnMessage, frozen=True):
    """Lose the message with this number."""

    verb = "drop"


class DeliverMessage(_OnMessage, frozen=True):
    """Deliver the message with this number `delay` µs from now."""

    delay: Micros = 0
    verb = "deliver"

    def __str__(self) -> str:
        return _append_delay(f"{self.verb} m{self.message}", self.delay)


class DuplicateMessage(_OnMessage, frozen=True):
    """Send a second copy of the message with this number."""

    verb = "duplicate"


class EditMessage(Struct, frozen=True, tag=True):
    """Change fields of the message with this number; values are plain JSON data."""

    message: Micros
    fields: dict[str, Any]

    def __str__(self) -> str:
        return _append_fields(f"edit m{self.message}", self.fields)


# --- holding messages and timers ------------------------------------------------------------------

HoldTarget = MessagePattern | TimerPattern | Micros
"""The messages or timers that `hold` and `unhold` select. A number is that of one message."""


def _format_hold_target(target: HoldTarget) -> str:
    if isinstance(target, TimerPattern):
        return "timers" if target == TimerPattern() else f"timers {target}"
    return f"m{target}" if isinstance(target, int) else str(target)


class Hold(Struct, frozen=True, tag=True):
    """Hold the messages or timers of `target` when they are due, now and later."""

    target: HoldTarget

    def __str__(self) -> str:
        return f"hold {_format_hold_target(self.target)}"


class Unhold(Struct, frozen=True, tag=True):
    """Stop holding the messages or timers of `target` (None: all), and release those that are held."""

    target: HoldTarget | None = None

    def __str__(self) -> str:
        return "unhold" if self.target is None else f"unhold {_format_hold_target(self.target)}"


# --- steps: commands that wait for a message, a timer or a condition ------------------------------


class _OnMatch(Struct, frozen=True, tag=True):
    pattern: MessagePattern
    verb: ClassVar[str]

    def __str__(self) -> str:
        return f"{self.verb} {self.pattern}"


class DropMatching(_OnMatch, frozen=True):
    """Lose the oldest matching message of each link."""

    verb = "drop"


class DeliverMatching(_OnMatch, frozen=True):
    """Deliver the oldest matching message of each link `delay` µs from now, even if it is held."""

    delay: Micros = 0
    verb = "deliver"

    def __str__(self) -> str:
        return _append_delay(f"{self.verb} {self.pattern}", self.delay)


class DuplicateMatching(_OnMatch, frozen=True):
    """Send a second copy of the oldest matching message of each link."""

    verb = "duplicate"


class EditMatching(_OnMatch, frozen=True):
    """Change fields of the oldest matching message of each link; values are plain JSON data."""

    fields: dict[str, Any]
    verb = "edit"

    def __str__(self) -> str:
        return _append_fields(f"{self.verb} {self.pattern}", self.fields)


class Fire(Struct, frozen=True, tag=True):
    """Make the earliest matching timer of each agent expire now, even if it is held."""

    pattern: TimerPattern

    def __str__(self) -> str:
        return f"fire {self.pattern}"


class When(Struct, frozen=True, tag=True):
    """Execute `command` once `condition` is true."""

    condition: str
    command: Command

    def __str__(self) -> str:
        # Without the quotes, the end of the condition would depend on the scenario's own commands.
        return f"when {json.dumps(self.condition, ensure_ascii=False)} {self.command}"


MessageStep = DropMatching | DeliverMatching | DuplicateMatching | EditMatching
Step = MessageStep | Fire | When
"""The commands that wait, and so delay the untimed lines below them in a script."""


# --- a scenario's own commands --------------------------------------------------------------------


class Duration(Struct, frozen=True, tag=True):
    """A time argument of a scenario command, in µs. The type distinguishes it from a plain integer."""

    micros: Micros

    def __str__(self) -> str:
        return format_duration(self.micros)


class Factor(Struct, frozen=True, tag=True):
    """A factor argument of a scenario command, in thousandths."""

    thousandths: Positive

    def __str__(self) -> str:
        return f"x{format_decimal(self.thousandths, 1000)}"


Argument = Selector | Duration | Factor | str | int | float


def _argument_value(arg: Argument) -> Selector | str | int | float:
    if isinstance(arg, Duration):
        return arg.micros
    return arg.thousandths if isinstance(arg, Factor) else arg


class ScenarioCommand(Struct, frozen=True, tag=True):
    """A command that the scenario defines. Omitted optional arguments are missing at the end of `args`."""

    name: str
    args: tuple[Argument, ...] = ()

    @property
    def argument_values(self) -> tuple[Selector | str | int | float, ...]:
        """The arguments as the scenario's method receives them: durations in µs, and factors in thousandths."""
        return tuple(map(_argument_value, self.args))

    def __str__(self) -> str:
        args = (quote(arg) if isinstance(arg, str) else str(arg) for arg in self.args)
        return " ".join([self.name, *args])


# --- all commands ---------------------------------------------------------------------------------

Command = (
    Crash
    | CrashAt
    | Restart
    | Freeze
    | Thaw
    | Leave
    | Join
    | Partition
    | OneWay
    | Heal
    | Cancel
    | Reseed
    | Stop
    | SetLatency
    | SetLoss
    | SetDuplicate
    | SetReorder
    | SetBandwidth
    | Skew
    | Slow
    | DropMessage
    | DeliverMessage
    | DuplicateMessage
    | EditMessage
    | Hold
    | Unhold
    | Step
    | Byzantine
    | Upgrade
    | Switch
    | ScenarioCommand
)
KINDS: tuple[type[Struct], ...] = get_args(Command)


def is_external(command: Command, external_names: Container[str]) -> bool:
    """Return whether `command` is one of a scenario's `external_commands`."""
    return isinstance(command, ScenarioCommand) and command.name in external_names


def message_number(command: Command) -> int | None:
    """Return the number of the message that `command` names, or None if it names none by number."""
    if isinstance(command, Hold | Unhold):
        return command.target if isinstance(command.target, int) else None
    return command.message if isinstance(command, _OnMessage | EditMessage) else None


class ScriptLocation(NamedTuple):
    """The name of a script, such as its path, and a line number from 1."""

    source: str
    line: int

    def __str__(self) -> str:
        return f"{self.source}, line {self.line}"


class ScheduledCommand(Struct, frozen=True):
    """A command with its trigger: the virtual time `at` (µs), or right `after` an event number.

    With neither, it runs now, unless it `follows` the latest step and the commands that follow that step. `location`
    is where a script has it, for errors that only a run can find, such as an unknown agent. Comparisons ignore it.
    """

    command: Command
    at: Micros | None = None
    after: Micros | None = None
    location: ScriptLocation | None = None
    follows: bool = False

    def __eq__(self, other: object) -> bool:
        return isinstance(other, ScheduledCommand) and self._comparison_key == other._comparison_key

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return self.at or self.after or 0  # not hash(), which differs between processes

    @property
    def _comparison_key(self) -> tuple[Command, int | None, int | None, bool]:
        return self.command, self.at, self.after, self.follows

    @property
    def has_trigger(self) -> bool:
        """Whether the command is for later."""
        return self.at is not None or self.after is not None or self.follows

    @contextmanager
    def locating_errors(self) -> Iterator[None]:
        """Add the command's `location` to a CommandError that the block raises."""
        try:
            yield
        except CommandError as error:
            if self.location is not None:
                error.source, error.line = self.location
                if variable := VARIABLE.search(error.message):
                    explain_missing_value(error, variable[1])
            raise

    @property
    def trigger_text(self) -> str:
        """The text before the command in a script line, such as `at 2s `. It is empty if the command runs now."""
        if self.follows:
            return "then "
        if self.after is not None:
            return f"at event {self.after} "
        return "" if self.at is None else f"at {format_duration(self.at)} "

    def __str__(self) -> str:
        return f"{self.trigger_text}{self.command}"
