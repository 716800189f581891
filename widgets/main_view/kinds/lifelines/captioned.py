"""Draw lifelines with a caption below their title."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from engine.base.viewdata.main_view.captioned_lifelines import CaptionedLifelines
from widgets.kit.text import clean, clip_clauses
from widgets.kit.viewport import Picture, Viewport
from widgets.main_view.kinds.lifelines import view
from widgets.main_view.shared.renderer import Renderer

MIN_HEIGHT = 10  # in fewer rows, the caption would displace the chart


def draw(part: CaptionedLifelines, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the lifelines, and the caption if there is room."""
    if height < MIN_HEIGHT or not part.caption:
        return view.draw(part, width, height, viewport)
    picture = view.draw(part, width, height - 1, viewport)
    title, *rest = picture.lines
    caption = [(clip_clauses(clean(part.caption), width), "plain")]
    return Picture([title, caption, *rest], [item.moved(0, 1) for item in picture.items])


_BASE: Renderer[Any] = view.RENDERER
RENDERER = replace(_BASE, kind=CaptionedLifelines, draw=draw)
