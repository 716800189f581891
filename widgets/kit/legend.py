"""The legend of the network drawing: which mark is which kind of message, and how many of each are on their way."""

from __future__ import annotations

from collections import Counter

from engine.views.panes import NetworkView
from widgets.kit.glyphs import LOST
from widgets.kit.text import clean, count

_KINDS = 4  # the most frequent ones


def legend(view: NetworkView) -> tuple[str, str]:
    """What is on its way, for the rule above the drawing; and the same without the names of the kinds."""
    # A kind stays as long as its ways glow, and in its place: else the legend would change with every message.
    moving = sorted(sorted(view.kinds, key=lambda one: -one[2])[:_KINDS], key=lambda one: one[1])
    lost = sum(message.lost for message in view.moving)
    if lost or view.cuts or any(one.fate == "lost" for one in view.ended):
        moving.insert(0, (LOST, "lost", lost))
    long = "  ".join(f"{glyph[:1]} {clean(kind)} {count(number):<2}" for glyph, kind, number in moving)
    by_mark = Counter[str]()  # several kinds may have the same
    for glyph, _, number in moving:
        by_mark[glyph[:1]] += number
    return long, "  ".join(f"{glyph} {count(number)}" for glyph, number in by_mark.items())
