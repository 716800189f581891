"""Checkpoints: the state of a run as bytes, written and read in milliseconds.

The cost of a checkpoint limits how close together checkpoints can be, and so how fast seeking is. Data with thousands
of rows (agents, contexts, trace events) is therefore stored in columns: each attribute name is written once, and empty
containers are only counted.
"""

from __future__ import annotations

import pickle
from collections.abc import Iterable, Iterator, Sequence
from itertools import repeat
from sys import getrefcount
from typing import TYPE_CHECKING, Any

from msgspec import Struct
from msgspec.structs import replace

from engine.declarations.agent import ENGINE_ATTRIBUTES, Agent
from engine.runtime.checkpoints.compression import compress, decompress

if TYPE_CHECKING:
    from engine.runtime.trace.call_log import CallLogState

MAX_DELTA_DEPTH = 5  # deltas in a chain; each takes a tenth as long to decompress as the state takes to read
CONTAINERS = frozenset({dict, list, set})
POINTER_BYTES = 8
CHUNK_BYTES = 32_768


class Checkpoint(Struct, frozen=True):
    """The state of a run after the event `index`.

    `data` is a pickle, compressed if `is_packed`, so load only checkpoints that this process wrote.
    """

    index: int
    time: int
    chunks: tuple[bytes, ...]
    """The result of `to_chunks(data)`."""
    is_packed: bool = False
    base: Checkpoint | None = None
    """The earlier checkpoint that this one is a delta of, if any."""
    is_head: bool = True
    """Whether it starts a chain in which each checkpoint is a delta of the previous one."""
    commands: tuple[str, ...] = ()
    """The commands so far. A run with real programs has very many, so checkpoints share the strings."""
    calls: CallLogState = ((), (), 0)
    """The rows of the call log, which are shared in the same way."""

    @property
    def data(self) -> bytes:
        """The stored bytes, in one block."""
        return b"".join(self.chunks)

    @property
    def size(self) -> int:
        """Its size in bytes, without its base."""
        stored = CHUNK_BYTES * (len(self.chunks) - 1) + len(self.chunks[-1])
        return stored + POINTER_BYTES * (len(self.commands) + 2 * len(self.calls[0]))

    @property
    def delta_depth(self) -> int:
        """The number of bases that must be decompressed first."""
        return self.base.delta_depth + 1 if self.base else 0

    @property
    def _chain_head(self) -> Checkpoint:
        return self if self.is_head or not self.base else self.base._chain_head

    def packed(self, near: Checkpoint | None = None) -> Checkpoint:
        """Return a compressed copy, about a third of the size.

        As a delta of the checkpoint `near`, it is a further two to four times smaller. If the chain of `near` is full,
        the copy starts a shorter chain as a delta of that chain's head, so only about one checkpoint in twenty is
        stored whole.
        """
        if self.is_packed:
            return self
        bases = (near, near._chain_head) if near and near.is_packed else ()
        base = next((one for one in bases if one.delta_depth < MAX_DELTA_DEPTH), None)
        chunks = to_chunks(compress(self.data, base.unpacked() if base else None))
        return replace(self, chunks=chunks, is_packed=True, base=base, is_head=not base or base is not near)

    def unpacked(self) -> bytes:
        """Return the uncompressed pickle."""
        if not self.is_packed:
            return self.data
        return decompress(self.data, self.base.unpacked() if self.base else None)

    def state(self) -> dict[str, Any]:
        """Return the unpickled state."""
        state: dict[str, Any] = pickle.loads(self.unpacked())
        return state


def to_chunks(data: bytes) -> tuple[bytes, ...]:
    """Copy `data` into chunks of `CHUNK_BYTES`, of which only the last may be shorter.

    Whole checkpoints would fragment the heap: while a run's state grows, none fits into the space that an earlier one
    has freed, and the allocator cannot return that space to the system. A chunk fits wherever another has been.
    """
    view = memoryview(data)
    return tuple([bytes(view[start : start + CHUNK_BYTES]) for start in range(0, len(data), CHUNK_BYTES)])


def pickle_state(state: object) -> bytes:
    """Pickle a run's `state`, or a part of it."""
    return pickle.dumps(state, protocol=pickle.HIGHEST_PROTOCOL)


# Columns


def to_columns(rows: Iterable[Iterable[Any]]) -> list[tuple[Any, ...]]:
    """Transpose `rows` of equal length into columns."""
    return list(zip(*rows, strict=True))


def to_rows(columns: Iterable[tuple[Any, ...]]) -> Iterator[tuple[Any, ...]]:
    """Transpose `columns` of equal length into rows."""
    return zip(*columns, strict=True)


def gather_attributes(agents: Sequence[Agent]) -> list[tuple[Any, ...]]:
    """Collect the attributes of `agents`, except those that the engine sets, in columns.

    Return one group for each list of attribute names: (agent ids, attribute names, one column per name).
    """
    groups: dict[tuple[str, ...], list[int]] = {}
    ids: list[int] = []
    last_names: list[str] = []
    namespaces = list(map(vars, agents))
    for index, attributes in enumerate(namespaces):
        names = list(attributes)
        if names != last_names:
            ids, last_names = groups.setdefault(tuple(names), []), names
        ids.append(index)
    return [_group_as_columns(ids, names, [namespaces[index] for index in ids]) for names, ids in groups.items()]


def _group_as_columns(ids: list[int], names: Sequence[str], namespaces: list[dict[str, Any]]) -> tuple[Any, ...]:
    named_columns = zip(names, to_columns(map(dict.values, namespaces)), strict=True)
    state = {name: column for name, column in named_columns if name not in ENGINE_ATTRIBUTES}
    return ids, tuple(state), tuple(map(_to_sparse_column, state.values()))


class SparseColumn(Struct, frozen=True, array_like=True):
    """A column of mostly empty lists, dicts or sets. It stores the length and the containers that are not empty."""

    kind: type[Any]
    length: int
    filled: dict[int, Any]  # by position

    def to_full_column(self) -> list[Any]:
        """Return the full column."""
        kind = self.kind
        column = [kind() for _ in range(self.length)]
        for index, value in self.filled.items():
            column[index] = value
        return column


def _to_sparse_column(column: tuple[Any, ...]) -> SparseColumn | tuple[Any, ...]:
    """Return a sparse form of `column` if it is mostly empty containers that nothing else refers to."""
    kind = type(column[0])
    if (
        kind not in CONTAINERS
        or not _UNSHARED_REFCOUNT.issuperset(map(getrefcount, column))
        or len(set(map(type, column))) > 1
    ):
        return column
    filled = {index: value for index, value in enumerate(column) if value} if any(column) else {}
    return column if 2 * len(filled) > len(column) else SparseColumn(kind, len(column), filled)


def _unshared_refcount() -> int:
    """Return the reference count of a container that only a column and an agent's attribute refer to."""
    attributes: dict[str, list[Any]] = {"own": []}
    return next(map(getrefcount, tuple(attributes.values())))


_UNSHARED_REFCOUNT = frozenset({_unshared_refcount()})


def restore_attributes(agents: Sequence[Agent], groups: list[tuple[Any, ...]]) -> None:
    """Restore the attributes of `agents` from the `groups` that `gather_attributes` returned, and remove all others."""
    for ids, names, stored in groups:
        namespaces = [vars(agents[index]) for index in ids]
        columns = [column.to_full_column() if isinstance(column, SparseColumn) else column for column in stored]
        values = zip(*columns, strict=True) if columns else repeat(())
        last_names: list[str] | None = None  # most agents have the same attributes as the previous one
        for attributes, row in zip(namespaces, values, strict=bool(columns)):  # by agent: its dict stays in the cache
            fits = list(attributes) == last_names
            if not fits:
                _clear_if_different(attributes, names)
            attributes.update(zip(names, row, strict=True))
            if not fits:
                last_names = list(attributes)


def _clear_if_different(attributes: dict[str, Any], names: Sequence[str]) -> None:
    """Delete an agent's own `attributes`, unless they are exactly `names`, in that order."""
    own = [name for name in attributes if name not in ENGINE_ATTRIBUTES]
    if own != list(names):
        for name in own:
            del attributes[name]
