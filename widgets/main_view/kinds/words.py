"""Draw a titled block of text."""

from textwrap import wrap

from engine.base.viewdata.main_view import Words
from widgets.kit.glyphs import OMITTED
from widgets.kit.text import Line, cells, clean, clip
from widgets.kit.viewport import DEFAULT_VIEWPORT, Picture, Viewport
from widgets.main_view.shared.renderer import (
    Renderer,
    Width,
)

MIN_WIDTH = 20


def natural_width(words: Words, height: int) -> int:
    """Return the width of the longest line."""
    return max([cells(clean(words.title)), *(cells(clean(text)) for text, _ in words.lines)], default=0)


def draw(words: Words, width: int, height: int, viewport: Viewport = DEFAULT_VIEWPORT) -> Picture:
    """Draw the wrapped lines that fit. If some do not, the last line counts them."""
    if height < 1 or width < 1:
        return Picture([], [])
    lines: list[Line] = [[(clip(clean(words.title), width), "title!")]] if words.title else []
    room = height - len(lines)
    wrapped = [(part, tone) for text, tone in words.lines for part in wrap(clean(text), width) or [""]]
    shown = wrapped if len(wrapped) <= room else wrapped[: max(0, room - 1)]
    lines += [[(clip(part, width), tone)] for part, tone in shown]
    hidden = len(wrapped) - len(shown)
    if hidden:
        lines.append([(f"{OMITTED} {hidden} more", "dim")])
    return Picture(lines[:height], [])


RENDERER = Renderer(Words, draw, Width(MIN_WIDTH, natural=natural_width))
