"""Sets of placements, as bit masks. A placement is a digit in a cell, and has the bit `CELL_WIDTH * cell + digit`.

The rules of Sudoku divide the 729 placements into groups of nine in four ways: the digits of a cell, and the cells for
a digit in a row, a column or a box. A solution has exactly one placement from each group. Bit masks let `Rule.check`
examine all 81 groups of a rule at once.
"""

from collections.abc import Iterable, Sequence
from functools import lru_cache

from msgspec import Struct

from scenarios.blackboard.protocol.sudoku.puzzles import BOXES, CELLS, COLUMNS, DIGITS, ROWS, UNITS, UNITS_OF, Unit

ALL_DIGITS = sum(1 << digit for digit in DIGITS)
CELL_WIDTH = 10  # bits; the lowest is unused, because there is no digit 0


def _origins(cells: Iterable[int]) -> int:
    """Return the lowest bit of each cell. Multiplying it by a mask of digits gives those digits in all the cells."""
    return sum(1 << CELL_WIDTH * cell for cell in set(cells))


ALL_PLACEMENTS = _origins(CELLS) * ALL_DIGITS
IN_CELL = tuple(_origins([cell]) * ALL_DIGITS for cell in CELLS)
_NEIGHBOURS = tuple(_origins(other for index in UNITS_OF[cell] for other in UNITS[index]) for cell in CELLS)
_CARRIES = _origins(CELLS) << CELL_WIDTH


def placement(cell: int, digit: int) -> int:
    """Return the set that has only `digit` in `cell`. It is empty if either is out of range."""
    return 1 << (CELL_WIDTH * cell + digit) if cell in CELLS and digit in DIGITS else 0


@lru_cache(maxsize=1024)
def rivals(cell: int, digit: int) -> int:
    """Return all placements in `cell`, and those of `digit` in its row, column and box."""
    return IN_CELL[cell] | _NEIGHBOURS[cell] * (1 << digit & ALL_DIGITS)


def digits_at(placements: int, cell: int) -> int:
    """Return the mask of the digits that `placements` has in `cell`."""
    return (placements >> (CELL_WIDTH * cell)) & ALL_DIGITS


def digits_by_cell(placements: int) -> dict[int, int]:
    """Return the highest digit of each cell that occurs in `placements`, in the order of the cells."""
    digits = {}
    while placements:
        lowest = placements & -placements
        cell, digit = divmod(lowest.bit_length() - 1, CELL_WIDTH)
        digits[cell] = digit
        placements ^= lowest
    return digits


def count_cells(placements: int) -> int:
    """Return the number of cells that occur in `placements`."""
    # Adding all digits to a cell that has any causes a carry into the unused bit of the next cell.
    return ((placements + ALL_PLACEMENTS) & _CARRIES).bit_count()


class Verdict(Struct, frozen=True):
    """The result of checking a set of placements against a rule."""

    forced: int  # the placements that are alone in their group
    has_empty_group: bool


class Rule:
    """Groups of equal shape. `starts` has the lowest bit of each, and `offsets` are a group's bits relative to that."""

    def __init__(self, starts: int, offsets: Iterable[int]) -> None:
        self._starts = starts
        self._offsets = tuple(offsets)
        self._shape = sum(1 << offset for offset in self._offsets)

    def check(self, placements: int) -> Verdict:
        """Count the members of each group that are in `placements`."""
        once = twice = 0  # at the start of each group: whether it has at least one member, and at least two
        for offset in self._offsets:
            members = placements >> offset
            twice |= once & members
            once |= members
        once &= self._starts
        return Verdict(((once & ~twice) * self._shape) & placements, once != self._starts)


def _unit_rule(units: Sequence[Unit]) -> Rule:
    """Return the rule for nine `units` of equal shape, of which the first starts at cell 0."""
    return Rule(_origins(unit[0] for unit in units) * ALL_DIGITS, [CELL_WIDTH * cell for cell in units[0]])


CELL_RULE = Rule(_origins(CELLS) << 1, range(len(DIGITS)))
UNIT_RULES = _unit_rule(ROWS), _unit_rule(COLUMNS), _unit_rule(BOXES)
"""The rules for the rows, the columns and the boxes, in the order of `UNITS_OF`."""
