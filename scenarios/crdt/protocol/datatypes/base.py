"""The interface of a CRDT, for state-based, delta-based and operation-based replication."""

import json
import re
from collections.abc import Iterable
from functools import lru_cache
from typing import Any, ClassVar, Literal, Self

from msgspec import Struct

from engine.declarations.display import Formatter

Verb = Literal["add", "remove", "set", "insert", "delete"]

_NEEDS_QUOTES = re.compile(r'[,{}"]|^\s|\s$')


class Request(Struct, frozen=True):
    """An update as a user states it."""

    verb: Verb
    text: str = ""  # the element, value or inserted text
    amount: int = 0  # of a counter, or the number of characters to delete
    position: int = 0  # in a text


class Operation(Struct, frozen=True, array_like=True):
    """An update as all replicas apply it. Concurrent operations commute."""


class Payload(Struct, array_like=True):
    """The state of a CRDT at one replica. States form a join-semilattice, and a new instance is its least element."""

    verbs: ClassVar[tuple[Verb, ...]] = ()

    def prepare(self, request: Request, replica: int, now: int) -> Operation:
        """Return the operation for `request` without changing the state (the paper's `atSource` phase).

        `now` is the clock of `replica` in µs.
        """
        raise NotImplementedError

    def apply(self, operation: Any) -> None:
        """Apply an operation (the `downstream` phase). The caller must apply each one once, in causal order."""
        raise NotImplementedError

    def merge(self, other: Self) -> None:
        """Join `other` into this state. Merging is commutative, associative and idempotent."""
        raise NotImplementedError

    def delta(self, operation: Any) -> Self:
        """Return a small state that has the effect of `operation` when it is merged. Call it after `apply`."""
        delta = type(self)()
        delta.apply(operation)
        return delta

    def new_part(self, delta: Self) -> Self:
        """Return the part of `delta` that this state lacks."""
        raise NotImplementedError

    def copy(self) -> Self:
        """Return a copy that later changes to this state do not affect."""
        raise NotImplementedError

    def values(self) -> list[str]:
        """Return what a reader sees, without metadata: the sorted elements of a set, or a single value."""
        raise NotImplementedError

    def text(self) -> str:
        """Return the value as text. Different values have different texts."""
        return "".join(self.values())

    def stored(self) -> object:
        """Return what a replica must store or send. This excludes indexes that it can rebuild."""
        return self

    def display_text(self, formatter: Formatter) -> str:
        return self.text()


def format_set(elements: Iterable[str]) -> str:
    """Return `elements` as in `{a, b}`. An element that could be misread is quoted."""
    return f"{{{', '.join(map(_format_element, elements))}}}"


@lru_cache(maxsize=1024)
def _format_element(text: str) -> str:
    return json.dumps(text, ensure_ascii=False) if _NEEDS_QUOTES.search(text) else text
