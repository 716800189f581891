"""Recognizes the integers in states and messages that are times, although no `display` says so.

An agent computes a deadline by adding a round duration to its clock, or to a time that it has stored or received. The
result has the same microseconds as that time, which another number has only by a chance of 1 in 1,000.
"""

from __future__ import annotations

import re
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from typing import Any

from engine.base.duration import MILLISECOND, SECOND
from engine.runtime.trace.value_text import SCALARS, ordered_items, record_fields

MIN_TIME = 10 * MILLISECOND  # smaller numbers are mostly counts
MAX_DISTANCE = 86_400 * SECOND  # between a time and the clock
MAX_RECENT = 4  # times of its own, from which an agent may derive another
MAX_DEPTH = 3
MAX_ITEMS = 20  # of one collection
_TIME_NAME = re.compile(r"time|until|expir|deadline|due|since|_at$|ends$")


class ClockValues:
    """The values that were derived from a clock, judged at the event at which each first appears."""

    def __init__(self) -> None:
        self._verdicts: dict[int, bool] = {}
        self._recent: defaultdict[int, deque[int]] = defaultdict(lambda: deque(maxlen=MAX_RECENT))  # by agent
        self._by_name: defaultdict[str, set[int]] = defaultdict(set)

    def observe(self, agent: int, clocks: Iterable[int], received: Any, produced: Iterable[tuple[str, Any]]) -> None:
        """Judge the named values that `agent` has `produced` from the message `received` and its `clocks`."""
        recent = self._recent[agent]
        bases = [*clocks, *recent, *[value for _, value in _integers("", received) if self._verdicts.get(value)]]
        for name, value in (pair for one in produced for pair in _integers(*one)):
            self._by_name[name].add(value)
            if value not in self._verdicts:
                self._verdicts[value] = any(_is_derived(name, value, base) for base in bases)
                if self._verdicts[value]:
                    recent.append(value)

    def times(self) -> frozenset[int]:
        """Return the derived values of the attributes and fields in which most values are derived."""
        found: set[int] = set()
        for values in self._by_name.values():
            derived = set(filter(self._verdicts.__getitem__, values))
            if 2 * len(derived) >= len(values):
                found |= derived
        return frozenset(found)


def _is_derived(name: str, value: int, base: int) -> bool:
    """A round clock reading proves nothing, so the name must then suggest a time."""
    is_related = 0 <= value - base <= MAX_DISTANCE and (value - base) % MILLISECOND == 0
    return is_related and bool(base % MILLISECOND or _TIME_NAME.search(name))


def _integers(name: str, value: Any, depth: int = 0) -> Iterator[tuple[str, int]]:
    """Yield the large integers within `value`, each with the name of the nearest attribute or field."""
    if type(value) is int and value >= MIN_TIME:
        yield name, value
    if isinstance(value, SCALARS) or depth == MAX_DEPTH:
        return
    parts: Iterable[tuple[str, Any]] | None
    if isinstance(value, Mapping):
        parts = ((key if isinstance(key, str) and _TIME_NAME.search(key) else name, one) for key, one in value.items())
    elif (parts := record_fields(value)) is None:
        parts = ((name, one) for one in ordered_items(value))
    for inner_name, inner in islice(parts, MAX_ITEMS):
        yield from _integers(inner_name, inner, depth + 1)
