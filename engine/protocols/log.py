"""A log as replicas keep it: numbered entries, each with the term (or ballot) in which it was put there. Its beginning
can be cut off once a snapshot says what came of it."""

from __future__ import annotations

from typing import Any
from zlib import crc32

from msgspec import Struct, field, json


class Entry(Struct, frozen=True):
    """What stands under a number. An entry about nothing fills it."""

    term: int
    what: Any = None

    @property
    def checksum(self) -> int:
        """32 bits by which it is told from other entries, for whoever remembers hundreds only to compare them."""
        return crc32(json.encode(self))


class Log(Struct):
    """Entries from 1 on; those up to `start` are gone. Plain state."""

    start: int = 0
    start_term: int = 0  # of the last one that is gone
    entries: list[Entry] = field(default_factory=list)
    last: int = 0  # the highest number; 0 where nothing was ever there

    def __len__(self) -> int:
        return len(self.entries)

    def __getitem__(self, index: int) -> Entry:
        return self.entries[index - self.start - 1]

    def term_at(self, index: int) -> int:
        """The term of an entry; 0 for what is not there (any more)."""
        place = index - self.start - 1
        if 0 <= place < len(self.entries):
            return self.entries[place].term
        return self.start_term if place == -1 else 0

    def since(self, index: int, most: int) -> tuple[Entry, ...]:
        """At most so many entries from this one on."""
        place = index - self.start - 1
        return tuple(self.entries[place : place + most])

    def not_after(self, index: int, term: int) -> int:
        """The last number up to `index` whose entry is of this term or an earlier one: beyond it, a log that has that
        term at `index` cannot be the same."""
        index = min(index, self.last)
        while index > self.start and self.term_at(index) > term:
            index -= 1
        return index

    def add(self, *entries: Entry) -> None:
        """Put entries at the end."""
        self.entries.extend(entries)
        self.last += len(entries)

    def cut(self, index: int) -> None:
        """Take out the entries from this one on."""
        del self.entries[index - self.start - 1 :]
        self.last = self.start + len(self.entries)

    def forget(self, index: int) -> None:
        """Let go of all entries up to this one."""
        if index > self.start:
            term = self.term_at(index)
            del self.entries[: index - self.start]
            self.start, self.start_term = index, term

    def begin_after(self, index: int, term: int) -> None:
        """Be empty but for a beginning that a snapshot stands for, up to an entry of this term."""
        self.start, self.start_term, self.entries, self.last = index, term, [], index
