"""Convert the contents of any message or note to JSON text, without abbreviating them."""

import dataclasses
import math
from collections import deque
from collections.abc import Mapping, Set
from enum import Enum
from typing import Any

from msgspec import Struct

from app.base.reports.plaintext import to_json

MAX_DEPTH = 100
OMITTED = "…"  # stands for an object that contains itself, or that is nested more than MAX_DEPTH deep


def contents_as_json(value: Any) -> str:
    """Return `value` as JSON. Records become objects, bytes become hexadecimal, and sets become sorted arrays."""
    return to_json(_convert(value, ()))


def _convert(value: Any, parents: tuple[int, ...]) -> Any:
    if isinstance(value, Enum):
        return value.name
    if value is None or isinstance(value, (str, int)):
        return value
    if isinstance(value, float):
        return value if math.isfinite(value) else str(value)
    if isinstance(value, (bytes, bytearray)):
        return value.hex()
    if id(value) in parents or len(parents) >= MAX_DEPTH:
        return OMITTED
    parents = (*parents, id(value))
    if (fields := _fields_of(value)) is not None:
        return {_key(key, parents): _convert(item, parents) for key, item in fields.items()}
    if isinstance(value, Set):
        return sorted((_convert(item, parents) for item in value), key=_set_order)
    if isinstance(value, (list, tuple, deque, range)):
        return [_convert(item, parents) for item in value]
    return str(value)


def _fields_of(value: Any) -> Mapping[Any, Any] | None:
    """Return the entries of a mapping or the fields of a record, or None for any other value."""
    if isinstance(value, Mapping):
        return value
    if hasattr(type(value), "exported_fields"):  # a message that holds encoded contents
        return dict(value.exported_fields())
    if isinstance(value, Struct):
        names = value.__struct_fields__
    elif isinstance(value, tuple) and hasattr(value, "_fields"):
        names = value._fields
    elif dataclasses.is_dataclass(value):
        names = tuple(field.name for field in dataclasses.fields(value))
    elif not _has_own_text(value) and not isinstance(value, (Set, list, tuple, deque, range)):
        slots = [name for base in type(value).__mro__ for name in vars(base).get("__slots__", ())]
        names = tuple(name for name in (*slots, *getattr(value, "__dict__", ())) if not name.startswith("__"))
    else:
        return None
    return {name: getattr(value, name, None) for name in names}


def _has_own_text(value: Any) -> bool:
    """Return whether the class of `value` defines `__str__`, as that of a path does, or only `__repr__` can show it.

    The latter holds for built-in classes without attributes, such as those of sentinels and template strings.
    """
    members = {name for base in type(value).__mro__[:-1] for name in vars(base)}
    return "__str__" in members or ("__repr__" in members and members.isdisjoint({"__dict__", "__slots__"}))


def _key(key: Any, parents: tuple[int, ...]) -> str:
    converted = _convert(key, parents)
    return converted if isinstance(converted, str) else to_json(converted)


def _set_order(item: Any) -> tuple[float, str]:
    """Sort numbers by value and all else by its text, because a set's own order differs between processes."""
    return item if isinstance(item, (int, float)) else math.inf, to_json(item)
