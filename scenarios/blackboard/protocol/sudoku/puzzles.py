"""The geometry of a Sudoku, and puzzles as text. Cells are numbered from 0 to 80, row by row."""

import re
from collections.abc import Sequence
from functools import lru_cache

from engine.base.errors import ParameterError
from engine.base.streams import Stream

EASY = "530070000600195000098000060800060003400803001700020006060000280000419005000080079"
"""A puzzle in which there is always a cell that only one digit fits."""
HARD = "100007090030020008009600500005300900010080002600004000300000010040000007007000300"
"""A puzzle that needs guesses, some of which fail."""

Unit = tuple[int, ...]

CELLS = range(81)
DIGITS = range(1, 10)
ROWS = tuple(tuple(range(9 * row, 9 * row + 9)) for row in range(9))
COLUMNS = tuple(tuple(range(column, 81, 9)) for column in range(9))
BOXES = tuple(tuple(cell for cell in CELLS if cell // 27 * 3 + cell % 9 // 3 == box) for box in range(9))
UNITS = (*ROWS, *COLUMNS, *BOXES)
UNITS_OF = tuple(tuple(index for index, unit in enumerate(UNITS) if cell in unit) for cell in CELLS)
"""For each cell, the indexes in `UNITS` of its row, its column and its box."""

_SEPARATORS = re.compile(r"[\s,;|/+-]")
_CELL_NAME = re.compile(r"r([1-9])c([1-9])", re.IGNORECASE)


def cell_name(cell: int) -> str:
    """Return the name of `cell`, such as `r1c3` for row 1 and column 3."""
    return f"r{cell // 9 + 1}c{cell % 9 + 1}"


def parse_cell(name: str) -> int | None:
    """Return the cell with this `name`, or None if it is not the name of a cell."""
    match = _CELL_NAME.fullmatch(name)
    return None if match is None else 9 * (int(match[1]) - 1) + int(match[2]) - 1


@lru_cache(maxsize=1)  # every problem of a run starts from the same puzzle
def parse_puzzle(text: str) -> tuple[int, ...]:
    """Return the 81 digits of a puzzle. A dot also stands for an empty cell, and separators between cells are ignored.

    Raises ParameterError if the puzzle is malformed, or if two of its clues conflict.
    """
    cells = _SEPARATORS.sub("", text).replace(".", "0")
    if other := re.search("[^0-9]", cells):
        raise ParameterError(
            f"puzzle is invalid: cell {other.start() + 1} is {other[0]!r}; use 1 to 9, and 0 for an empty cell"
        )
    if len(cells) != len(CELLS):
        raise ParameterError(
            f"puzzle is invalid: it has {len(cells):,} cells; give 81 digits, with 0 for an empty cell"
        )
    digits = tuple(map(int, cells))
    if pair := duplicate_in(digits):
        first, second = map(cell_name, pair)
        raise ParameterError(f"puzzle is invalid: {first} and {second} are both {digits[pair[0]]}; correct one of them")
    return digits


def duplicate_in(digits: Sequence[int]) -> tuple[int, int] | None:
    """Return two cells of one row, column or box that have the same digit, or None."""
    for unit in UNITS:
        first_cell: dict[int, int] = {}
        for cell in unit:
            if digits[cell] and first_cell.setdefault(digits[cell], cell) != cell:
                return first_cell[digits[cell]], cell
    return None


def shuffled(digits: Sequence[int], rng: Stream) -> tuple[int, ...]:
    """Return an equivalent puzzle, with the digits renamed and the rows and columns reordered."""

    def line_order() -> list[int]:
        return [3 * band + line for band in rng.sample(range(3), 3) for line in rng.sample(range(3), 3)]

    renamed = [0, *rng.sample(DIGITS, 9)]
    rows, columns = line_order(), line_order()
    return tuple([renamed[digits[9 * row + column]] for row in rows for column in columns])
