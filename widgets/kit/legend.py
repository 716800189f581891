"""The legend of the network drawing: which mark is which kind of message, and how many of each are on their way."""

from __future__ import annotations

from collections import Counter

from engine.views.panes import NetworkView
from widgets.kit.glyphs import LOST
from widgets.kit.text import clean, count

_KINDS = 4  # the most frequent ones


def legend(view: NetworkView) -> tuple[str, str]:
    """What is on its way, for the rule above the drawing; and the same without the names of the kinds."""
    moving = sorted((one for one in view.kinds if one[2]), key=lambda one: -one[2])[:_KINDS]
    lost = sum(message.lost for message in view.moving)
    if lost:
        moving.append((LOST, "lost", lost))
    long = "  ".join(f"{glyph[:1]} {clean(kind)} {count(number)}" for glyph, kind, number in moving)
    by_mark = Counter[str]()  # several kinds may have the same
    for glyph, _, number in moving:
        by_mark[glyph[:1]] += number
    return long, "  ".join(f"{glyph} {count(number)}" for glyph, number in by_mark.items())
