"""Reads and shortens formatted numbers for narrow columns."""

import re
from typing import NamedTuple

_NUMBER = re.compile(r"(-?[0-9][0-9,]*(?:\.([0-9]+))?)(%?)")
MULTIPLES = ((1e3, "k"), (1e6, "M"), (1e9, "G"))


class FormattedNumber(NamedTuple):
    """A number as it was written: its `decimals`, and its `suffix`, which is `%` or empty."""

    value: float
    decimals: int
    suffix: str


def parse_number(text: str) -> FormattedNumber | None:
    """Return the number that `format_metric` has written as `text`, or None for any other text."""
    match = _NUMBER.fullmatch(text)
    return match and FormattedNumber(float(match[1].replace(",", "")), len(match[2] or ""), match[3])


def with_fewer_digits(text: str) -> list[str]:
    """Return `text` and, if it is a number, ever shorter forms: `24.75`, `24.8`, `25`, or `12,345`, `12.3k`, `12k`.

    A number other than zero keeps at least one significant digit.
    """
    parsed = parse_number(text)
    if parsed is None:
        return [text]
    number, decimals, sign = parsed
    forms = [f"{number:,.{places}f}{sign}" for places in reversed(range(decimals)) if round(number, places)]
    for size, letter in MULTIPLES:
        if abs(number) >= size:
            forms += [f"{number / size:,.{places}f}{letter}{sign}" for places in (1, 0)]
    shorter = [text]
    for form in forms:
        if len(form) < len(shorter[-1]):
            shorter.append(form)
    return shorter
