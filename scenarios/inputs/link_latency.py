"""Finds a link's latency among the columns or attributes of a topology file."""

import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from engine.base.duration import SECOND, format_duration, is_duration_unit, parse_duration
from engine.base.errors import FileError, ParameterError, abbreviate
from engine.base.separators import ambiguity_advice, is_ambiguous, normalize_number
from scenarios.inputs.header_search import header_words

MAX_LATENCY_US = 3600 * SECOND

_PLAIN_NAME = re.compile(r"(?:link[ _-]?)?(?:latency|delay)[ _(\[-]*(?P<unit>[a-zµμ]*)[)\]]?")
_QUALIFIERS = frozenset(
    {"avg", "average", "mean", "median", "p50", "one", "way", "oneway", "link", "edge", "network", "propagation", "in"}
)
"""Words that leave a name the link's usual delay. Others, such as `max` or `stddev`, make it another quantity."""
_QUANTITY = re.compile(r"'?(?P<number>.*?) *(?P<unit>[^\W\d]*)", re.DOTALL)  # spreadsheets mark text with '


class Latency(NamedTuple):
    """A latency in µs, the column or attribute that it comes from, and whether the file states its unit."""

    micros: int
    name: str
    has_unit: bool


class _LatencyName(NamedTuple):
    is_qualified: bool
    unit: str


@lru_cache(maxsize=1024)
def _parse_name(name: str) -> _LatencyName | None:
    """Parse a name such as `latency`, `delay (us)` or `avg_latency_ms`. Return None if it names something else."""
    plain = _PLAIN_NAME.fullmatch(name.casefold())
    if plain and (not plain["unit"] or is_duration_unit(plain["unit"])):
        return _LatencyName(False, plain["unit"])
    match [word for word in header_words(name) if word not in _QUALIFIERS]:
        case ["latency" | "delay"]:
            return _LatencyName(True, "")
        case ["latency" | "delay", unit] if is_duration_unit(unit):
            return _LatencyName(True, unit)
    return None


def is_latency_name(name: str) -> bool:
    """Return whether a column or an attribute of this name holds latencies."""
    return _parse_name(name) is not None


def read_latency(values: Mapping[str, Any], place: str) -> Latency | None:
    """Return the first latency among `values`, preferring a plain name. Raises FileError, which starts with `place`."""
    candidates = [(parsed, name) for name in values if (parsed := _parse_name(name))]
    for parsed, name in sorted(candidates, key=lambda candidate: candidate[0].is_qualified):
        text = abbreviate(str(values[name]).strip())
        quantity = _QUANTITY.fullmatch(text)
        assert quantity is not None
        unit = quantity["unit"] or parsed.unit
        micros = _parse_latency(quantity["number"], unit)
        if micros is not None:
            return Latency(micros, name, bool(unit))
        if not parsed.is_qualified:
            if is_ambiguous(quantity["number"]):
                raise FileError(f"{place}: the latency {text!r} is ambiguous: {ambiguity_advice(quantity['number'])}")
            raise FileError(
                f"{place}: {text!r} is not a valid latency; write a duration from 0 to "
                f"{format_duration(MAX_LATENCY_US)}, such as 20ms or 0.02"
            )
    return None


@lru_cache(maxsize=4096)  # the links of a network have few distinct latencies
def _parse_latency(number: str, unit: str) -> int | None:
    """Return the duration in µs, or None if it is invalid or out of range."""
    try:
        latency = parse_duration(normalize_number(number) + unit)
    except ParameterError:
        return None
    return latency if latency <= MAX_LATENCY_US else None
