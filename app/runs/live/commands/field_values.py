"""Reads the fields of the forms that give commands, so that all of them accept the same numbers, units and names."""

import re
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager

from engine.base.commands.grammar import parse, parse_selector
from engine.base.commands.value_parser import (
    EXPECTED_FACTOR,
    EXPECTED_PERCENTAGE,
    MAX_INTEGER,
    RATE_DIGITS,
    ValueParser,
)
from engine.base.commands.values import quote
from engine.base.duration import is_duration_unit, parse_duration
from engine.base.errors import AmbiguousNumberError, CommandError, ParameterError, abbreviate
from engine.base.numbers import NUMBER
from engine.base.separators import normalize_number

LINK_AMOUNTS = {
    "latency": "latency",
    "loss": "percentage",
    "duplicate": "percentage",
    "reorder": "percentage",
    "bandwidth": "bandwidth",
}
"""The kind of amount that each command on links takes."""

_SEPARATOR = re.compile(r"[\s_-]+")
_LEADING_ZEROS = re.compile(r"(?<!\d)0+(?=\d)")
_BETWEEN_NAMES = re.compile(r"\s*,\s*(?:and\s+)?|\s+(?:and\s+)?")


def fold_name(name: str) -> str:
    """Return what the spellings of an agent's name share: `w2`, `W-2` and `w-02` give `w2`."""
    return _LEADING_ZEROS.sub("", _SEPARATOR.sub("", name.casefold()))


def find_name(word: str, names: Collection[str]) -> str | None:
    """Return the one of `names` that `word` spells, with or without hyphens and leading zeros, or None."""
    if word in names:
        return word
    folded = fold_name(word)
    matches = [name for name in names if fold_name(name) == folded]
    return matches[0] if len(matches) == 1 else None


def read_agents(label: str, text: str, names: Collection[str]) -> str:
    """Return the selector in the field `label`. Raises CommandError.

    The agents `names` may be spelled loosely, and separated by spaces or by "and".
    """
    if name := find_name(text, names):
        return quote(name)
    words = _BETWEEN_NAMES.split(text)
    found = [find_name(word, names) for word in words]
    if all(name or re.fullmatch(r"[^\W\d]+-?\d+", word) for name, word in zip(found, words, strict=True)):
        return ",".join([quote(name or word) for name, word in zip(found, words, strict=True)])
    with _errors_of(label, text, "agents, such as a name, names with commas, a role, a count or 30%"):
        selector = parse_selector(text)
    parse(f"crash {text}", typed=True)  # which rejects `12,5%` as ambiguous
    return str(selector)


def read_amount(label: str, kind: str, text: str) -> str:
    """Return the amount in the field `label` as a command writes it. Raises CommandError.

    `kind` is `int`, `number`, `percentage`, `factor`, `duration`, `skew`, `latency` or `bandwidth`. Each may have a
    decimal comma, and a space before its unit. A percentage needs no `%` and a factor no `x`, but a time needs a unit.
    """
    expected, check = _AMOUNTS[kind]
    distribution, *words = text.split() or [""]
    if kind == "latency" and distribution.lower() == "lognormal" and len(words) > 1:
        median, sigma = read_amount(label, "duration", " ".join(words[:-1])), read_amount(label, "number", words[-1])
        word = f"lognormal {median} {sigma}"
    else:
        word = _one_word(label, text, expected)
    if re.fullmatch(NUMBER, word):
        word += {"percentage": "%", "factor": "x"}.get(kind, "")
    if kind in ("duration", "skew", "latency") and not all(map(_has_unit, word.split(".."))):
        examples = [_with_unit(word, unit) for unit in ("ms", "s")]
        raise CommandError(f"The time in “{label}” needs a unit, such as {examples[0]} or {examples[1]}.")
    with _errors_of(label, text, expected):
        check(word)
    return word


def is_amount(kind: str, text: str) -> bool:
    """Return whether `text` is meant for a field of this `kind`, although its value or a missing unit may be refused.

    The kind `count` is a number or a share of the agents.
    """
    unit = re.sub(r"[-+\d.,]", "", text.rpartition("..")[2])
    is_time = not unit or is_duration_unit(unit)
    if ".." in text:
        return kind == "latency" and is_time
    return {
        "count": unit == "%" or text.isdecimal(),
        "int": not unit,
        "number": unit in ("", "%"),
        "percentage": unit in ("", "%"),
        "factor": unit in ("", "x"),
        "duration": is_time,
        "skew": is_time or unit == "%",
        "latency": is_time,
        "bandwidth": not unit or unit in RATE_DIGITS,
    }[kind]


def read_duration(label: str, text: str) -> int | None:
    """Return the time above 0 in the field `label`, in µs, or None if the field is empty. Raises CommandError."""
    if not text:
        return None
    if duration := parse_duration(read_amount(label, "duration", text)):
        return duration
    raise CommandError(f"The time in “{label}” must be above 0. Leave it empty for a fault that lasts.")


def _one_word(label: str, text: str, expected: str) -> str:
    """Return `text` with a decimal point, and without the space before its unit."""
    parser = ValueParser(normalize_number(text).replace("×", "x").replace("−", "-"), [])
    try:
        word = parser.take_quantity(expected).text
        parser.expect_end()
    except AmbiguousNumberError as error:
        raise CommandError(f"In “{label}”, {error.message}.") from None
    except CommandError:
        raise _invalid(label, text, expected) from None
    return word


def _has_unit(time: str) -> bool:
    """Return False for a bare number other than 0."""
    return not re.fullmatch(NUMBER, time) or not time.strip("+-0.")


def _with_unit(word: str, unit: str) -> str:
    return "..".join([time if _has_unit(time) else time + unit for time in word.split("..")])


def _invalid(label: str, text: str, expected: str) -> CommandError:
    found = f"not {abbreviate(text)!r}" if text else "but is empty"
    return CommandError(f"“{label}” needs {expected}, {found}.")


@contextmanager
def _errors_of(label: str, text: str, expected: str) -> Iterator[None]:
    """Replace a parser's error, which speaks of a command, with one about the field."""
    try:
        yield
    except CommandError, ParameterError:
        raise _invalid(label, text, expected) from None


def _check_integer(word: str) -> None:
    parser = ValueParser(word, [])
    parser.parse_integer(parser.take_word(""), "", 1 - MAX_INTEGER)


def _check_number(word: str) -> None:
    parser = ValueParser(word, [])
    parser.parse_number_or_percentage(parser.take_word(""), "")


_AMOUNTS: dict[str, tuple[str, Callable[[str], object]]] = {
    "int": ("a whole number", _check_integer),
    "number": ("a number such as 0.5, or a percentage", _check_number),
    "percentage": (f"{EXPECTED_PERCENTAGE}, from 0% to 100%", lambda word: parse(f"loss {word}")),
    "factor": (EXPECTED_FACTOR, lambda word: parse(f"slow * {word}")),
    "duration": ("a time such as 250ms or 5s", parse_duration),
    "skew": ("an offset such as -2s, or a drift such as +5%", lambda word: parse(f"skew * {word}")),
    "latency": ("a time such as 50ms, or a rising range such as 10ms..80ms", lambda word: parse(f"latency {word}")),
    "bandwidth": ("a rate such as 64kB/s, or off", lambda word: parse(f"bandwidth {word}")),
}
"""For each kind of amount, what a field expects, and a function that raises an error for any other word."""
AMOUNT_KINDS = frozenset(_AMOUNTS)
