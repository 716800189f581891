"""Keeps spreadsheets from evaluating text in the CSV files that Swarmscope writes."""

from typing import Any

FORMULA_PREFIXES = ("=", "+", "-", "@", "\t", "\r")


def guard_formula(value: Any) -> Any:
    """Return `value`, preceded by an apostrophe if it is text that a spreadsheet would take for a formula."""
    if isinstance(value, str) and value.lstrip(" \n").startswith(FORMULA_PREFIXES):
        return f"'{value}"
    return value
