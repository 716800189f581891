"""The last few thousand of something, in pages.

They would be most of a checkpoint, and hardly anybody asks for any but the newest. So a page is written once, for all
checkpoints that have it, and after going back it is read only when somebody looks at it.
"""

from __future__ import annotations

import pickle
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from typing import Any, Generic, NamedTuple, TypeVar

from engine.history.checkpoints import columns, rows, write

CAPACITY = 4096  # items kept; a power of two
MASK = CAPACITY - 1
PAGE = 256  # items on a page; a power of two

T = TypeVar("T")


class Page(NamedTuple):
    """Items from the number `first` on as they are written down, and what types of things they hold."""

    first: int
    data: bytes
    types: tuple[type, ...] = ()


class RingBuffer(Generic[T]):
    """The last `CAPACITY` of `total` tuples, which are numbered from 1; iterated from the oldest to the newest.

    The item with a number lies in `slots[number & MASK]`. A hot loop may write there itself, and say the `total` later.
    """

    __slots__ = ("_pages", "_unread", "slots", "total")

    def __init__(self) -> None:
        self.slots: list[Any] = [None] * CAPACITY
        self.total = 0
        self._pages: dict[int, Page] = {}  # full ones that were written, by `number // PAGE`
        self._unread: dict[int, Page] = {}  # whose slots are empty, or hold newer items

    def at(self, number: int) -> T | None:
        """The item with a number of those that are kept; None before the first."""
        found: T | None = self.slots[number & MASK]
        if found is None and number // PAGE in self._unread:
            self._open(number // PAGE)
            found = self.slots[number & MASK]
        return found

    def put(self, number: int, item: T | None) -> None:
        """Let this be the newest item, or replace it."""
        self.slots[number & MASK] = item

    def newest(self, most: int = CAPACITY) -> Iterator[tuple[int, T]]:
        """So many of the last items with their numbers, the newest first."""
        return zip(range(self.total, self.total - most, -1), reversed(self), strict=False)

    def __len__(self) -> int:
        return min(self.total, CAPACITY)

    def __iter__(self) -> Iterator[T]:
        return chain.from_iterable(map(self._items, self._span()))

    def __reversed__(self) -> Iterator[T]:
        return chain.from_iterable(map(reversed, map(self._items, reversed(self._span()))))

    def __getitem__(self, place: int) -> T:
        """By its place among those that are kept, as in a list. Raises IndexError."""
        found = self.at(range(self._oldest, self.total + 1)[place])
        assert found is not None
        return found

    def state(self) -> tuple[int, dict[int, Page]]:
        """Plain data for a checkpoint."""
        pages = {page: self._pages.get(page) or self._page(page) for page in self._span()}
        self._keep_full(pages)
        return self.total, pages

    def load(self, state: tuple[int, dict[int, Page]]) -> None:
        """Become what `state` says."""
        self.total, pages = state
        self.slots[:] = [None] * CAPACITY
        self._unread = dict(pages)
        self._keep_full(pages)
        if pages:  # at once: its slots are shared with the oldest page, which must find them taken
            self._open(self.total // PAGE)

    @property
    def _oldest(self) -> int:
        return max(1, self.total - MASK)

    def _span(self, after: int = 0) -> range:
        """The pages that hold items with higher numbers."""
        return range(max(self._oldest, after + 1) // PAGE, self.total // PAGE + 1 if self.total > after else 0)

    def _items(self, page: int, after: int = 0) -> list[T]:
        """Those on a page that are kept, and have higher numbers."""
        if page in self._unread:
            self._open(page)
        first, last = max(page * PAGE, self._oldest, after + 1), min((page + 1) * PAGE - 1, self.total)
        return self.slots[first & MASK : (last & MASK) + 1]

    def _keep_full(self, pages: dict[int, Page]) -> None:
        self._pages = {number: page for number, page in pages.items() if number < self.total // PAGE}

    def _page(self, page: int) -> Page:
        return self._write(max(page * PAGE, self._oldest), self._items(page))

    def _open(self, number: int) -> None:
        page, slots = self._unread.pop(number), self.slots
        for slot, item in enumerate(self._read(page), page.first & MASK):
            if slots[slot] is None:
                slots[slot] = item

    def _write(self, first: int, items: Sequence[Any]) -> Page:
        return Page(first, write(columns(items)))

    def _read(self, page: Page) -> Iterable[Any]:
        return rows(pickle.loads(page.data))
