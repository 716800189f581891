"""Recognizes the integers in states and messages that are times, although no `display` says so.

An agent computes a deadline by adding a round duration to its clock, or to a time that it has stored or received. The
result has the same microseconds as that time, which another number has only by a chance of 1 in 1,000.
"""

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

Place = tuple[str | int, ...]
"""The names and tuple positions that lead to a value. The items of any other collection share a place."""


class ClockValues:
    """The values that were derived from a clock, judged at the event at which each first appears."""

    def __init__(self) -> None:
        self._verdicts: dict[int, bool] = {}
        self._recent: defaultdict[int, deque[int]] = defaultdict(lambda: deque(maxlen=MAX_RECENT))  # by agent
        self._by_name: defaultdict[str, set[int]] = defaultdict(set)
        self._by_place: defaultdict[Place, set[int]] = defaultdict(set)

    def observe(self, agent: int, clocks: Iterable[int], received: Any, produced: Iterable[tuple[str, Any]]) -> None:
        """Judge the named values that `agent` has `produced` from the message `received` and its `clocks`."""
        recent = self._recent[agent]
        bases = [*clocks, *recent, *[value for *_, value in _integers("", received) if self._verdicts.get(value)]]
        for name, place, value in (found for one in produced for found in _integers(*one)):
            self._by_place[place].add(value)
            self._by_name[name].add(value)
            if value not in self._verdicts:
                self._verdicts[value] = any(_is_derived(name, value, base) for base in bases)
                if self._verdicts[value]:
                    recent.append(value)

    def observe_replaced(self, attribute: str, old: Any) -> None:
        """Note the `old` value of an attribute, which may be older than the observed events."""
        for _, place, value in _integers(attribute, old):
            self._by_place[place].add(value)

    def times(self) -> frozenset[int]:
        """Return the derived values of the attributes and fields in which most values are derived.

        The other values in their places count too, so that an attribute has one format.
        """
        found: set[int] = set()
        for values in self._by_name.values():
            derived = set(filter(self._verdicts.__getitem__, values))
            if 2 * len(derived) >= len(values):
                found |= derived
        others: set[int] = set()
        for place, values in self._by_place.items():
            names = [step for step in place if isinstance(step, str) and step]
            is_named_as_time = any(map(_TIME_NAME.search, names))
            # A round time may equal an amount by chance.
            known = [value for value in values & found if is_named_as_time or value % MIN_TIME]
            if names and known:
                latest = max(known) + MAX_DISTANCE
                others.update([value for value in values if value <= latest])
        return frozenset(found | others)


def _is_derived(name: str, value: int, base: int) -> bool:
    """A round clock reading proves nothing, so the name must then suggest a time."""
    is_related = 0 <= value - base <= MAX_DISTANCE and (value - base) % MILLISECOND == 0
    return is_related and bool(base % MILLISECOND or _TIME_NAME.search(name))


def _integers(name: str, value: Any, place: Place = ()) -> Iterator[tuple[str, Place, int]]:
    """Yield the large integers within `value`, each with the name of the nearest attribute or field, and its place."""
    place = place or (name,)
    if type(value) is int and value >= MIN_TIME:
        yield name, place, value
    if isinstance(value, SCALARS) or len(place) > MAX_DEPTH:
        return
    for inner_name, step, inner in islice(_parts(name, value), MAX_ITEMS):
        yield from _integers(inner_name, inner, (*place, step))


def _parts(name: str, value: Any) -> Iterator[tuple[str, str | int, Any]]:
    """Yield each part of the record or collection `value`, after its name and its step in a `Place`."""
    if isinstance(value, Mapping):
        for key, one in value.items():
            step = key if isinstance(key, str) else ""
            yield step if _TIME_NAME.search(step) else name, step, one
    elif (fields := record_fields(value)) is not None:
        yield from ((field, field, one) for field, one in fields)
    else:
        for position, one in enumerate(ordered_items(value)):
            yield name, position if isinstance(value, tuple) else "", one
