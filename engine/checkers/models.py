"""Sequential specifications: what a single copy of a service does when it executes one operation at a time.

A state is hashable plain data. Checkers compare each operation's result with the model's. An operation that only
acknowledges has the result None.
"""

import copyreg
from collections.abc import Hashable, Sequence
from typing import Any

from msgspec import UNSET, Struct, UnsetType

# By default, pickle searches every imported module for the name `UNSET`, which adds 2 ms to a checkpoint.
copyreg.pickle(UnsetType, lambda _: (UnsetType, ()))

UNKNOWN = UNSET
"""The result of an operation that has not returned."""

PENDING = 1 << 62
"""The end time of an operation that has not ended."""

REGISTER_CALLS = ("read", "write", "cas")
_READS_AND_WRITES = (*REGISTER_CALLS, "get", "put", "set", "load", "store", "fetch", "r", "w")


class UnknownOperationError(ValueError):
    """An operation that a model does not define."""


def unknown_operation(model: str, call: str, known: str = "") -> UnknownOperationError:
    """Return the error for a `call` that is not among the `known` operations of `model`."""
    advice = f"use {known}, or check the history against your own Model" if known else "add it to the method apply"
    return UnknownOperationError(f"{model} has no operation {call!r}; {advice}")


class Model(Struct, frozen=True):
    """The base class of sequential specifications. A subclass implements `apply`.

    `looks`, `floats` and `overwrites` name calls for which the search can take shortcuts.

    Attributes:
        initial: The initial state of each key.
        looks: The read-only calls.
        floats: The calls whose order is left open. `begins` and `ends` record their time interval in the state, so the
            checker need not try their orders.
        overwrites: The blind writes, which replace the state with their argument and have no result.
    """

    initial: Hashable = None
    looks: frozenset[str] = frozenset({"read"})
    floats: frozenset[str] = frozenset()
    overwrites: frozenset[str] = frozenset()

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        """Execute `call` on `state`, and return the new state and the result. Raise ValueError for an unknown call."""
        raise unknown_operation(type(self).__name__, call)

    def only_looks(self, call: str, result: Any) -> bool:
        """Return whether `call` is read-only in every state when it returns `result`."""
        return call in self.looks

    def outcomes(self, state: Any, call: str, argument: Any, result: Any) -> Sequence[Any]:
        """Return the states that can follow `state` if `call` returns `result`; none if that result is impossible."""
        new_state, expected = self.apply(state, call, argument)
        return (new_state,) if result is UNKNOWN or expected == result else ()

    def begins(self, state: Any, argument: Any, time: int) -> Any:
        """Return the state after a call listed in `floats` starts at the logical time `time`."""
        return state

    def ends(self, state: Any, begun: int, time: int) -> Any:
        """Return the state after the call that started at `begun` ends at `time`, which is 0 if the call failed."""
        return state


def check_operation_name(models: Sequence[Model], call: str, argument: Any) -> None:
    """Raise UnknownOperationError if one of `models` does not define `call`.

    Session guarantees have no model, and clients may record further operations beside those of a register. Without
    `models`, only another name for a read or a write is therefore an error.
    """
    if not models and call not in REGISTER_CALLS and str(call).lower() in _READS_AND_WRITES:
        raise UnknownOperationError(f"session guarantees have no operation {call!r}; use read, write or cas")
    for model in models:
        try:
            if call not in model.floats:
                model.outcomes(model.initial, call, argument, UNKNOWN)
        except UnknownOperationError:
            raise
        except Exception:  # The operation may be valid only in later states, such as a pop from a stack.
            continue


def depends_on_state(model: Model, call: str, argument: Any, result: Any) -> bool:
    """Return whether `result` reveals anything about the state, unlike the acknowledgement of a write.

    An update does if the model rejects its result in the initial state, or when it is repeated there.
    """
    if call in model.overwrites or call in model.floats:
        return False
    if model.only_looks(call, result):
        return True
    try:
        states = model.outcomes(model.initial, call, argument, result)
        return not (states and model.outcomes(states[0], call, argument, result))
    except Exception:  # Raising is another way to reject it.
        return True


class Register(Model, frozen=True):
    """A single value, initially None. A key-value store has one register per key.

    `read` returns the value and `write VALUE` sets it. `cas (OLD, NEW)` sets it if it equals OLD, and returns whether
    it did.

    Attributes:
        overwrites: The calls that replace the value with their argument, and have no result.
    """

    overwrites: frozenset[str] = frozenset({"write"})

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        if call == "read":
            return state, state
        if call == "write":
            return argument, None
        if call == "cas":
            old, new = argument
            return (new, True) if state == old else (state, False)
        raise unknown_operation("Register", call, "read, write or cas")

    def only_looks(self, call: str, result: Any) -> bool:
        return call == "read" or (call == "cas" and result is False)

    def outcomes(self, state: Any, call: str, argument: Any, result: Any) -> Sequence[Any]:
        if call == "read":  # Fast path: most operations are reads.
            return (state,) if state == result else ()
        return (argument,) if call == "write" else Model.outcomes(self, state, call, argument, result)


class Counter(Model, frozen=True):
    """A number, initially 0. `add N` adds to it and `read` returns it.

    Attributes:
        initial: The initial number of each key.
    """

    initial: Hashable = 0

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        if call == "read":
            return state, state
        if call == "add":
            return state + argument, None
        raise unknown_operation("Counter", call, "add or read")


class Set(Model, frozen=True):
    """A set, initially empty, with `add X`, `remove X`, `contains X` and `read`, which returns a sorted tuple.

    Attributes:
        initial: The initial members of each key, as a sorted tuple.
        looks: The read-only calls.
    """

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
            return tuple([element for element in state if element != argument]), None
        raise unknown_operation("Set", call, "add, remove, contains or read")


class Queue(Model, frozen=True):
    """A FIFO queue, initially empty. `put X` appends an item; `take` removes and returns the first, or returns None.

    Items that were put concurrently may be taken in any order. Instead of trying each order, the linearizability
    checker keeps a tuple (value, start of its put, end of its put) per item.

    Attributes:
        initial: The initial state of each key, which is an empty queue.
        looks: The calls that are always read-only. A queue has none.
        floats: The calls whose order is left open. See `Model`.
    """

    initial: Hashable = ()
    looks: frozenset[str] = frozenset()
    floats: frozenset[str] = frozenset({"put"})

    def apply(self, state: Any, call: str, argument: Any) -> tuple[Any, Any]:
        if call == "put":
            return (*state, argument), None
        if call == "take":
            return (state[1:], state[0]) if state else (state, None)
        raise unknown_operation("Queue", call, "put or take")

    def only_looks(self, call: str, result: Any) -> bool:
        return call == "take" and result is None

    def outcomes(self, state: Any, call: str, argument: Any, result: Any) -> Sequence[Any]:
        if call != "take":
            raise unknown_operation("Queue", call, "put or take")
        earliest_end = min([end for _, _, end in state], default=PENDING)
        if result is None:
            return (state,) if earliest_end == PENDING else ()
        heads = [item for item in state if item[1] < earliest_end and (result is UNKNOWN or item[0] == result)]
        if result is not UNKNOWN and heads:
            first = min(heads, key=lambda item: item[2])
            if first[2] != PENDING:
                heads = [first]  # Among equal values, take the item that would block the most others.
        return [tuple([item for item in state if item is not head]) for head in heads]

    def begins(self, state: Any, argument: Any, time: int) -> Any:
        return (*state, (argument, time, PENDING))

    def ends(self, state: Any, begun: int, time: int) -> Any:
        if not time:
            return tuple([item for item in state if item[1] != begun])
        return tuple([(item[0], begun, time) if item[1] == begun else item for item in state])
