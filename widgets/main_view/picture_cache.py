"""Draw a part of the main view with its selection cursor, and reuse the picture until its inputs change."""

from typing import NamedTuple

from engine.base.viewdata.main_view import MainViewPart
from widgets.kit.glyphs import LOST
from widgets.kit.text import Line, cells
from widgets.kit.viewport import Picture, Viewport
from widgets.main_view.registry import renderer_of

DISPLACED_FRAMES = 16  # frames for which an item that lost its row ranks last; there are eight per second


class CachedPicture(NamedTuple):
    """The latest picture of a part."""

    inputs: tuple[MainViewPart, int, int, Viewport]  # the part, width, height and viewport
    picture: Picture
    recent_keys: list[frozenset[str]]  # the item keys of each recent frame, oldest first


PictureCache = dict[int, CachedPicture]
"""The latest picture in each slot of the layout."""


def draw_cached(
    part: MainViewPart, width: int, height: int, viewport: Viewport, cache: PictureCache, slot: int
) -> Picture:
    """Draw `part`, or return the picture in `cache[slot]` if it has the same inputs."""
    inputs = (part, width, height, viewport)
    cached = cache.get(slot)
    if cached is not None and cached.inputs == inputs:
        return cached.picture
    renderer = renderer_of(part)
    competes_for_rows = viewport.is_playing and renderer.competes_for_rows
    recent_keys = []
    if cached is not None and competes_for_rows and cached.inputs[1:3] == (width, height):
        recent_keys = cached.recent_keys[-DISPLACED_FRAMES:]
    if recent_keys:
        viewport = viewport._replace(displaced=frozenset.union(*recent_keys) - recent_keys[-1])
    picture = renderer.draw(part, width, height, viewport)
    picture = picture._replace(lines=_with_cursor(picture, viewport.selected))
    if competes_for_rows:
        recent_keys.append(frozenset([item.key for item in picture.items]))
    cache[slot] = CachedPicture(inputs, picture, recent_keys)
    return picture


def _with_cursor(picture: Picture, key: str) -> list[Line]:
    """Return the lines of `picture` with the cursor background behind the item `key`."""
    lines = picture.lines
    for item in picture.items if key else ():
        if item.key == key and item.y < len(lines):
            lines = [*lines[: item.y], _highlight(lines[item.y], item.x, item.width), *lines[item.y + 1 :]]
    return lines


def _highlight(line: Line, start: int, width: int) -> Line:
    """Put the cursor background behind `width` cells from `start` on, except where they have a background.

    Many fonts draw the mark of a crash wider than a cell, so a blank after it gets the same background.
    """
    highlighted: Line = []
    x = 0
    for index, (text, ink) in enumerate(line):
        if x > start + width:
            return highlighted + line[index:]
        for character in text:
            is_inside = start <= x < start + width and "/" not in ink
            if x == start + width and character == " " and highlighted and highlighted[-1][0] == LOST:
                highlighted.append((character, highlighted[-1][1]))
            else:
                highlighted.append((character, f"{ink}/cursor" if is_inside else ink))
            x += cells(character)
    return highlighted
