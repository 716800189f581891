"""The analysis of a partly filled Sudoku: the candidates of each cell, the forced digits and the contradictions.

A set of digits is a bit mask, with the bit `1 << digit` for each.
"""

from collections.abc import Iterable
from functools import cached_property

from scenarios.blackboard.protocol.entries import FILLS_CELL, Entries, Entry, support_numbers
from scenarios.blackboard.protocol.sudoku import placements
from scenarios.blackboard.protocol.sudoku.placements import ALL_DIGITS, CELL_RULE, UNIT_RULES
from scenarios.blackboard.protocol.sudoku.puzzles import CELLS, DIGITS, UNITS, UNITS_OF, Unit, cell_name


def digits_in(mask: int) -> list[int]:
    """Return the digits of `mask`, ascending."""
    return [digit for digit in DIGITS if mask >> digit & 1]


def grid_of(entries: Entries) -> Grid:
    """Return the grid of `entries`. Callers must not change it.

    Every source analyses the same entries, and most changes only append to them. The latest grid is therefore kept, and
    is reused if its entries are the same or a prefix.
    """
    global _latest
    listed, grid = list(entries.values()), _latest
    if listed != grid.entries:
        known = len(grid.entries)
        _latest = grid = Grid(listed[known:], grid) if listed[:known] == grid.entries else Grid(listed)
    return grid


class Grid:
    """The digits and exclusions among some entries, which may contradict each other.

    With a `base`, the grid has the entries of that one, followed by `entries`.
    """

    def __init__(self, entries: Iterable[Entry], base: Grid | None = None) -> None:
        self.entries: list[Entry] = base.entries.copy() if base else []
        self.filled: dict[int, Entry] = base.filled.copy() if base else {}  # by cell
        self._exclusions: dict[tuple[int, int], Entry] = base._exclusions.copy() if base else {}  # by cell and digit
        self._used: list[int] = base._used.copy() if base else [0] * len(UNITS)  # the digits in each unit
        self._clash: Entry | None = base._clash if base else None  # the first entry that repeats a digit in a unit
        self._made: int = base._made if base else 0  # the placements in filled cells
        self._open: int = base._open if base else placements.ALL_PLACEMENTS  # those that fit an empty cell
        for entry in entries:
            self._add(entry)
        possible = self._made | self._open
        self._cells = CELL_RULE.check(possible)
        self._units = [rule.check(possible) for rule in UNIT_RULES]
        self.contradiction, self.conflict = self._find_contradiction()
        """The numbers of any entries that plainly cannot all be true, and what they do, as in `repeat the digit 7`."""

    def _add(self, entry: Entry) -> None:
        self.entries.append(entry)
        cell, digit = entry.cell, entry.value
        if entry.kind in FILLS_CELL:
            self.filled[cell] = entry
            for index in UNITS_OF[cell]:
                if self._used[index] >> digit & 1:
                    self._clash = self._clash or entry
                self._used[index] |= 1 << digit
            self._made |= placements.placement(cell, digit)
            self._open &= ~placements.rivals(cell, digit)
        elif entry.kind == "exclusion":
            self._exclusions[cell, digit] = entry
            self._open &= ~placements.placement(cell, digit)

    @property
    def is_full(self) -> bool:
        """Whether every cell has a digit."""
        return len(self.filled) == len(CELLS)

    @cached_property
    def candidates(self) -> dict[int, int]:
        """The digits that fit each empty cell."""
        return {cell: placements.digits_at(self._open, cell) for cell in CELLS if cell not in self.filled}

    def naked_singles(self) -> dict[int, int]:
        """Return the digit of each cell that only one digit fits."""
        return placements.digits_by_cell(self._cells.forced & self._open)

    def count_naked_singles(self) -> int:
        """Return the size of `naked_singles`, without listing them."""
        return (self._cells.forced & self._open).bit_count()

    def hidden_singles(self, rule: int) -> dict[int, tuple[int, Unit]]:
        """Return, by cell, each digit that fits no other cell of a unit of `UNIT_RULES[rule]`, and that unit."""
        digits = placements.digits_by_cell(self._units[rule].forced & self._open)
        by_unit = sorted([(UNITS_OF[cell][rule], cell) for cell in digits])
        return {cell: (digits[cell], UNITS[index]) for index, cell in by_unit}

    def count_hidden_singles(self, rule: int) -> int:
        """Return the size of `hidden_singles`, without listing them."""
        return placements.count_cells(self._units[rule].forced & self._open)

    def reason_against(self, cell: int, digit: int) -> Entry | None:
        """Return an entry that rules out `digit` in `cell`, or None if there is none."""
        occupant = self.filled.get(cell)
        if occupant is not None and occupant.value != digit:
            return occupant
        for index in UNITS_OF[cell]:
            if self._used[index] >> digit & 1:
                for other in UNITS[index]:
                    entry = self.filled.get(other)
                    if entry is not None and entry.value == digit and other != cell:
                        return entry
        return self._exclusions.get((cell, digit))

    def against_other_digits(self, cell: int, digit: int) -> list[Entry | None]:
        """Return the reason against each digit but `digit` in `cell`."""
        return [self.reason_against(cell, other) for other in DIGITS if other != digit]

    def against_other_cells(self, cell: int, digit: int, unit: Unit) -> list[Entry | None]:
        """Return the reason against `digit` in each cell of `unit` but `cell`."""
        return [self.reason_against(other, digit) for other in unit if other != cell]

    def forces(self, cell: int, digit: int) -> bool:
        """Return whether `digit` is a naked or a hidden single in `cell`."""
        return all(self.against_other_digits(cell, digit)) or any(
            all(self.against_other_cells(cell, digit, UNITS[index])) for index in UNITS_OF[cell]
        )

    def _find_contradiction(self) -> tuple[tuple[int, ...], str]:
        if self._clash is not None:
            cell, digit = self._clash.cell, self._clash.value
            return support_numbers([self._clash, self.reason_against(cell, digit)]), f"repeat the digit {digit}"
        if not any(verdict.has_empty_group for verdict in (self._cells, *self._units)):
            return (), ""
        for cell, mask in self.candidates.items():
            if not mask:
                reasons = [self.reason_against(cell, digit) for digit in DIGITS]
                return support_numbers(reasons), f"leave no digit for {cell_name(cell)}"
        for unit, used in zip(UNITS, self._used, strict=True):
            homeless = ALL_DIGITS & ~used
            for cell in unit:
                homeless &= ~self.candidates.get(cell, 0)
            if homeless:
                digit = digits_in(homeless)[0]
                reasons = [self.reason_against(cell, digit) for cell in unit]
                kind = ("row", "column", "box")[UNITS.index(unit) // len(DIGITS)]
                return support_numbers(reasons), f"leave no place for {digit} in the {kind} of {cell_name(unit[0])}"
        return (), ""

    def solution(self) -> str:
        """Return the 81 digits if the grid is full and has no contradiction, or else ""."""
        if not self.is_full or self.contradiction:
            return ""
        return "".join([str(self.filled[cell].value) for cell in CELLS])


_latest = Grid(())
