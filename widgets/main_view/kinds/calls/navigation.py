"""Decides which calls are visible, and moves through them. The list follows the newest call until one is selected."""

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from engine.base.viewdata.main_view import CallList, CallRow, OpenedCall
from widgets.kit.viewport import MAX_ZOOM, MIN_ZOOM, Hotspot, Viewport
from widgets.main_view.shared.navigation import Navigator, Shown

NEARBY_ROWS = 200  # that are searched first for the selection


class _Outline(NamedTuple):
    rows: Sequence[CallRow]
    depths: Sequence[int]  # empty if all rows are visible
    collapsed: set[str]
    folded: dict[str, int]  # the number of folded rows, by the key of the call that contains them


class _Same:
    """Compares rows by identity, because there may be very many."""

    def __init__(self, rows: Sequence[CallRow]) -> None:
        self.rows = rows

    def __hash__(self) -> int:
        return id(self.rows)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Same) and other.rows is self.rows


@lru_cache(maxsize=1)
def _outline(all_rows: _Same, unfolded: tuple[tuple[str, bool], ...], is_open_by_default: bool) -> _Outline:
    """Return the visible rows. There is at least one, even if all are internal."""
    toggled = dict(unfolded)
    shown: list[CallRow] = []
    depths: list[int] = []
    outline = _Outline(shown, depths, set(), {})
    ancestors: list[tuple[CallRow, str]] = []  # each with the key of the nearest call that is not internal
    for row in all_rows.rows:
        while ancestors and ancestors[-1][0].depth >= row.depth:
            ancestors.pop()
        call = ancestors[-1][1] if ancestors else ""
        if ancestors and not toggled.get(ancestors[-1][0].key, is_open_by_default):
            outline.collapsed.add(ancestors[-1][0].key)
        elif row.is_internal and not toggled.get(call) and (shown or row is not all_rows.rows[-1]):
            outline.folded[call] = outline.folded.get(call, 0) + 1
        else:
            shown.append(row)
            depths.append(len(ancestors))
            ancestors.append((row, call if row.is_internal else row.key))
    return outline


class CallWindow:
    """The visible rows, and the position of the selected one among them.

    The rows inside a collapsed call are hidden. An internal row is folded, unless the user has expanded the call that
    contains it.
    """

    def __init__(self, calls: CallList, viewport: Viewport) -> None:
        self._viewport = viewport
        self.is_flat = bool(calls.unfiltered)  # a match does not follow its parent
        is_open_by_default = viewport.zoom == MAX_ZOOM
        is_all_open = is_open_by_default and all(dict(viewport.unfolded).values()) and not calls.has_internal
        outline = _Outline(calls.rows, (), set(), {})
        if not (self.is_flat or is_all_open):
            outline = _outline(_Same(calls.rows), viewport.unfolded, is_open_by_default)
        self.rows, self._depths, self.collapsed, self.folded = outline
        self.cursor = self._find(viewport.selected) if viewport.selected_here and viewport.selected else None

    def top(self, height: int) -> int:
        """Return the position of the first of `height` visible rows."""
        last_top = max(0, len(self.rows) - height)
        if self.cursor is None:
            return last_top
        return min(max(self._viewport.top, self.cursor - height + 1), self.cursor, last_top)

    def depth(self, index: int) -> int:
        """Return the number of the visible ancestors of the row at `index`."""
        return self._depths[index] if self._depths else self.rows[index].depth

    def has_children(self, index: int) -> bool:
        key = self.rows[index].key
        has_visible = index + 1 < len(self.rows) and self.depth(index + 1) > self.depth(index)
        return not self.is_flat and (has_visible or key in self.collapsed or key in self.folded)

    def _find(self, key: str) -> int | None:
        top = self._viewport.top
        nearby = range(min(top, len(self.rows)), min(top + NEARBY_ROWS, len(self.rows)))
        found = next((index for index in nearby if self.rows[index].key == key), None)
        return CallList.position(self.rows, key) if found is None else found


class CallNavigator(Navigator[CallList]):
    """Up and down select, left and right collapse and expand, and enter opens the call."""

    opens_items = True

    def hint(self, viewport: Viewport, items: Sequence[Hotspot]) -> str:
        if viewport.selected:
            return "{inspect} opens · {filter} filters · {stage.let-go} follows"
        return "{stage.up} {stage.down} select · {filter} filters" if items else ""

    def move(self, part: CallList, shown: Shown, dx: int, dy: int) -> Viewport:
        window = CallWindow(part, shown.viewport)
        if window.cursor is None:
            return _select(window, shown, len(window.rows) - 1)
        if dy:
            return _select(window, shown, window.cursor + dy)
        row = window.rows[window.cursor]
        is_collapsed, toggled = row.key in window.collapsed, dict(shown.viewport.unfolded)
        if dx > 0 and is_collapsed and shown.viewport.zoom == MAX_ZOOM:
            toggled.pop(row.key, None)  # its internal rows stay folded until the next press
            return shown.viewport._replace(unfolded=tuple(toggled.items()))
        can_toggle = (is_collapsed or row.key in window.folded) if dx > 0 else not is_collapsed
        if can_toggle and window.has_children(window.cursor):
            return shown.viewport._replace(unfolded=tuple((toggled | {row.key: dx > 0}).items()))
        if dx > 0:
            return _select(window, shown, window.cursor + window.has_children(window.cursor))
        depth = window.depth(window.cursor)
        earlier = range(window.cursor if depth and not window.is_flat else -1, -1, -1)
        return _select(window, shown, next((at for at in earlier if window.depth(at) < depth), window.cursor))

    def scroll_back(self, part: CallList, shown: Shown, columns: int) -> Viewport:
        return self.move(part, shown, 0, -columns)

    def page(self, part: CallList, shown: Shown, pages: int) -> Viewport:
        window = CallWindow(part, shown.viewport)
        cursor = len(window.rows) - 1 if window.cursor is None else window.cursor
        return _select(window, shown, cursor + pages * max(1, len(shown.items) - 1))

    def jump(self, part: CallList, shown: Shown, direction: int) -> Viewport:
        window = CallWindow(part, shown.viewport)
        return _select(window, shown, 0 if direction < 0 else len(window.rows) - 1)

    def zoom(self, part: CallList, shown: Shown, levels: int) -> Viewport:
        """Expand or collapse all calls. If that hides the selected one, select its outermost ancestor."""
        window = CallWindow(part, shown.viewport)
        viewport = shown.viewport._replace(zoom=MAX_ZOOM if levels > 0 else MIN_ZOOM, unfolded=())
        if levels > 0 or window.cursor is None or window.is_flat:
            return viewport
        earlier = range(window.cursor, -1, -1)
        return viewport._replace(selected=next((window.rows[at].key for at in earlier if not window.depth(at)), ""))

    def click(self, part: CallList, shown: Shown, key: str) -> Viewport:
        top = CallWindow(part, shown.viewport).top(len(shown.items))
        return shown.viewport._replace(selected=key, top=top)

    def match(self, part: CallList, shown: Shown, text: str, direction: int) -> Viewport | None:
        """Move to the next row, since the filter has left only matches."""
        return self.move(part, shown, 0, direction) if part.rows else None

    def open(self, part: CallList, key: str) -> OpenedCall | None:
        return part.open(key)


def _select(window: CallWindow, shown: Shown, index: int) -> Viewport:
    """Select the row nearest to `index`, and scroll as little as possible."""
    if not window.rows:
        return shown.viewport
    index = max(0, min(index, len(window.rows) - 1))
    height = max(1, len(shown.items))
    top = min(max(window.top(height), index - height + 1), index)
    return shown.viewport._replace(selected=window.rows[index].key, top=top)
