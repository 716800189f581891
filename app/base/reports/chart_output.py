"""Render styled chart lines to the terminal or as PNG, without the application.

Inks are the style names of widgets/kit/drawing.py. They get the colours of the default theme.
"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, BinaryIO

from rich.cells import cell_len
from rich.color import Color
from rich.console import Console
from rich.style import Style
from rich.text import Text

from app.base.reports.glyphs import for_stream
from widgets.kit.palette import nearest_by_hue
from widgets.kit.text import Line, line_cells

if TYPE_CHECKING:
    from PIL import Image

RGB = tuple[int, int, int]
BACKGROUND = (16, 19, 25)
FOREGROUND = (214, 219, 227)
COLOURS: dict[str, RGB] = {
    "accent": (92, 200, 215),
    "good": (127, 201, 127),
    "warn": (229, 181, 103),
    "bad": (229, 100, 110),
    "blue": (122, 162, 247),
    "violet": (182, 160, 224),
    "rose": (215, 151, 184),
}
DIM_SHARES = {"dim": 0.4, "faint": 0.72}
"""The share of the background colour that is blended into secondary text and rules."""
FADE_SHARES = (0.0, 0.14, 0.34, 0.54, 0.72)


@lru_cache(maxsize=512)
def ink_colours(ink: str) -> tuple[RGB | None, RGB | None, bool]:
    """Return the foreground, background and bold flag of `ink`. None means the terminal's default colour."""
    foreground, _, background = ink.partition("/")
    is_bold = "!" in foreground or foreground == "title"
    return _resolve_colour(foreground.replace("!", "")), _resolve_colour(background) if background else None, is_bold


def _resolve_colour(name: str) -> RGB | None:
    tone, _, faded = name.partition("~")
    share = DIM_SHARES.get(tone, 0.0)
    if faded:
        share = FADE_SHARES[int(faded)] if len(faded) == 1 else int(faded) / 100
    if tone not in COLOURS and not share:
        return None
    return blend(COLOURS.get(tone, FOREGROUND), BACKGROUND, share)


def blend(start: RGB, end: RGB, share: float) -> RGB:
    """Return the colour that is `share` of the way from `start` to `end`."""
    red, green, blue = (round(a + (b - a) * share) for a, b in zip(start, end, strict=True))
    return red, green, blue


def _rich_style(ink: str, *, ansi_only: bool = False) -> Style:
    """Return the Rich style of `ink`. With `ansi_only`, use the ANSI colour of the nearest hue and no background."""
    foreground, background, is_bold = ink_colours(ink)
    if ansi_only:
        return Style(color=None if foreground is None else nearest_by_hue(Color.from_rgb(*foreground)), bold=is_bold)
    return Style(
        color=None if foreground is None else Color.from_rgb(*foreground),
        bgcolor=None if background is None else Color.from_rgb(*background),
        bold=is_bold,
    )


def _rich_text(line: Line, *, ansi_only: bool = False) -> Text:
    return Text.assemble(*[(text, _rich_style(ink, ansi_only=ansi_only)) for text, ink in line], no_wrap=True, end="")


def print_lines(lines: Sequence[Line]) -> None:
    """Print `lines` to standard output, in colour if it is a terminal that supports it."""
    console = Console(highlight=False, soft_wrap=True)
    ansi_only = console.color_system == "standard"
    with console.capture() as captured:  # On a broken pipe, Rich would exit the process itself.
        for line in lines:
            console.print(_rich_text(_strip_trailing_spaces(line), ansi_only=ansi_only), end="\n")
    sys.stdout.write(for_stream(captured.get(), sys.stdout))


def _strip_trailing_spaces(line: Line) -> Line:
    """Strip trailing spaces from `line`, except those that have a background colour."""
    while line and line[-1][0].isspace() and "/" not in line[-1][1]:
        line = line[:-1]
    return [*line[:-1], (line[-1][0].rstrip(), line[-1][1])] if line and "/" not in line[-1][1] else line


def write_png(file: BinaryIO, lines: Sequence[Line]) -> None:
    """Write `lines` to `file` as a PNG image with a margin."""
    from PIL import Image

    from app.base.reports.cells import HEIGHT, WIDTH

    size = (max(map(line_cells, lines)) + 2) * WIDTH, (len(lines) + 1) * HEIGHT
    image = Image.new("RGB", size, BACKGROUND)
    for row, line in enumerate(lines):
        column = 1
        for text, ink in line:
            for character in text:
                if width := cell_len(character):
                    _paint(image, column * WIDTH, row * HEIGHT + HEIGHT // 2, character, ink, width)
                column += width
    image.save(file, "PNG")


def _paint(image: Image.Image, x: int, y: int, character: str, ink: str, width: int) -> None:
    from app.base.reports.cells import HEIGHT, WIDTH, character_mask

    foreground, background, is_bold = ink_colours(ink)
    if background is not None:
        image.paste(background, (x, y, x + width * WIDTH, y + HEIGHT))
    if not character.isspace():
        image.paste(foreground or FOREGROUND, (x, y), character_mask(character, is_bold, width))
