"""How keys and clicks change the viewport of the main view, unless its primary part has rules of its own."""

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.viewdata.main_view import MainViewPart, OpenedCall
from widgets.kit.viewport import MAX_ZOOM, MIN_ZOOM, Hotspot, Viewport, next_item

SCROLL_COLUMNS = 5  # per wheel step or page key


class Shown(NamedTuple):
    """The state of the main view, with all its parts, when a key or a click arrives."""

    viewport: Viewport
    items: list[Hotspot]
    highlighted_agent: str  # the name of the agent that is selected in another pane
    has_older: bool  # there are older columns to scroll back to
    column_count: int  # of the longest part that scrolls

    @property
    def cursor(self) -> str:
        """The key of the item from which the arrow keys move, or ""."""
        return self.viewport.selected or self.highlighted_agent


class Navigator[P: MainViewPart]:
    """Turns input into a new viewport. The methods take the primary part, and a kind overrides those that differ."""

    opens_items = False
    """Whether enter opens the selected item with `open`. If not, it lists the item's causes."""

    def hint(self, viewport: Viewport, items: Sequence[Hotspot]) -> str:
        """Return a short description of the keys that currently apply, in the markup of `hint_line`."""
        if viewport.selected:
            return "{stage.let-go} deselects"
        return "arrows select" if items else ""

    def move(self, part: P, shown: Shown, dx: int, dy: int) -> Viewport:
        """Select the next item in direction (dx, dy). If there are no items, left and right scroll."""
        if not shown.items:
            return self.scroll_back(part, shown, -dx) if dx else shown.viewport
        target = next_item(shown.items, shown.cursor, dx, dy)
        if target is None and shown.viewport.selected:
            return shown.viewport
        return shown.viewport._replace(selected=(target or shown.items[0]).key)  # the first arrow always selects

    def scroll_back(self, part: P, shown: Shown, columns: int) -> Viewport:
        """Scroll `columns` towards older data."""
        if columns >= 0 and not shown.has_older:
            return shown.viewport
        return shown.viewport._replace(back=max(0, min(shown.column_count - 1, shown.viewport.back + columns)))

    def page(self, part: P, shown: Shown, pages: int) -> Viewport:
        """Scroll `pages` towards newer data."""
        return self.scroll_back(part, shown, -pages * SCROLL_COLUMNS)

    def jump(self, part: P, shown: Shown, direction: int) -> Viewport:
        """Go to the oldest (-1) or the newest (1) data."""
        return self.scroll_back(part, shown, -direction * shown.column_count)

    def zoom(self, part: P, shown: Shown, levels: int) -> Viewport:
        """Zoom in by `levels`, or out if it is negative."""
        return shown.viewport._replace(zoom=max(MIN_ZOOM, min(MAX_ZOOM, shown.viewport.zoom + levels)))

    def click(self, part: P, shown: Shown, key: str) -> Viewport:
        """Select the clicked item `key`, which is empty after a click beside all items."""
        return shown.viewport._replace(selected=key)

    def match(self, part: P, shown: Shown, text: str, direction: int) -> Viewport | None:
        """Select the next (1) or the previous (-1) item whose key contains `text`. Return None if there is none."""
        keys = list(dict.fromkeys(item.key for item in sorted(shown.items) if text in item.key.casefold()))
        if not keys:
            return None
        selected = shown.viewport.selected
        index = keys.index(selected) + direction if selected in keys else min(0, direction)
        return shown.viewport._replace(selected=keys[index % len(keys)])

    def open(self, part: P, key: str) -> OpenedCall | None:
        """Return what enter shows for the item `key`, or None."""
        return None
