"""The values that commands take, with their text forms: selectors, latency distributions, percentages and rates."""

import json
import re
from typing import Annotated

from msgspec import Meta, Struct

from engine.base.duration import format_duration

MILLION = 1_000_000
PERCENT = MILLION // 100
"""Parts per million in one percent."""

Micros = Annotated[int, Meta(ge=0)]
Ppm = Annotated[int, Meta(ge=0, le=MILLION)]
Count = Annotated[int, Meta(ge=0)]
Positive = Annotated[int, Meta(ge=1)]

BARE_WORD = re.compile(r"(?!-$|[0-9]+(?:_[0-9]+)*$)[\w.*?!\[\]/:@+-]+")
_RATE_UNITS = ((1_000_000, "MB/s"), (1_000, "kB/s"), (1, "B/s"))

_to_json = json.JSONEncoder(ensure_ascii=False).encode  # `json.dumps` would build an encoder for each call


def quote(text: str) -> str:
    """Return `text` as one word of a command, quoted as a JSON string if it could be misread."""
    return text if BARE_WORD.fullmatch(text) else _to_json(text)


def format_decimal(value: int, scale: int) -> str:
    """Format `value / scale` exactly. `scale` is a power of ten."""
    whole, rest = divmod(value, scale)
    return f"{whole}.{rest:0{len(str(scale)) - 1}d}".rstrip("0") if rest else str(whole)


def format_percent(ppm: int) -> str:
    return format_decimal(ppm, PERCENT) + "%"


def format_rate(rate: int) -> str:
    scale, unit = next((scale, unit) for scale, unit in _RATE_UNITS if rate >= scale or scale == 1)
    return format_decimal(rate, scale) + unit


# --- selectors ------------------------------------------------------------------------------------


class SelectorTerm(Struct, frozen=True):
    """A term of a selector: all agents that match `name`, or a random subset of them.

    `name` is an agent, a role or a glob. Either `count` or `share` (ppm) limits it.
    """

    name: str = "*"
    count: Count | None = None
    share: Ppm | None = None

    def __str__(self) -> str:
        if self.count is None and self.share is None:
            return quote(self.name)
        amount = str(self.count) if self.share is None else format_percent(self.share)
        return amount if self.name == "*" else f"{amount} of {quote(self.name)}"


class Selector(Struct, frozen=True, tag=True):
    """A set of agents (WHO): the union of its terms. `selection.resolve_selector` turns it into ids."""

    items: tuple[SelectorTerm, ...]

    def __str__(self) -> str:
        return ",".join(map(str, self.items))


class LinkSelector(Struct, frozen=True):
    """The links from `left` to `right`, and with `both` also the reverse links."""

    left: Selector
    right: Selector
    both: bool = False

    def __str__(self) -> str:
        return f"{self.left} {'-' if self.both else '>'} {self.right}"


# --- patterns of messages and timers --------------------------------------------------------------

ANY_KIND = "*"
_LIKE_ANOTHER_WORD = re.compile(r"timers|m[0-9_]*|[-+.0-9].*", re.IGNORECASE)  # a keyword, a message or a percentage


class MessagePattern(Struct, frozen=True, tag=True):
    """The messages with this `kind` or label on `links` (None: on all). ANY_KIND matches every kind."""

    kind: str
    links: LinkSelector | None = None

    def __str__(self) -> str:
        kind = _to_json(self.kind) if _LIKE_ANOTHER_WORD.fullmatch(self.kind) else quote(self.kind)
        return kind if self.links is None else f"{kind} {self.links}"


class TimerPattern(Struct, frozen=True, tag=True):
    """The timers of the agents `who` with this `name` or label. An empty name matches every timer."""

    who: Selector = Selector((SelectorTerm(),))
    name: str = ""

    def __str__(self) -> str:
        return f"{self.who} {quote(self.name)}" if self.name else str(self.who)


# --- latency distributions ------------------------------------------------------------------------


class Constant(Struct, frozen=True, tag=True):
    """A latency of exactly `delay` µs."""

    delay: Micros

    def __str__(self) -> str:
        return format_duration(self.delay)


class Uniform(Struct, frozen=True, tag=True):
    """Uniform between `low` and `high` µs; `low` is not above `high`."""

    low: Micros
    high: Micros

    def __str__(self) -> str:
        return f"{format_duration(self.low)}..{format_duration(self.high)}"


class LogNormal(Struct, frozen=True, tag=True):
    """Log-normal: `median` in µs (from 1), `sigma` the deviation of the logarithm, above 0 and at most 10."""

    median: Positive
    sigma: Annotated[float, Meta(gt=0, le=10)]

    def __str__(self) -> str:
        return f"lognormal {format_duration(self.median)} {self.sigma!r}"


Latency = Constant | Uniform | LogNormal
