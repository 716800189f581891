"""A replica's latest executed blocks, and their form in a checkpoint.

The blocks would be most of a checkpoint, although few of them are new. They are therefore pickled in pages, each of
which is encoded once for all replicas and checkpoints.
"""

import pickle
from collections.abc import Sequence
from functools import lru_cache
from itertools import chain
from operator import attrgetter
from typing import Any

from engine.protocols.replicated import Block, Executed

PAGE_BLOCKS = 64
CACHED_PAGES = 128


class ExecutedChain(list[Executed]):
    """The latest blocks that a replica has executed, oldest first."""

    def __reduce__(self) -> tuple[Any, ...]:
        if not self:
            return ExecutedChain, ()
        blocks, *columns = [tuple(map(attrgetter(name), self)) for name in Executed.__struct_fields__]
        starts = range(-(blocks[0].seq % PAGE_BLOCKS), len(blocks), PAGE_BLOCKS)  # the same pages in every replica
        return _restore, ([_encode(_Page(blocks[max(0, start) : start + PAGE_BLOCKS])) for start in starts], *columns)


class _Page:
    """Consecutive blocks. Pages are compared by the ids of their blocks, which are hashes of their content."""

    def __init__(self, blocks: Sequence[Block]) -> None:
        self.blocks = blocks
        self._ids = tuple(map(attrgetter("id"), blocks))

    def __hash__(self) -> int:
        return int.from_bytes(self._ids[-1], "big")

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Page) and self._ids == other._ids


@lru_cache(maxsize=CACHED_PAGES)
def _encode(page: _Page) -> bytes:
    return pickle.dumps(page.blocks, pickle.HIGHEST_PROTOCOL)


@lru_cache(maxsize=CACHED_PAGES)
def _decode(page: bytes) -> Sequence[Block]:
    blocks: Sequence[Block] = pickle.loads(page)
    return blocks


def _restore(pages: Sequence[bytes], *columns: Sequence[Any]) -> ExecutedChain:
    return ExecutedChain(map(Executed, chain.from_iterable(map(_decode, pages)), *columns, strict=False))
