"""The user's state in the main view (selection, scrolling and zoom), and the selectable regions of a picture."""

from typing import NamedTuple

from msgspec import Struct

from engine.base.duration import SECOND
from engine.base.viewdata.passages import Cause
from widgets.kit.text import Line

CAUSE_INK = "chosen!/reverse"
"""The ink of the step numbers of a causal trace, and of the traced item."""
MIN_ZOOM = 0
MAX_ZOOM = 2


class Viewport(NamedTuple):
    """Everything besides the view data and the size that decides how a part of the main view is drawn."""

    back: int = 0  # columns scrolled back from the newest
    top: int = 0  # the first visible row of a list, unless the selection is then out of sight
    zoom: int = MAX_ZOOM
    selected: str = ""  # the key of the selected item
    selected_here: bool = True  # it was selected in the main view, which then shows its details, not in another pane
    causes: tuple[Cause, ...] = ()  # the causal trace of the selection; each part numbers the steps that it shows
    unfolded: tuple[tuple[str, bool], ...] = ()  # (key, is expanded) of the tree nodes that the user toggled
    is_playing: bool = False
    glow: int = SECOND // 2  # virtual µs for which the trail of a message remains; it depends on the speed
    has_motion: bool = True  # false if animations are off, or the run is too fast for messages to be followed
    # The keys of items that recently lost their row. They rank last, so that two items do not alternate in one row.
    displaced: frozenset[str] = frozenset()

    @property
    def numbered(self) -> list[tuple[int, Cause]]:
        """The causes with their step numbers, from 1."""
        return list(enumerate(self.causes, 1))


DEFAULT_VIEWPORT = Viewport()
"""Fully zoomed in, at the newest column, with nothing selected."""


class Hotspot(Struct, frozen=True, order=True):
    """A selectable run of cells in one row, and the key of the item that is drawn there."""

    y: int
    x: int
    width: int
    key: str

    def moved(self, dx: int, dy: int = 0) -> Hotspot:
        """Return a copy that is shifted `dx` cells right and `dy` cells down."""
        return Hotspot(self.y + dy, self.x + dx, self.width, self.key)


class Picture(NamedTuple):
    """The lines of a drawn part, and its selectable items."""

    lines: list[Line]
    items: list[Hotspot]
    has_older: bool = False  # there are older columns to scroll back to
    shows_traffic: bool = False  # it has a diagram of all messages; set for the whole main view


def item_at(items: list[Hotspot], x: int, y: int) -> Hotspot | None:
    """Return the item at cell (x, y), or None."""
    return next((item for item in items if item.y == y and item.x <= x < item.x + item.width), None)


def next_item(items: list[Hotspot], key: str, dx: int, dy: int) -> Hotspot | None:
    """Return the item nearest to item `key` in direction (dx, dy), or None if there is none.

    `dx` and `dy` are -1, 0 or 1. If no item has that key, return the first item.
    """
    current = next((item for item in items if item.key == key), None)
    if current is None:
        return items[0] if items else None

    def distance(item: Hotspot) -> tuple[int, int]:
        x, y = item.x - current.x, item.y - current.y
        return (abs(y) * 100 + abs(x), 0) if dx else (abs(y) * 4 + abs(x), abs(x))

    ahead = [item for item in items if (item.x - current.x) * dx + (item.y - current.y) * dy > 0 and item.key != key]
    return min(ahead, key=distance, default=None)
