"""Write the step numbers of a causal trace so that they do not run into other numbers: 1 beside 2 would read 12."""

import re
from collections.abc import Iterable

from widgets.kit.sheet import Sheet
from widgets.kit.viewport import CAUSE_INK

_NUMBER_PATTERN = re.compile(r"[a-z-]*[0-9][0-9.,]*")


def put_numbers(sheet: Sheet, numbers: Iterable[tuple[int, int, int]]) -> None:
    """Write each (number, x, y) at its cell, or at the nearest cell of that row that leaves a gap to the others."""
    taken: set[tuple[int, int]] = set()
    for number, x, y in numbers:
        size = len(str(number))
        last = sheet.width - size
        for start in (*range(x, last + 1), *range(min(x, last), -1, -1)):
            if taken.isdisjoint((column, y) for column in range(start - 1, start + size + 1)):
                taken.update((column, y) for column in range(start, start + size))
                _erase_touching_numbers(sheet, start, start + size, y)
                sheet.put(start, y, str(number), CAUSE_INK)
                break


def _erase_touching_numbers(sheet: Sheet, start: int, end: int, y: int) -> None:
    """Erase any number, such as a price or `t-18`, that touches columns `start` to `end` of row `y`."""
    for match in _NUMBER_PATTERN.finditer("".join(sheet.cells[y]) if 0 <= y < sheet.height else ""):
        if match.start() <= end and match.end() >= start:
            sheet.put(match.start(), y, " " * len(match[0]))
