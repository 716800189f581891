"""Exact parsing of numbers such as `5`, `+5`, `.3`, `5.`, `1e-3` and `5_000`."""

import re
from contextlib import suppress
from decimal import Context, Inexact
from fractions import Fraction

from engine.base.errors import ParameterError, abbreviate

_DIGITS = r"[0-9]+(?:_[0-9]+)*"
NUMBER = rf"[+-]?(?:{_DIGITS}(?:\.(?:{_DIGITS})?)?|\.{_DIGITS})(?:[eE][+-]?[0-9]+)?"
"""The regular expression for a number."""

_NUMBER = re.compile(NUMBER)
MAX_DIGITS = 60
MAX_EXPONENT = 400  # above that of any float; larger powers of ten are never computed
MAX_SEED = (1 << 64) - 1
_LIMITS = Context(prec=MAX_DIGITS, Emin=-MAX_EXPONENT, Emax=MAX_EXPONENT, traps=[Inexact])


def read_number(text: str) -> Fraction | None:
    """Parse a number; None if `text` is not one. Raises OverflowError for too many digits or an absurd exponent."""
    text = text.strip()
    if not _NUMBER.fullmatch(text):
        return None
    try:
        return Fraction(_LIMITS.create_decimal(text.replace("_", "")))
    except Inexact:
        raise OverflowError from None


def read_integer(text: str, scale: int = 1) -> int | None:
    """Parse a number such as `5_000` or `1e3`, and multiply it by `scale`.

    Return None unless the result is an integer. Raises OverflowError.
    """
    number = read_number(text)
    return None if number is None or number * scale % 1 else int(number * scale)


def read_percentage(text: str) -> float | None:
    """Parse the number before `%` as a share, so that `7` is the same float as 0.07. Raises OverflowError."""
    number = read_number(text)
    return None if number is None else float(number / 100)


def read_seed(text: str) -> int:
    """Return the seed that `text` denotes. Raises ParameterError."""
    with suppress(OverflowError):
        if (seed := read_integer(text)) is not None and 0 <= seed <= MAX_SEED:
            return seed
    raise ParameterError(f"{abbreviate(text)!r} is not a valid seed; write a whole number from 0 to {MAX_SEED}")


def read_float(text: str) -> float | None:
    """Parse a number to the nearest float; None if `text` is not one. Raises OverflowError."""
    if read_number(text) is None:
        return None
    value = float(text.strip().replace("_", ""))
    if value in (float("inf"), float("-inf")):
        raise OverflowError
    return value
