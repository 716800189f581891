"""Recognizes the row of totals that a spreadsheet has below its data."""

import math
import re
from collections.abc import Iterable

from engine.base.separators import normalize_number

_LABEL = re.compile(r"(?:grand )?(?:total|sum|(?P<mean>average|mean)):?", re.IGNORECASE)
_NUMBER = re.compile(r"'?(?P<number>[+-]?\d*(?:\.(?P<decimals>\d*))?)")
_UNIT = re.compile(r"\s*[a-zµμ]+$", re.IGNORECASE)


def is_totals_label(cell: str) -> bool:
    """Return whether `cell` is a word such as `Total` or `Average`."""
    return _LABEL.fullmatch(cell) is not None


def is_total(label: str, total: str, cells: Iterable[str]) -> bool:
    """Return whether `total` is the sum or the mean of `cells`, whichever `label` names, to the digits that it shows.

    `cells` must allow several passes, because `1,234` is tried with both decimal marks.
    """
    named = _LABEL.fullmatch(label)
    is_mean = bool(named and named["mean"])
    for mark in ".,":
        if (stated := _read_number(total, mark)) is None:
            continue
        value, decimals = stated
        expected = math.fsum(number[0] for cell in cells if (number := _read_number(cell, mark)))
        if is_mean:
            expected /= sum(1 for _ in cells)
        # A whole number below a column of fractions is more likely another row than a rounded sum.
        tolerance = 0.51 / 10**decimals if decimals or is_mean else 0.0
        if math.isclose(value, expected, abs_tol=tolerance):
            return True
    return False


def _read_number(cell: str, mark: str) -> tuple[float, int] | None:
    """Return the number in `cell` without its unit, and how many decimals it has. Return None if there is none."""
    match = _NUMBER.fullmatch(normalize_number(_UNIT.sub("", cell[:40]), mark))
    if match is None or not any(map(str.isdigit, match["number"])):
        return None
    return float(match["number"]), len(match["decimals"] or "")
