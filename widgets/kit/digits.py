"""Shortens formatted numbers for narrow columns."""

from __future__ import annotations

import re

_NUMBER = re.compile(r"(-?[0-9][0-9,]*(?:\.([0-9]+))?)(%?)")
MULTIPLES = ((1e3, "k"), (1e6, "M"), (1e9, "G"))


def with_fewer_digits(text: str) -> list[str]:
    """Return `text` and, if it is a number, ever shorter forms: `24.75`, `24.8`, `25`, or `12,345`, `12.3k`, `12k`.

    A number other than zero keeps at least one significant digit.
    """
    match = _NUMBER.fullmatch(text)
    if match is None:
        return [text]
    number, decimals, sign = float(match[1].replace(",", "")), len(match[2] or ""), match[3]
    forms = [f"{number:,.{places}f}{sign}" for places in reversed(range(decimals)) if round(number, places)]
    for size, letter in MULTIPLES:
        if abs(number) >= size:
            forms += [f"{number / size:,.{places}f}{letter}{sign}" for places in (1, 0)]
    shorter = [text]
    for form in forms:
        if len(form) < len(shorter[-1]):
            shorter.append(form)
    return shorter
