"""Find the first field in which two messages or two notes differ."""

import math
from collections.abc import Collection, Iterator, Mapping
from types import BuiltinFunctionType, FunctionType
from typing import Any, NamedTuple

from msgspec import Struct

_SCALARS = (str, bytes, bytearray, int, float, complex, set, frozenset, type(None))
_DEFINITIONS = (type, FunctionType, BuiltinFunctionType)


class Difference(NamedTuple):
    """Two values that differ, and the `path` of field names, keys and indexes that leads to them."""

    path: tuple[Any, ...]
    left: Any
    right: Any


def differences(left: Any, right: Any, seen: Collection[int] = ()) -> Iterator[Difference]:
    """Yield the innermost values in which `left` and `right` differ, in the order of their fields.

    Values are compared by structure where `==` fails: a class may not define it, NaN is unequal to itself, and two
    loads of a scenario file have separate classes. `seen` has the ids of the enclosing values, to end a cycle.
    """
    if id(left) in seen or _is_equal(left, right):
        return
    if isinstance(left, _DEFINITIONS) and isinstance(right, _DEFINITIONS):
        if left.__qualname__ != right.__qualname__:
            yield Difference((), left.__qualname__, right.__qualname__)
        return
    is_compound = type(left).__qualname__ == type(right).__qualname__ and not isinstance(left, _SCALARS)
    ours, theirs = (_parts(left), _parts(right)) if is_compound else ({}, {})
    if not is_compound or ours.keys() != theirs.keys():
        yield Difference((), left, right)
        return
    for key, value in ours.items():
        for inner in differences(value, theirs[key], (*seen, id(left))):
            yield inner._replace(path=(key, *inner.path))


def _is_equal(left: Any, right: Any) -> bool:
    if isinstance(left, float) and isinstance(right, float) and math.isnan(left):
        return math.isnan(right)
    try:
        return bool(left == right)
    except ValueError, TypeError, AttributeError, RecursionError:  # an array, or a user's own `__eq__`
        return False


def _parts(value: Any) -> Mapping[Any, Any]:
    """Return the fields, items or attributes of `value`, by name, key or index."""
    if isinstance(value, Struct):
        return {name: getattr(value, name) for name in value.__struct_fields__}
    if isinstance(value, Mapping):
        return value
    if isinstance(value, tuple | list):
        return dict(zip(getattr(value, "_fields", range(len(value))), value, strict=True))
    return _pickled_parts(value)


def _pickled_parts(value: Any) -> Mapping[Any, Any]:
    """Return what a checkpoint would store of `value`."""
    try:
        reduced = value.__reduce_ex__(2)
    except TypeError:
        return {"text": repr(value)}
    if isinstance(reduced, str):
        return {"name": reduced}
    _, arguments, state, items, pairs = (*reduced, None, None, None)[:5]
    match state:
        case (dict() | None as plain, dict() as slots):
            state = {**(plain or {}), **slots}
    attributes = state if isinstance(state, dict) else {"state": state}
    return {**attributes, "(contents)": (arguments, list(items or ()), list(pairs or ()))}
