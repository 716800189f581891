"""Parses the values of a swept parameter.

interval=5..60:12            12 values from 5 to 60 inclusive, evenly spaced
interval=log 1..1000:4       1, 10, 100, 1000
interval=sample 5..60:12     12 values drawn from that range, the same ones each time
attacker_share=.1,.2,.3      a list; a value that contains commas is quoted
"""

import csv
import re
from collections.abc import Sequence
from typing import Any, Literal

from msgspec import Struct

from engine.base.duration import is_duration
from engine.base.errors import ParameterError
from engine.base.portable_math import power
from engine.base.streams import Stream
from engine.declarations.params import ParamSpec, find_spec, has_parameter, read_value

Value = int | float | str | bool

NUMERIC_TYPES = ("integer", "number", "duration")
"""The types of parameters that can have a range."""
MAX_VALUES = 1_000_000
_RANGE = re.compile(
    r"(?:(log|sample)\s+)?(\S+?(?: [a-zµ%]+)?)\s*\.\.\s*([^\s:]+(?: [a-zµ%]+)?)\s*(?::\s*([0-9]{1,18}))?"
)
_RANGE_OF_FRACTIONS = re.compile(r"(?<!\S)\.\d+\.\.\.\d")  # in .1...3, both bounds omit their zero
_PLAIN_INTEGER = re.compile(r"0|-?[1-9][0-9]{0,14}")
_PLAIN_NUMBER = re.compile(r"-?(?:0|[1-9][0-9]{0,14})(?:\.[0-9]+)?|\.[0-9]+")
_SPLIT_NUMBER = re.compile(r"(?<![\d.])\d+,0\d+")  # no list has a value with a leading zero


class Range(Struct, frozen=True):
    """The interval from `low` to `high`. On a `log` scale, values are spaced by equal ratios."""

    low: float
    high: float
    scale: Literal["", "log", "sample"] = ""
    is_integer: bool = False

    def value_at(self, fraction: float, digits: int = 6) -> Value:
        """Return the value at `fraction` (0 to 1) of the range, rounded to `digits` digits to keep commands short."""
        exact = self.low + (self.high - self.low) * fraction
        if self.scale == "log":
            exact = self.low * power(self.high / self.low, fraction)
        value = min(max(float(f"{exact:.{digits}g}"), min(self.low, self.high)), max(self.low, self.high))
        return round(value) if self.is_integer else value


class Axis(Struct, frozen=True):
    """A swept parameter and its values, in order.

    `range` is set if the values come from a single range. A range without a count has no values until a Latin hypercube
    samples it.
    """

    name: str
    values: tuple[Value, ...]
    range: Range | None = None


def axis_spec(params: type[Struct], name: str, raw: Any) -> ParamSpec:
    """Describe the parameter `name`. Any other name is a variable of the script, whose values `raw` give its type.

    Listed values such as `500ms` or `01` stay text, so that the script gets them as written. Raises ParameterError.
    """
    if has_parameter(params, name):
        return find_spec(params, name)
    as_text = ParamSpec(name, "text", "", "")
    types = {_variable_type(name, str(part).strip()) for part in _parse_parts(as_text, raw)}
    widest = next(one for one in ("duration", "text", "number", "integer") if one in types)
    return ParamSpec(name, widest, "", "")


def _variable_type(name: str, part: str) -> str:
    """Return the type of one value or range of a variable. A range of times gives seconds."""
    match = _RANGE.fullmatch(part)
    if match is None:
        return "integer" if _PLAIN_INTEGER.fullmatch(part) else "number" if _PLAIN_NUMBER.fullmatch(part) else "text"
    scale, low, high, count = match.groups()
    if not scale and count and _PLAIN_INTEGER.fullmatch(low) and _PLAIN_INTEGER.fullmatch(high):
        return "number" if (int(high) - int(low)) % max(1, int(count) - 1) else "integer"
    if _PLAIN_NUMBER.fullmatch(low) and _PLAIN_NUMBER.fullmatch(high):
        return "number"
    if is_duration(low) and is_duration(high):
        return "duration"
    raise ParameterError(
        f"{name}={part} is invalid: the range of a variable needs plain numbers or times; list the values, or write "
        f"the unit in the script, as in ${{{name}}}%"
    )


def read_axis(spec: ParamSpec, raw: Any) -> Axis:
    """Parse `raw`, which is text in this module's syntax, a sequence or a single value. Raises ParameterError."""
    parts = _parse_parts(spec, raw)
    values: list[Value] = []
    bounds: Range | None = None
    for part in parts:
        match = _match_range(spec, part)
        if match is None:
            values.append(read_value(spec, part))
            continue
        bounds = _parse_range(spec, match)
        if match[4] is not None:
            values += _expand_range(spec.name, bounds, int(match[4]))
        elif len(parts) > 1:
            raise missing_count_error(spec.name, part)
    return Axis(spec.name, tuple(dict.fromkeys(values)), bounds if len(parts) == 1 else None)


def count_values(spec: ParamSpec, raw: Any, *, is_latin: bool) -> int:
    """Return an upper bound on the number of values of an axis, without generating them. Raises ParameterError.

    With `is_latin`, a single range counts as one value, because the Latin hypercube draws from it.
    """
    parts = _parse_parts(spec, raw)
    total = 0
    for part in parts:
        match = _match_range(spec, part)
        if match is None or match[4] is None or (is_latin and len(parts) == 1):
            total += 1
            continue
        bounds = _parse_range(spec, match)
        total += min(int(match[4]), int(abs(bounds.high - bounds.low)) + 1) if bounds.is_integer else int(match[4])
    return total


def _parse_parts(spec: ParamSpec, raw: Any) -> Sequence[Any]:
    """Return the values and ranges that `raw` lists."""
    if not isinstance(raw, str):
        if isinstance(raw, Sequence) and not raw:
            raise ParameterError(f"{spec.name} has no values; give it at least one")
        return raw if isinstance(raw, Sequence) else [raw]
    if spec.type in NUMERIC_TYPES and (number := _SPLIT_NUMBER.search(raw)):
        raise ParameterError(
            f"{spec.name}={raw} is ambiguous: in a sweep, commas separate values; write {number[0]} with a decimal "
            "point and without thousands separators"
        )
    return _split_at_commas(raw)


def _match_range(spec: ParamSpec, part: Any) -> re.Match[str] | None:
    if not isinstance(part, str) or spec.type not in NUMERIC_TYPES:
        return None
    if "…" in part or ("..." in part and not _RANGE_OF_FRACTIONS.search(part)):
        raise ParameterError(f"{spec.name}={part} is invalid: write a range with two dots, as in 1..5:3")
    return _RANGE.fullmatch(part.strip())


def missing_count_error(name: str, text: str) -> ParameterError:
    """Return the error for a range that has no count."""
    return ParameterError(f"{name}={text} is invalid: add the number of values, as in {text.strip()}:10")


def _split_at_commas(text: str) -> list[str]:
    """Split `text` at the commas outside quotes."""
    try:
        return next(csv.reader([text], skipinitialspace=True, strict=True)) or [""]
    except csv.Error:
        raise ParameterError(f"{text} is invalid: a quote is not closed, or is not followed by a comma") from None


def _parse_range(spec: ParamSpec, match: re.Match[str]) -> Range:
    low, high = (read_value(spec, end) for end in (match[2], match[3]))
    scale: Any = match[1] or ""
    if scale == "log" and not (low > 0 and high > 0):
        raise ParameterError(f"{spec.name}={match[0]} is invalid: both ends of a log range must be above 0")
    return Range(low, high, scale, spec.type == "integer")


def _expand_range(name: str, bounds: Range, count: int) -> list[Value]:
    """Return `count` values from `bounds`."""
    if not 1 <= count <= MAX_VALUES:
        raise ParameterError(f"{name} cannot take {count} values; the count must be 1 to {MAX_VALUES:,}")
    if bounds.scale == "sample":
        stream = Stream(0, f"sweep/{name}")
        return sorted(bounds.value_at(stream.uniform()) for _ in range(count))
    digits = 6 if bounds.scale else 12  # hides floating-point noise, as in 0.1 + 0.2
    return [bounds.value_at(index / (count - 1) if count > 1 else 0.0, digits) for index in range(count)]


def format_value(value: Value) -> str:
    """Format a parameter value for a command line, without rounding, which would select a different run."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    return str(value).removesuffix(".0") if isinstance(value, float) else str(value)
