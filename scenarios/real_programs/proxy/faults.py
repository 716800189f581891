"""Fault rules: which messages to delay, drop, duplicate or fail."""

import json
import re
from collections.abc import Iterable
from contextlib import suppress
from fnmatch import fnmatchcase

from msgspec import Struct
from msgspec.structs import replace

from engine.base.commands.selection import suggest
from engine.base.commands.vocabulary import ScenarioCommand, ScheduledCommand
from engine.base.duration import is_duration, parse_duration
from engine.base.errors import CommandError, ParameterError
from engine.base.numbers import read_float, read_integer
from engine.base.streams import Stream
from scenarios.real_programs.proxy.failures import Failure
from scenarios.real_programs.proxy.messages import CLIENT, SERVER, Mark, Message

MARKS: dict[str, Mark] = {"delay": "delayed", "drop": "dropped", "duplicate": "duplicated", "fail": "failed"}
"""The actions, and the mark that each leaves on a message."""
OFF = "off"
DIRECTIONS = ("requests", "replies", "to-server", "to-client")
OPTIONS = ("method", "tool", "count", "share", "skip")
FAILURE_OPTIONS = ("code", "message", "status", "retry-after")
_SINGULARS = {"request": "requests", "reply": "replies"}
_RANGES = {
    "count": (1, None),
    "skip": (0, None),
    "code": (-(2**31), 2**31 - 1),
    "status": (400, 599),
    "retry-after": (0, 2**31 - 1),
}
_WORD = re.compile(r'(?:"(?:[^"\\]|\\.)*"|\S)+')  # a space in double quotes does not end it
_PLAIN_VALUE = re.compile(r"[\w./:@*?\[\]-]+")


class FaultRule(Struct):
    """An active fault. `method` and `tool` are glob patterns."""

    text: str
    action: str
    delay: int = 0  # µs
    direction: str = "requests"
    method: str = "*"
    tool: str = "*"
    count: int | None = None  # the messages still to affect; None means no limit
    share: float = 1.0
    skip: int = 0  # the matching messages still to let through first
    failure: Failure = Failure()

    def take(self, sender: int, message: Message, rng: Stream) -> bool:
        """Return whether the fault applies to `message`, and count it."""
        if not self._matches(sender, message):
            return False
        if self.skip:
            self.skip -= 1
            return False
        if self.share < 1 and not rng.chance(self.share):
            return False
        if self.count is not None:
            self.count -= 1
        return True

    def _matches(self, sender: int, message: Message) -> bool:
        has_direction = {
            "requests": not message.is_reply,
            "replies": message.is_reply,
            "to-server": sender == CLIENT,
            "to-client": sender == SERVER,
        }
        return (
            has_direction[self.direction]
            and (message.can_repeat or self.action != "duplicate")
            and (fnmatchcase(message.method, self.method) or fnmatchcase(message.operation, self.method))
            and (self.tool == "*" or (bool(message.tool) and fnmatchcase(message.tool, self.tool)))
        )


def parse_fault(action: str, options: str = "", *, is_http: bool = True) -> FaultRule | None:
    """Parse the arguments of the `fault` command. Return None for `fault off`. Raise CommandError."""
    words = _WORD.findall(options)
    if action == OFF:
        if words:
            raise CommandError("fault off removes all faults, so it takes no options")
        return None
    rule = FaultRule(" ".join([action, *words]), action)
    if action == "delay":
        rule.delay = _parse_delay(words.pop(0) if words else "")
    given: set[str] = set()
    for word in words:
        name, value = _split_option(word)
        if name in given:
            raise CommandError(f"the {name} is given twice; write one fault command for each")
        given.add(name)
        if name in FAILURE_OPTIONS:
            _check_failure_option(name, action, is_http=is_http)
            rule.failure = replace(rule.failure, **{name.replace("-", "_"): _parse_value(name, value)})
        else:
            setattr(rule, name, _parse_value(name, value))
    if "retry-after" in given and "status" not in given:
        raise CommandError("retry-after needs a status, as in: fault fail status=429 retry-after=5")
    return rule


def exact_option(name: str, value: str) -> str:
    """Return the option `name`, such as `tool`, with a pattern that matches only `value`."""
    pattern = re.sub(r"[*?\[]", r"[\g<0>]", value)
    return f"{name}={pattern if _PLAIN_VALUE.fullmatch(pattern) else json.dumps(pattern, ensure_ascii=False)}"


def check_faults(script: Iterable[ScheduledCommand], *, is_http: bool) -> None:
    """Raise CommandError for an invalid `fault` in `script`, which would otherwise be found only when it is due."""
    for timed in script:
        if isinstance(timed.command, ScenarioCommand) and timed.command.name == "fault":
            with timed.locating_errors():
                parse_fault(*map(str, timed.command.args), is_http=is_http)


def _check_failure_option(name: str, action: str, *, is_http: bool) -> None:
    if action != "fail":
        raise CommandError(f"{name} chooses the error of fault fail; remove it from fault {action}")
    if name in ("status", "retry-after") and not is_http:
        raise CommandError(f"stdio has no HTTP {name}; choose a JSON-RPC error with code= and message=")


def _parse_delay(word: str) -> int:
    try:
        if is_duration(word) and (delay := parse_duration(word)):
            return delay
    except ParameterError as error:
        raise CommandError(str(error)) from None
    raise CommandError("delay needs a time above 0 as its first option, as in: fault delay 500ms tool=search")


def _split_option(word: str) -> tuple[str, str]:
    name, equals, value = word.partition("=")
    name = name.lower()
    if not equals and _SINGULARS.get(name, name) in DIRECTIONS:
        return "direction", _SINGULARS.get(name, name)
    if name in (*OPTIONS, *FAILURE_OPTIONS):
        if not value:
            raise CommandError(f"{name} needs a value; write {name}=VALUE without spaces")
        return name, value
    known = [*DIRECTIONS, *(f"{option}=" for option in (*OPTIONS, *FAILURE_OPTIONS))]
    hint = suggest(name[:40], known) or f"; the options are {', '.join(known)}"
    raise CommandError(f"fault has no option {word[:40]!r}{hint}")


def _parse_value(name: str, value: str) -> str | int | float:
    if name in ("direction", "method", "tool", "message"):
        return _unquote(value)
    if name == "retry-after":
        value = value.removesuffix("s")
    try:
        number = read_float(value.removesuffix("%")) if name == "share" else read_integer(value)
    except OverflowError:
        number = None
    if name == "share":
        if number is None or not value.endswith("%") or not 0 <= number <= 100:
            raise CommandError(f"share must be a percentage from 0% to 100%, not {value[:40]!r}")
        return number / 100
    low, high = _RANGES[name]
    if number is None or number < low or (high is not None and number > high):
        expected = f"of {low} or more" if high is None else f"from {low} to {high}"
        raise CommandError(f"{name} must be a whole number {expected}, not {value[:40]!r}")
    return number


def _unquote(value: str) -> str:
    with suppress(ValueError):
        if value.startswith('"'):
            return str(json.loads(value)).encode(errors="replace").decode()  # JSON allows lone surrogates
    return value.strip("\"'")
