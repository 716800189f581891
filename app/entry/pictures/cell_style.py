"""Resolves the cells of a screen into the colours with which PNG and GIF paint them."""

from collections.abc import Iterable
from functools import lru_cache
from typing import NamedTuple

from rich.cells import cell_len
from rich.color import Color
from rich.style import Style

from app.base.reports.cells import can_draw
from app.base.reports.chart_output import BACKGROUND, FOREGROUND, RGB, blend
from app.entry.pictures.headless_app import Cell
from engine.base.plural import abbreviate_list


class CellStyle(NamedTuple):
    """The character, colours and attributes of a cell, and its width in cells."""

    character: str
    fore: RGB
    back: RGB
    bold: bool
    underlined: bool
    cells: int


@lru_cache(maxsize=4096)
def resolve_style(cell: Cell) -> CellStyle:
    """Resolve a cell's Rich style into a `CellStyle`."""
    character, style = cell
    fore, back = _foreground_and_background(style)
    return CellStyle(character, fore, back, bool(style.bold), bool(style.underline), cell_len(character))


@lru_cache(maxsize=4096)
def _foreground_and_background(style: Style) -> tuple[RGB, RGB]:
    fore, back = _to_rgb(style.color, FOREGROUND), _to_rgb(style.bgcolor, BACKGROUND)
    if style.reverse:
        fore, back = back, fore
    return (blend(back, fore, 0.5) if style.dim else fore), back


def _to_rgb(colour: Color | None, default: RGB) -> RGB:
    if colour is None or colour.is_default:
        return default
    red, green, blue = colour.get_truecolor()
    return red, green, blue


def with_font_warning(summary: str, characters: Iterable[str], alternative: str) -> str:
    """Add a line to `summary` if the font lacks some of the painted `characters`. The format `alternative` has them."""
    missing = [character for character in dict.fromkeys(characters) if not can_draw(character)]
    if not missing:
        return summary
    return (
        f"{summary}\nthe font lacks {abbreviate_list(missing)}, so the image has empty boxes; use {alternative} instead"
    )
