"""The entries of a blackboard, and the dependencies between them."""

from collections.abc import Iterable, Mapping
from string import ascii_uppercase
from typing import Literal

from msgspec import Struct

from engine.base.viewdata.formatting import format_percent
from engine.declarations.display import Formatter
from engine.declarations.notes import AgentId
from scenarios.blackboard.protocol.sudoku.puzzles import cell_name

Kind = Literal["clue", "digit", "guess", "exclusion", "observation", "posterior", "remark"]
"""The kinds of entries. No problem has a use for a remark."""

FILLS_CELL: tuple[Kind, ...] = ("clue", "digit", "guess")


class Claim(Struct, frozen=True, cache_hash=True):
    """A statement, and the numbers of the entries that justify it."""

    kind: Kind
    value: int = 0  # a digit, or the index of a hypothesis
    cell: int = 0  # of a Sudoku
    support: tuple[int, ...] = ()
    probabilities: tuple[float, ...] = ()  # of each hypothesis, in a posterior

    @property
    def text(self) -> str:
        """The statement in a few characters, such as `r1c3 = 4`."""
        if self.kind == "observation":
            return f"sees {hypothesis_name(self.value)}"
        if self.kind == "posterior":
            return f"{hypothesis_name(self.value)}: {format_percent(self.probabilities[self.value])}"
        if self.kind == "remark":
            return "noise"
        return f"{cell_name(self.cell)} {'≠' if self.kind == 'exclusion' else '='} {self.value}"

    def as_entry(self, number: int, author: int) -> Entry:
        """Return this claim as the entry `number` of the agent `author`."""
        return Entry(self.kind, self.value, self.cell, self.support, self.probabilities, number=number, author=author)

    def display_text(self, formatter: Formatter) -> str:
        if self.kind in FILLS_CELL:
            return f"{cell_name(self.cell)} is {self.value}" + ("" if self.kind == "digit" else f" ({self.kind})")
        if self.kind == "exclusion":
            return f"{cell_name(self.cell)} is not {self.value}"
        if self.kind == "posterior":
            return f"P({hypothesis_name(self.value)}) = {formatter.text(self.probabilities[self.value], 'percent')}"
        return f"observed {hypothesis_name(self.value)}" if self.kind == "observation" else self.kind


class Entry(Claim, frozen=True, kw_only=True):
    """A claim on the board. Entries are numbered in order of posting, so support always has lower numbers."""

    number: int
    author: AgentId


class Proposal(Struct, frozen=True):
    """A change that a source asks for: the number of an entry to retract, and claims to post after that."""

    claims: tuple[Claim, ...] = ()
    retracts: int | None = None


Entries = Mapping[int, Entry]
"""The entries that are on a board, by number and in ascending order."""


def hypothesis_name(index: int) -> str:
    """Return the letter of a hypothesis."""
    return ascii_uppercase[index]


def support_numbers(entries: Iterable[Entry | None]) -> tuple[int, ...]:
    """Return the distinct numbers of `entries` in ascending order, as a claim's support."""
    return tuple(sorted({entry.number for entry in entries if entry is not None}))


def with_dependents(entries: Entries, number: int) -> dict[int, Entry]:
    """Return the entry `number` and all entries that rest on it, directly or not."""
    found: dict[int, Entry] = {}
    for entry in entries.values():
        if entry.number == number or (found and any(support in found for support in entry.support)):
            found[entry.number] = entry
    return found


def with_support(entries: Entries, numbers: Iterable[int]) -> dict[int, Entry]:
    """Return the entries `numbers` and all entries that they rest on, directly or not."""
    needed = set(numbers)
    for entry in reversed(list(entries.values())):
        if entry.number in needed:
            needed.update(entry.support)
    return {number: entries[number] for number in sorted(needed)}
