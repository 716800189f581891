"""What an honest service does, one copy of it and one operation after the other: the judges' measure.

A state is plain data that can stand in a set. An operation's result is compared with what the model gives; None is the
result of one that only says that it is done.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from typing import Any

from msgspec import UNSET, Struct

UNKNOWN = UNSET
"""Stands for a result that nobody knows."""


class Model(Struct, frozen=True):
    """Base class of models: `initial` is the state of each key at first, `looks` names the calls that never change it.

    A subclass says by `apply` what an operation does. `floats` names calls of which it matters only when they began and
    ended: a judge need not try in which order they took effect. `overwrites` names those that make their argument the
    state, whatever it was, and have no result: many of them at once cost a judge little.
    """

    initial: Hashable = None
    looks: frozenset[str] = frozenset({"read"})
    floats: frozenset[str] = frozenset()
    overwrites: frozenset[str] = frozenset()

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        """The state after an operation, and its result. Raises ValueError for a call that the model does not know."""
        raise ValueError(f"{type(self).__name__} knows no {call!r}")

    def only_looks(self, call: str, result: Any) -> bool:
        """Whether an operation with this result never changes anything, whatever the state."""
        return call in self.looks

    def outcomes(self, state: Any, call: str, argument: Any, result: Any) -> Sequence[Any]:
        """The states that an operation can leave behind which has this result."""
        after, given = self.apply(state, call, argument)
        return (after,) if result is UNKNOWN or given == result else ()

    def begins(self, state: Any, argument: Any, time: int) -> Any:
        """The state once an operation that `floats` has begun."""
        return state

    def ends(self, state: Any, begun: int, time: int) -> Any:
        """The state once the one that began then has ended; at the time 0, if it has failed."""
        return state


class Register(Model, frozen=True):
    """A value, None at first: `read` gives it, `write VALUE` sets it, and `cas (OLD, NEW)` sets it if it is OLD, and
    says whether it was. A key-value store is one register for each key."""

    overwrites: frozenset[str] = frozenset({"write"})

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        if call == "read":
            return state, state
        if call == "write":
            return argument, None
        if call == "cas":
            old, new = argument
            return (new, True) if state == old else (state, False)
        return Model.apply(self, state, call, argument)

    def only_looks(self, call: str, result: Any) -> bool:
        return call == "read" or (call == "cas" and result is False)

    def outcomes(self, state: Any, call: str, argument: Any, result: Any) -> Sequence[Any]:
        if call == "read":  # most are, so they take the short way
            return (state,) if state == result else ()
        return (argument,) if call == "write" else Model.outcomes(self, state, call, argument, result)


class Counter(Model, frozen=True):
    """A number, 0 at first: `add N` adds to it, `read` gives it."""

    initial: Hashable = 0

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        if call == "read":
            return state, state
        if call == "add":
            return state + argument, None
        return Model.apply(self, state, call, argument)


class Set(Model, frozen=True):
    """A set, empty at first: `add X`, `remove X`, `contains X`, and `read`, which gives all of it as a sorted tuple."""

    initial: Hashable = ()
    looks: frozenset[str] = frozenset({"read", "contains"})

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        if call == "read":
            return state, state
        if call == "contains":
            return state, argument in state
        if call == "add":
            return (state if argument in state else tuple(sorted((*state, argument)))), None
        if call == "remove":
            return tuple([one for one in state if one != argument]), None
        return Model.apply(self, state, call, argument)


NEVER = 1 << 62


class Queue(Model, frozen=True):
    """A queue, empty at first: `put X` at its end, `take` from its front, which gives None where there is nothing.

    Things that were put at the same time can come out in any order, so judges know of each when its `put` began and
    ended, and try no orders: (thing, begun, ended).
    """

    initial: Hashable = ()
    looks: frozenset[str] = frozenset()
    floats: frozenset[str] = frozenset({"put"})

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        if call == "put":
            return (*state, argument), None
        if call == "take":
            return (state[1:], state[0]) if state else (state, None)
        return Model.apply(self, state, call, argument)

    def only_looks(self, call: str, result: Any) -> bool:
        return call == "take" and result is None

    def outcomes(self, state: Any, call: str, argument: Any, result: Any) -> Sequence[Any]:
        if call != "take":
            Model.apply(self, state, call, argument)
        first_in = min([ended for _, _, ended in state], default=NEVER)
        if result is None:
            return (state,) if first_in == NEVER else ()
        ahead = [one for one in state if one[1] < first_in and (result is UNKNOWN or one[0] == result)]
        if result is not UNKNOWN and ahead:
            first = min(ahead, key=lambda one: one[2])
            if first[2] != NEVER:
                ahead = [first]  # of equal things, the one that would be in others' way
        return [tuple([one for one in state if one is not taken]) for taken in ahead]

    def begins(self, state: Any, argument: Any, time: int) -> Any:
        return (*state, (argument, time, NEVER))

    def ends(self, state: Any, begun: int, time: int) -> Any:
        return tuple([(one[0], begun, time) if one[1] == begun else one for one in state if time or one[1] != begun])
