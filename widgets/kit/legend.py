"""The legend of the network drawing: which mark is which kind of message, and how many of each are on their way."""

from __future__ import annotations

from engine.views.panes import NetworkView
from widgets.kit.glyphs import ELLIPSIS, FOLD, LOST
from widgets.kit.text import clean, count


def legend(view: NetworkView) -> list[str]:
    """For the rule above the drawing, ever shorter: marks with names and counts; without counts; only the first marks.
    None grows with its counts, or another one would fit from frame to frame."""
    by_mark: dict[str, dict[str, int]] = {}  # several kinds may have the same
    for glyph, kind, number in view.kinds:
        by_mark.setdefault(glyph[:1], {})[clean(kind)] = number
    names = [f"{glyph} {_as_one([*kinds])}" for glyph, kinds in by_mark.items()]
    counts = [count(sum(kinds.values())).ljust(5 if view.layout.clusters else 3) for kinds in by_mark.values()]
    if view.is_lossy:  # a count of those just now would be taken for that of all
        names, counts = [*names, f"{LOST} lost"], [*counts, ""]
    return [
        " ".join([f"{name} {number}" for name, number in zip(names, counts, strict=True)]),
        "  ".join(names),
        *[f"{'  '.join(names[:many])} {FOLD}" for many in range(len(names) - 1, 0, -1)],
        f"{len(view.kinds)} kind" + "s" * (len(view.kinds) != 1),
    ]


def _as_one(kinds: list[str]) -> str:
    return "/".join(kinds if len(kinds) <= 2 else (kinds[0], ELLIPSIS))
