"""Limit a legend to the marks that are drawn."""

from collections.abc import Iterable

from widgets.kit.legend import LegendEntry
from widgets.kit.sheet import Sheet


def drawn_entries(entries: Iterable[LegendEntry], sheet: Sheet, top: int = 1) -> list[LegendEntry]:
    """Return the entries whose sample starts with a glyph that `sheet` has in the rows from `top` on."""
    drawn = set().union(*sheet.cells[top:])
    return [entry for entry in entries if entry.sample[:1] in drawn]
