"""Deprecation warnings, and aliases for attributes and arguments that were renamed."""

from __future__ import annotations

import warnings
from collections.abc import Mapping
from operator import attrgetter
from typing import Any


def warn(old: str, new: str, stacklevel: int = 2) -> None:
    """Warn that `old` is deprecated. `stacklevel` counts from the caller, as in `warnings.warn`."""
    warnings.warn(f"{old} is deprecated; use {new} instead", DeprecationWarning, stacklevel=stacklevel + 1)


class Renamed:
    """A descriptor that reads an attribute under its new name, on a class or an instance."""

    def __init__(self, owner: str, new: str) -> None:
        self.owner = owner
        self.new = new

    def __set_name__(self, kind: type, old: str) -> None:
        self.old = old

    def __get__(self, instance: object, kind: type) -> Any:
        value = getattr(kind, self.new, self) if instance is None else getattr(instance, self.new)
        if value is not self:
            warn(f"{self.owner}.{self.old}", f"{self.owner}.{self.new}")
        return value


def add_alias(kind: type, old: str, new: str) -> None:
    """Make the attribute `new` of class `kind` readable under its former name `old`.

    `new` may be a dotted path into a part. Selectors cannot name such a path, so that alias is not deprecated.
    """
    part, _, name = new.rpartition(".")
    if part:
        setattr(kind, old, property(attrgetter(new), lambda self, value: setattr(attrgetter(part)(self), name, value)))
        return
    alias = Renamed(kind.__name__, new)
    alias.__set_name__(kind, old)
    setattr(kind, old, alias)


def link_aliases(kind: type, aliases: Mapping[str, str]) -> None:
    """Give the class `kind` each of `aliases` under both its old and its new name, whichever of them it defines.

    Both names then refer to one object, so an override of either one takes effect, and can call `super()`. A value
    with the old name of a method is the author's own attribute.
    """
    for old, new in aliases.items():
        own = nearest_definition(kind, old, new)
        if old not in own:
            setattr(kind, old, own[new])
        elif new not in own and callable(getattr(kind, old)) == callable(getattr(kind, new)):
            setattr(kind, new, own[old])


def renamed_argument(function: str, old: str, old_value: Any, new: str, new_value: Any) -> Any:
    """Return the value of an optional argument of `function` that was passed under its `old` or its `new` name."""
    if old_value is None:
        return new_value
    if new_value is not None:
        raise TypeError(f"{function}() got both {new}= and its deprecated name {old}=; pass only {new}=")
    warn(f"{function}({old}=…)", f"{function}({new}=…)", stacklevel=3)
    return old_value


def nearest_definition(kind: type, old: str, new: str) -> Mapping[str, Any]:
    """Return the namespace of the first class in the MRO of `kind` that defines `old` or `new`."""
    return next(vars(base) for base in kind.__mro__ if old in vars(base) or new in vars(base))
