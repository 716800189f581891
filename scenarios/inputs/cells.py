"""Compact storage for the cells of a column."""

from array import array
from collections.abc import Iterable, Iterator
from itertools import pairwise


class Cells:
    """A list of strings in one buffer. A cell takes four bytes more than its text, where a `str` takes about sixty."""

    def __init__(self, cells: Iterable[str] = ()) -> None:
        self._buffer = bytearray()
        self._offsets = array("I", [0])
        for cell in cells:
            self.append(cell)

    def append(self, cell: str) -> None:
        """Add `cell` at the end."""
        self._buffer += cell.encode()
        self._offsets.append(len(self._buffer))

    def __len__(self) -> int:
        return len(self._offsets) - 1

    def __getitem__(self, row: int) -> str:
        row = range(len(self))[row]
        return self._buffer[self._offsets[row] : self._offsets[row + 1]].decode()

    def __iter__(self) -> Iterator[str]:
        return (self._buffer[start:end].decode() for start, end in pairwise(self._offsets))
