"""A paged ring buffer for the latest events or notes.

The buffer would be most of a checkpoint, and only its newest items are usually read. So each full page is pickled once
and shared by all checkpoints that contain it, and after a restore a page is unpickled only when it is read.
"""

import pickle
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from typing import Any, NamedTuple

from engine.runtime.checkpoints.encoding import pickle_state, to_columns, to_rows

CAPACITY = 4096  # items kept; a power of two
MASK = CAPACITY - 1
PAGE = 256  # items on a page; a power of two


class Page(NamedTuple):
    """The pickled items from the number `first` on, and the types of their payloads."""

    first: int
    data: bytes
    types: tuple[type, ...] = ()


class RingBuffer[T]:
    """The latest `CAPACITY` of `total` items, which are numbered from 1. Iteration goes from oldest to newest.

    Item `number` is in `slots[number & MASK]`. A hot loop may write there directly and update `total` later.
    """

    __slots__ = ("_pages", "_unread", "slots", "total")

    def __init__(self) -> None:
        self.slots: list[Any] = [None] * CAPACITY
        self.total = 0
        self._pages: dict[int, Page] = {}  # full pages that are already pickled, by `number // PAGE`
        self._unread: dict[int, Page] = {}  # pages that have not been unpickled since the last restore

    def at(self, number: int) -> T | None:
        """Return the item with `number`, which must still be in the buffer; None before the first item."""
        item: T | None = self.slots[number & MASK]
        if item is None and number // PAGE in self._unread:
            self._decode_page(number // PAGE)
            item = self.slots[number & MASK]
        return item

    def put(self, number: int, item: T | None) -> None:
        """Store `item` under `number`, which is the newest or the next number."""
        self.slots[number & MASK] = item

    def newest(self, limit: int = CAPACITY) -> Iterator[tuple[int, T]]:
        """Yield up to `limit` (number, item) pairs, newest first."""
        return zip(range(self.total, self.total - limit, -1), reversed(self), strict=False)

    def after(self, number: int) -> list[T]:
        """Return the items after `number` that are still in the buffer, oldest first."""
        items: list[T] = []
        for page in self._page_numbers(number):
            items += self._page_items(page, number)
        return items

    def __len__(self) -> int:
        return min(self.total, CAPACITY)

    def __iter__(self) -> Iterator[T]:
        return chain.from_iterable(map(self._page_items, self._page_numbers()))

    def __reversed__(self) -> Iterator[T]:
        return chain.from_iterable(map(reversed, map(self._page_items, reversed(self._page_numbers()))))

    def __getitem__(self, index: int) -> T:
        """Return the item at `index`, counting from the oldest as in a list. Raise IndexError if there is none."""
        item = self.at(range(self._oldest_number, self.total + 1)[index])
        assert item is not None
        return item

    def state(self) -> tuple[int, dict[int, Page]]:
        """Return the item count and the pickled pages for a checkpoint."""
        pages = {page: self._pages.get(page) or self._encode_page(page) for page in self._page_numbers()}
        self._keep_full_pages(pages)
        return self.total, pages

    def load(self, state: tuple[int, dict[int, Page]]) -> None:
        """Restore the buffer from a checkpoint, leaving all but the newest page pickled."""
        self.total, pages = state
        self.slots[:] = [None] * CAPACITY
        self._unread = dict(pages)
        self._keep_full_pages(pages)
        if pages:  # now, because it shares slots with the oldest page, which must find them taken
            self._decode_page(self.total // PAGE)

    @property
    def _oldest_number(self) -> int:
        return max(1, self.total - MASK)

    def _page_numbers(self, after: int = 0) -> range:
        """Return the numbers of the pages that hold items numbered above `after`."""
        return range(max(self._oldest_number, after + 1) // PAGE, self.total // PAGE + 1 if self.total > after else 0)

    def _page_items(self, page: int, after: int = 0) -> list[T]:
        """Return the items of `page` that are still in the buffer and numbered above `after`."""
        if page in self._unread:
            self._decode_page(page)
        first, last = max(page * PAGE, self._oldest_number, after + 1), min((page + 1) * PAGE - 1, self.total)
        return self.slots[first & MASK : (last & MASK) + 1]

    def _keep_full_pages(self, pages: dict[int, Page]) -> None:
        self._pages = {number: page for number, page in pages.items() if number < self.total // PAGE}

    def _encode_page(self, page: int) -> Page:
        return self._serialize_items(max(page * PAGE, self._oldest_number), self._page_items(page))

    def _decode_page(self, number: int) -> None:
        page, slots = self._unread.pop(number), self.slots
        for slot, item in enumerate(self._deserialize_items(page), page.first & MASK):
            if slots[slot] is None:
                slots[slot] = item

    def _serialize_items(self, first: int, items: Sequence[Any]) -> Page:
        return Page(first, pickle_state(to_columns(items)))

    def _deserialize_items(self, page: Page) -> Iterable[Any]:
        return to_rows(pickle.loads(page.data))
