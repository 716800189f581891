"""A virtual list that draws only its visible rows, with a cursor, a header, a footer and its own scroll bar.

Its virtual size is constant, so adding rows never triggers a layout of the screen.
"""

from typing import Any, ClassVar

from textual import events
from textual.actions import SkipAction
from textual.binding import Binding, BindingType
from textual.message import Message

from widgets.kit.drawing import Drawing
from widgets.kit.glyphs import CURSOR
from widgets.kit.strips import LeanStrip
from widgets.kit.text import Line, fit_line

_WHEEL_ROWS = 3  # rows per turn of the wheel
_THUMB = "▐"  # the scroll bar has no track, which would double the border beside it


class LineList(Drawing, can_focus=True):
    """A list of rows numbered from 0 to `rows - 1`.

    A subclass implements `draw_row` and `row_key`, and calls `rows_changed` after a change. With `has_cursor`, the
    arrow keys and the mouse move a cursor; otherwise they scroll. With `follows`, the last row stays visible until the
    user scrolls up.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "cursor_up", "Up", show=False, id="list.up", tooltip="Move up one row"),
        Binding("down,j", "cursor_down", "Down", show=False, id="list.down", tooltip="Move down one row"),
        Binding("pageup", "page_up", "Page up", show=False, id="list.page_up", tooltip="Move up one page"),
        Binding("pagedown", "page_down", "Page down", show=False, id="list.page_down", tooltip="Move down one page"),
        Binding("ctrl+home", "first", "First", show=False, id="list.first", tooltip="Go to the first row"),
        Binding("ctrl+end", "last", "Last", show=False, id="list.last", tooltip="Go to the last row and follow"),
        Binding("enter", "activate", "Open", show=False, id="list.open", tooltip="Open the row"),
    ]

    ROWS_OPEN: ClassVar[bool] = True
    """Whether Enter opens a row. Otherwise the screen handles the key."""

    CURSOR_ALWAYS_BRIGHT: ClassVar[bool] = False
    """Whether the cursor stays bright without the focus, because global keys act on its row."""

    class Moved(Message):
        """Posted when the cursor moves to row `index`."""

        def __init__(self, index: int) -> None:
            super().__init__()
            self.index = index

    class Activated(Message):
        """Posted on Enter or a double click on row `index`."""

        def __init__(self, index: int) -> None:
            super().__init__()
            self.index = index

    def __init__(
        self, *, header: int = 0, footer: int = 0, has_cursor: bool = True, follows: bool = False, id: str | None = None
    ) -> None:
        super().__init__(id=id)
        self.rows = 0
        self.top = 0
        self.cursor: int | None = None
        self.header = header
        self.footer = footer
        self.has_cursor = has_cursor
        self.follows = follows
        self.following = follows
        """Whether the list scrolls to new rows."""
        self._drawn: dict[int, tuple[Any, LeanStrip]] = {}
        self._shown: list[Any] = []
        self._dragging = False

    # Methods for subclasses

    def draw_row(self, index: int, width: int) -> Line:
        """Return row `index` for `width` cells. The list pads or clips it."""
        raise NotImplementedError

    def row_key(self, index: int) -> Any:
        """Return the data that row `index` depends on. The row is redrawn when this changes."""
        raise NotImplementedError

    def draw_header(self, y: int, width: int) -> Line:
        """Return line `y` of the fixed header."""
        return []

    def draw_footer(self, y: int, width: int) -> Line:
        """Return line `y` of the fixed footer."""
        return []

    def header_key(self) -> Any:
        """Return the data that the header and the footer depend on."""
        return None

    def placeholder(self) -> str:
        """Return the text to show when there are no rows."""
        return ""

    def index_at(self, line: int) -> int:
        """Return the index of the row on `line`, counted from below the header. It may be beyond the last row."""
        return self.top + line

    # Scrolling

    @property
    def visible_rows(self) -> int:
        """The number of rows that fit between the header and the footer."""
        return max(0, self.size.height - self.header - self.footer)

    @property
    def at_end(self) -> bool:
        """Whether the last row is visible."""
        return self.top >= self.rows - self.visible_rows

    def rows_changed(self) -> None:
        """Clamp the cursor and the scroll position to the current rows, and redraw the lines that changed."""
        visible_rows = self.visible_rows
        if self.cursor is not None:
            self.cursor = min(self.cursor, self.rows - 1) if self.rows else None
        if self.following:
            self.top = self.rows - visible_rows
        self.top = max(0, min(self.top, self.rows - visible_rows))
        self._refresh_changed()

    def reveal(self, index: int) -> None:
        """Scroll as little as possible to make row `index` visible."""
        visible_rows = self.visible_rows
        if index < self.top:
            self.top = index
        elif visible_rows and index >= self.top + visible_rows:
            self.top = index - visible_rows + 1

    def move_cursor(self, index: int, announce: bool = True) -> None:
        """Move the cursor to row `index` and scroll to it. With `announce`, post `Moved`."""
        if not self.rows:
            return
        index = max(0, min(index, self.rows - 1))
        moved = index != self.cursor
        self.cursor = index
        self.reveal(index)
        if self.follows:
            self.following = index == self.rows - 1 and self.at_end
        self._refresh_changed()
        if moved and announce:
            self.post_message(self.Moved(index))

    def scroll_rows(self, top: int) -> None:
        """Scroll so that row `top` is first, or as close to that as possible."""
        self.top = max(0, min(top, self.rows - self.visible_rows))
        if self.follows:
            self.following = self.at_end
        self._refresh_changed()

    # Drawing

    def clear_cache(self) -> None:
        self._drawn.clear()
        self._shown.clear()

    def on_resize(self) -> None:
        """Keep the cursor or the last row visible."""
        if self.following:
            self.top = self.rows - self.visible_rows
        elif self.cursor is not None:
            self.reveal(self.cursor)
        self.top = max(0, min(self.top, self.rows - self.visible_rows))

    def _line_keys(self) -> list[Any]:
        """Return the cache key of each line of the widget."""
        height, visible_rows = self.size.height, self.visible_rows
        thumb = self._thumb()
        header_key = (self.header_key(), self.rows == 0)
        keys: list[Any] = [header_key] * min(self.header, height)
        focused = self.has_focus
        for y in range(visible_rows):
            index = self.index_at(y)
            is_thumb = thumb is not None and thumb[0] <= y < thumb[1]
            if index < self.rows:
                is_cursor = self.has_cursor and index == self.cursor
                keys.append((self.row_key(index), is_cursor and (2 if focused else 1), is_thumb))
            else:
                keys.append((None, (index, self.placeholder()) if self.rows == 0 else 0, is_thumb))
        keys.extend([header_key] * max(0, height - len(keys)))
        return keys

    def _refresh_changed(self) -> None:
        """Refresh the lines whose cache key has changed."""
        if not self.size.height or not self.size.width:
            return
        keys, shown = self._line_keys(), self._shown
        if len(keys) != len(shown):
            self.refresh()
        else:
            self.refresh_lines([y for y, key in enumerate(keys) if key != shown[y]])
        self._shown = keys

    def draw_line(self, y: int) -> LeanStrip:
        if y >= len(self._shown):
            self._shown = self._line_keys()
        key = self._shown[y] if y < len(self._shown) else None
        drawn = self._drawn.get(y)
        if drawn is not None and drawn[0] == key:
            return drawn[1]
        strip = self._draw(y)
        self._drawn[y] = (key, strip)
        return strip

    def _draw(self, y: int) -> LeanStrip:
        width, height = self.size
        if y < self.header:
            return self.strip(self.draw_header(y, width), width)
        if y >= height - self.footer:
            return self.strip(self.draw_footer(y - (height - self.footer), width), width)
        inner = max(0, width - 1)
        row = y - self.header
        index = self.index_at(row)
        if index < self.rows:
            line = self.draw_row(index, inner)
        elif self.rows == 0 and row == 0:
            line = [(" " + self.placeholder(), "dim")]
        else:
            line = []
        line = fit_line(line, inner)
        background = ""
        if self.has_cursor and index == self.cursor and index < self.rows:
            is_bright = self.has_focus or self.CURSOR_ALWAYS_BRIGHT
            background = "/cursor" if is_bright else "/blurred"
            line = [(CURSOR, "chosen!" if is_bright else "dim"), *_without_first_cell(line)]
        thumb = self._thumb()
        if background:
            line = [(text, name if "/" in name else name + background) for text, name in line]
        is_thumb = thumb is not None and thumb[0] <= row < thumb[1]
        line.append((_THUMB if is_thumb else " ", "faint"))
        return self.strip(line, width)

    def line_text(self, y: int) -> str:
        """Return the text of line `y` without the cursor and the scroll bar."""
        text = super().line_text(y)
        if self.header <= y < self.size.height - self.footer:
            text = text[:-1]
        return f" {text[1:]}" if text.startswith(CURSOR) else text

    @property
    def full_text(self) -> str:
        """The text of the header and all rows, including those that are not visible."""
        width = max(0, self.size.width - 1)
        lines = [self.draw_header(y, width) for y in range(self.header)]
        lines += [self.draw_row(index, width) for index in range(self.rows)]
        return "\n".join("".join([text for text, _ in line]).rstrip() for line in lines)

    def _thumb(self) -> tuple[int, int] | None:
        """Return the start and end line of the scroll bar's thumb, or None if all rows are visible."""
        visible_rows = self.visible_rows
        if self.rows <= visible_rows or visible_rows < 2:
            return None
        size = max(1, visible_rows * visible_rows // self.rows)
        start = round(self.top * (visible_rows - size) / (self.rows - visible_rows))
        return start, start + size

    # Keys

    def _move_by(self, by: int) -> None:
        if not self.has_cursor:
            self.scroll_rows(self.top + by)
        elif self.cursor is None:
            self.move_cursor(self.rows - 1 if self.following else self.top)
        else:
            self.move_cursor(self.cursor + by)

    def action_cursor_up(self) -> None:
        self._move_by(-1)

    def action_cursor_down(self) -> None:
        self._move_by(1)

    def action_page_up(self) -> None:
        self._move_by(-max(1, self.visible_rows - 1))

    def action_page_down(self) -> None:
        self._move_by(max(1, self.visible_rows - 1))

    def action_first(self) -> None:
        """Go to the first row."""
        if self.has_cursor:
            self.move_cursor(0)
        else:
            self.scroll_rows(0)

    def action_last(self) -> None:
        """Go to the last row and follow new rows."""
        if self.has_cursor:
            self.move_cursor(self.rows - 1)
        self.scroll_rows(self.rows)

    def action_activate(self) -> None:
        """Open the row under the cursor."""
        if not self.ROWS_OPEN:
            raise SkipAction
        if self.cursor is not None and self.has_cursor:
            self.post_message(self.Activated(self.cursor))

    # Mouse

    def row_at(self, y: int) -> int | None:
        """Return the index of the row on line `y`, or None."""
        index = self.index_at(y - self.header)
        inside = self.header <= y < self.size.height - self.footer
        return index if inside and index < self.rows else None

    def on_click(self, event: events.Click) -> None:
        """Move the cursor to the clicked row. A double click opens it."""
        index = self.row_at(event.y)
        if event.button != 1 or index is None or (self._thumb() is not None and event.x == self.size.width - 1):
            return
        event.stop()
        if self.has_cursor:
            self.move_cursor(index)
            if event.chain == 2:
                self.post_message(self.Activated(index))

    def on_mouse_down(self, event: events.MouseDown) -> None:
        """Start dragging the scroll bar."""
        if event.x == self.size.width - 1 and self._thumb() is not None:
            self._dragging = True
            self.capture_mouse()
            self._drag(event.y)
            event.stop()

    def on_mouse_move(self, event: events.MouseMove) -> None:
        """Drag the scroll bar."""
        if self._dragging:
            self._drag(event.y)
            event.stop()

    def on_mouse_up(self, event: events.MouseUp) -> None:
        """Stop dragging the scroll bar."""
        if self._dragging:
            self._dragging = False
            self.release_mouse()
            event.stop()

    def _drag(self, y: int) -> None:
        thumb = self._thumb()
        if thumb is not None:
            size = thumb[1] - thumb[0]
            track = max(1, self.visible_rows - size)
            fraction = min(1.0, max(0.0, (y - self.header - size // 2) / track))
            self.scroll_rows(round(fraction * (self.rows - self.visible_rows)))

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        self.scroll_rows(self.top + _WHEEL_ROWS)
        event.stop()

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        self.scroll_rows(self.top - _WHEEL_ROWS)
        event.stop()

    # Focus

    def watch_has_focus(self, _has_focus: bool) -> None:
        """Redraw the cursor, which is brighter with the focus."""
        self._refresh_changed()


def _without_first_cell(line: Line) -> Line:
    """Remove the first cell of `line`. Rows leave it blank for the cursor glyph."""
    text, name = line[0]
    return [(text[1:], name), *line[1:]]
