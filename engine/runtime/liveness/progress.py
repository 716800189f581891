"""Tells a run that makes progress from one that repeats itself, by comparing samples of its state.

A sample is a set of *marks*, each an immutable copy of one value in one place. A run has changed if it has a mark that
it has not had before, so an agent that only polls, and alternates between a few states, soon stops changing.
"""

from __future__ import annotations

import pickle
from collections import deque
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping
from enum import Enum
from inspect import isfunction
from types import CodeType, FunctionType
from typing import TYPE_CHECKING, Any

from engine.base.duration import MILLISECOND, SECOND
from engine.base.streams import Stream
from engine.declarations.agent import Agent, flat_state
from engine.declarations.authoring.source import users_bases
from engine.declarations.decorators import method_named
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.parts import parts_of_agent
from engine.runtime.context import Context
from engine.runtime.events import KIND, MESSAGE, SENT, TARGET, TIME

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_DEPTH = 16  # of nested values
_PLAIN_TYPES = frozenset({type(None), bool, int, float, str, bytes})
_UNITS = {"MILLISECOND": MILLISECOND, "SECOND": SECOND}
_DEADLINE = "a time in the near future"


def longest_delay(sim: Simulation) -> int:
    """Return the full length (µs) of the longest timer, work or message delay that is running, or 0."""
    return max([event[TIME] - event[SENT] for event in sim.calendar], default=0)


def state_marks(sim: Simulation, names: Collection[str] | None = None, deadlines: int = 0) -> Iterator[Hashable]:
    """Yield a mark for each attribute of each agent, or only for those among `names`. See `names_used_by`.

    All times within the next `deadlines` µs give the same mark, so that renewing a lease changes nothing.
    """
    freezer = _Freezer(names, range(sim.now + 1, sim.now + 1 + deadlines) if sim.now > deadlines else range(0))
    for agent in sim.agents:
        for name, value in flat_state(agent).items():
            if names is None or name in names:
                yield agent.id, name, freezer.freeze(value)


def event_marks(sim: Simulation) -> Iterator[Hashable]:
    """Yield a mark for each message in flight, and for each running timer."""
    freezer = _Freezer(None)
    for event in sim.calendar:
        yield event[TARGET], event[KIND], freezer.freeze(event[MESSAGE])


def numbers_in(marks: Iterable[Hashable]) -> Iterator[float]:
    """Yield the numbers in `marks`, at any depth."""
    for value in marks:
        if isinstance(value, tuple | frozenset):
            yield from numbers_in(value)
        elif isinstance(value, int | float):
            yield value


def durations_in_code(sim: Simulation) -> Iterator[float]:
    """Yield each number that may be a duration in µs, from the methods of a user's agents that read a clock.

    Such a method may wait for a literal, a constant or a parameter, as in `self.ctx.now > 3600 * SECOND`.
    """
    for kind in {base for agent in sim.agents for base in users_bases(type(agent))}:
        for method in filter(isfunction, vars(kind).values()):
            names = set(_names_in(method.__code__))
            if names.isdisjoint(("now", "steady")):
                continue
            values = [*method.__code__.co_consts, *[method.__globals__.get(name) for name in names - _UNITS.keys()]]
            values += [getattr(owner, name, None) for owner in (kind, sim.params) for name in names]
            units = [1, *[_UNITS[name] for name in names & _UNITS.keys()]]
            yield from [value * unit for value in values if isinstance(value, int | float) for unit in units]


def names_used_by(sim: Simulation, invariants: Collection[str]) -> frozenset[str]:
    """Return the names in the code of `invariants`, and in the functions, methods and properties that it names.

    They include the attributes that the invariants read, such as `jobs`, but not a counter of retries beside them.
    """
    classes = [
        type(sim.scenario),
        *{type(one) for agent in sim.agents for one in (agent, *parts_of_agent(agent).values())},
    ]
    to_visit = [method_named(sim.scenario, one.method) for one in sim.scenario.invariants if one.name in invariants]
    visited: set[FunctionType] = set()
    names: set[str] = set()
    while to_visit:
        member = to_visit.pop()
        function = member.fget if isinstance(member, property) else getattr(member, "__func__", member)
        if isinstance(function, FunctionType) and function not in visited:
            visited.add(function)
            for name in _names_in(function.__code__):
                names.add(name)
                to_visit += [function.__globals__.get(name), *(getattr(kind, name, None) for kind in classes)]
    return frozenset(names)


def _names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant)
        elif isinstance(constant, str) and constant.isidentifier():  # as in getattr(agent, "jobs")
            yield constant


class _Freezer:
    """Makes immutable copies of values. Of an object that has some of the attributes `names`, it copies only those.

    A pickle is the last resort, because equal values can have different pickles.
    """

    def __init__(self, names: Collection[str] | None, deadlines: range = range(0)) -> None:
        self._names = names
        self._deadlines = deadlines
        self._known: dict[int, tuple[object, Hashable]] = {}  # by `id`; holding the value keeps its id unique

    def freeze(self, value: Any, depth: int = 0) -> Any:
        if type(value) is int and value in self._deadlines:
            return _DEADLINE
        if type(value) in _PLAIN_TYPES or isinstance(value, Enum | str | int | type):
            return value
        if depth > MAX_DEPTH or isinstance(value, Agent | Context | Stream):
            return None
        if id(value) not in self._known:
            self._known[id(value)] = value, None  # ends a cycle
            self._known[id(value)] = value, self._freeze_content(value, depth + 1)
        return self._known[id(value)][1]

    def _freeze_content(self, value: Any, depth: int) -> Hashable:
        if isinstance(value, Mapping):
            return frozenset(zip(self._items(value, depth), self._items(value.values(), depth), strict=True))
        if isinstance(value, set | frozenset):
            return frozenset(self._items(value, depth))
        if isinstance(value, list | tuple | deque):
            return tuple(self._items(value, depth))
        if attributes := _attributes_of(value):
            named = {name: attributes[name] for name in attributes if self._names and name in self._names}
            kind: type = type(value)
            return kind, self._freeze_content(named or attributes, depth)
        try:
            return pickle.dumps(value)
        except SCENARIO_ERRORS:  # a checkpoint reports such state
            return None

    def _items(self, items: Collection[Any], depth: int) -> Iterable[Any]:
        if not self._deadlines and _PLAIN_TYPES.issuperset(map(type, items)):
            return items
        return [self.freeze(item, depth) for item in items]


def _attributes_of(value: object) -> dict[str, Any]:
    slots = [name for kind in type(value).__mro__ for name in vars(kind).get("__slots__", ())]
    return {**{name: getattr(value, name, None) for name in slots}, **getattr(value, "__dict__", {})}
