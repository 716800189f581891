"""Decimal commas and thousands separators: `1,5`, `1,234.5`, `1.234,5` and `1 234`."""

import re

_GROUPED_BY_SPACE = re.compile(r"([+-]?[1-9][0-9]{0,2})((?:[ \u00a0\u202f\u2009'’][0-9]{3})+)([.,][0-9]+)?")
_AMBIGUOUS = re.compile(r"[+-]?[1-9][0-9]{0,2}[.,][0-9]{3}")
_WITH_POINT = re.compile(r"[+-]?(?:[0-9]*|[1-9][0-9]{0,2}(?:,[0-9]{3})+)(?:\.[0-9]*)?(?:[eE][+-]?[0-9]+)?")
_WITH_COMMA = re.compile(r"[+-]?(?:[0-9]*|[1-9][0-9]{0,2}(?:\.[0-9]{3})+)(?:,[0-9]+)?(?:[eE][+-]?[0-9]+)?")


def is_ambiguous(number: str) -> bool:
    """Return whether the one separator in `number` could mark either decimals or thousands, as in `1,234`."""
    return _AMBIGUOUS.fullmatch(number) is not None


def decimal_mark(number: str) -> str:
    """Return the decimal mark, `.` or `,`, of the notation that `number` fits, or "" if it fits both or none."""
    if "." not in number and "," not in number:
        return ""
    if match := _GROUPED_BY_SPACE.fullmatch(number):
        return match[3][0]
    fits_point = _WITH_POINT.fullmatch(number) is not None
    fits_comma = _WITH_COMMA.fullmatch(number) is not None
    if fits_point == fits_comma:
        return ""
    return "." if fits_point else ","


def normalize_number(number: str, ambiguous_mark: str = "") -> str:
    """Rewrite `number` with a decimal point and no thousands separators.

    An ambiguous number such as `1,234` is read with `ambiguous_mark` as its decimal mark. Without one, it is returned
    unchanged, as is any text that is not a number.
    """
    if match := _GROUPED_BY_SPACE.fullmatch(number):
        return match[1] + re.sub(r"\D", "", match[2]) + (match[3] or "").replace(",", ".")
    mark = ambiguous_mark if is_ambiguous(number) else decimal_mark(number)
    if mark == ",":
        return number.replace(".", "").replace(",", ".")
    return number.replace(",", "") if mark == "." else number


def ambiguity_advice(number: str, unit: str = "") -> str:
    """Return advice on how to write an ambiguous number such as `1,234`, followed by `unit`."""
    whole, digits = re.split("[.,]", number)
    decimal = f"{whole}.{digits}".rstrip("0").rstrip(".")
    if is_ambiguous(decimal):
        decimal += "0"
    separator = "comma" if "," in number else "point"
    return f"the {separator} could mark thousands or decimals; write {whole}{digits}{unit} or {decimal}{unit}"
