"""Removes the rows of a view that do not contain a text. The text must be case-folded."""

from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import astuple, replace


class Filtered[V](NamedTuple):
    """A view after filtering, with the number of hidden rows and the number of rows before."""

    view: V
    hidden: int
    total: int


def row_contains(row: Struct, text: str) -> bool:
    """Return whether a string field of `row` contains `text`."""
    return any(text in value.casefold() for value in astuple(row) if isinstance(value, str))


def filter_field[S: Struct](view: S, field: str, text: str) -> Filtered[S]:
    """Keep the rows in the `field` of `view` that contain `text`."""
    rows = getattr(view, field)
    matches = tuple([row for row in rows if row_contains(row, text)])
    return Filtered(replace(view, **{field: matches}), len(rows) - len(matches), len(rows))


def filter_table[S: Struct](view: S, names: tuple[str, ...], fields: tuple[str, ...], text: str) -> Filtered[S]:
    """Keep the rows whose name contains `text`. Each of the `fields` has one value for each name, or is empty."""
    matches = [index for index, name in enumerate(names) if text in name.casefold()]
    kept = {field: tuple([values[index] for index in matches]) for field in fields if (values := getattr(view, field))}
    return Filtered(replace(view, **kept), len(names) - len(matches), len(names))
