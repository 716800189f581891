"""The menu's list widget: sections of entries in one or more columns, with a cursor."""

from collections.abc import Sequence
from typing import ClassVar

from textual import events
from textual.actions import SkipAction
from textual.binding import Binding, BindingType
from textual.message import Message

from app.ui.screens.menu.columns import Row, arrange
from app.ui.screens.menu.entries import MenuEntry, Section
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.clickable import clickable
from widgets.kit.text import Line, cells, clean, clip, fit, fit_line, line_cells, wrap

MIN_COLUMN_WIDTH = 25
MIN_LABEL_WIDTH = 20  # a row drops its note rather than cut its label shorter than this
WHEEL_ROWS = 3


class EntryList(CachedDrawing, can_focus=True):
    """Arrow keys and clicks move the cursor. The list scrolls only if its columns are taller than the widget."""

    ALLOW_SELECT = False
    J_AND_K_MOVE = True  # see `app.ui.terminal.keystrokes.translate_list_key`
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", "Up", show=False, id="list.up"),
        Binding("down", "move(1)", "Down", show=False, id="list.down"),
        Binding("left", "move_column(-1)", "Left", show=False, id="entries.left"),
        Binding("right", "move_column(1)", "Right", show=False, id="entries.right"),
        Binding("pageup", "move_page(-1)", "Page up", show=False, id="list.page_up"),
        Binding("pagedown", "move_page(1)", "Page down", show=False, id="list.page_down"),
        Binding("home,ctrl+home", "first", "First", show=False, id="list.first"),
        Binding("end,ctrl+end", "last", "Last", show=False, id="list.last"),
    ]

    class Selected(Message):
        """The user moved the cursor to an entry or clicked one."""

    class Activated(Message):
        """The user double-clicked the selected entry."""

    def __init__(self) -> None:
        super().__init__(id="menu-list")
        self.selected: MenuEntry | None = None
        self._sections: Sequence[Section] = ()
        self._empty_text = ""
        self._columns: list[list[Row]] = []
        self._column_count = 1
        self._max_height = 0
        self._top = 0
        self._shows_shortcuts = True

    @property
    def entries(self) -> list[MenuEntry]:
        """The entries in display order, column by column."""
        return [row for column in self._columns for row in column if isinstance(row, MenuEntry)]

    @property
    def row_count(self) -> int:
        """The height of the tallest column."""
        return max(map(len, self._columns), default=0)

    @property
    def preferred_width(self) -> int:
        """The column width at which no row is cut."""
        widths = [_row_width(entry) for section in self._sections for entry in section.entries]
        return max([MIN_COLUMN_WIDTH, *widths])

    def show(self, sections: Sequence[Section], empty_text: str, selected: str | None) -> None:
        """Replace the contents, and select the entry with the key `selected`, a suggested one or the first."""
        self._sections = [section for section in sections if section.entries]
        self._empty_text = empty_text
        entries = [entry for section in self._sections for entry in section.entries]
        candidates = [entry for entry in entries if entry.key == selected]
        candidates += [entry for entry in entries if entry.is_suggested]
        self.selected = next(iter([*candidates, *entries]), None)
        self.set_columns(self._column_count, self._max_height)

    def show_shortcuts(self, *, is_shown: bool) -> None:
        """Draw the entries' shortcut keys, or blanks in their place."""
        if is_shown != self._shows_shortcuts:
            self._shows_shortcuts = is_shown
            self.redraw_changed()

    def set_columns(self, count: int, max_height: int) -> None:
        """Arrange the entries in up to `count` columns of preferably at most `max_height` rows."""
        self._column_count = count
        self._max_height = max_height
        self._columns = arrange(self._sections, count, max_height)
        self._scroll_to_cursor()

    def select(self, entry: MenuEntry) -> None:
        """Move the cursor to one of the listed entries."""
        self.selected = entry
        self._scroll_to_cursor()
        self.post_message(self.Selected())

    # Drawing

    def lay_out(self, width: int, height: int) -> list[Line]:
        if not self._columns:
            paragraphs = self._empty_text.split("\n")
            return [[(f" {line}", "dim")] for text in paragraphs for line in wrap(clean(text), max(1, width - 2))]
        column_width = self._column_width(width)
        lines = []
        for y in range(height):
            line: Line = []
            for column in self._columns:
                row = column[self._top + y] if self._top + y < len(column) else None
                line += [*self._draw_row(row, column_width - 1), (" ", "plain")]
            lines.append([*fit_line(line, width - 1), self._scroll_bar(y, height)])
        return lines

    def _column_width(self, width: int) -> int:
        return max(1, (width - 1) // self._column_count)

    def _draw_row(self, row: Row, width: int) -> Line:
        if row is None:
            return [(" " * width, "plain")]
        if isinstance(row, MenuEntry):
            entry = row if self._shows_shortcuts else row._replace(shortcut=" " * cells(row.shortcut))
            return fit_line(_draw_entry(entry, width, is_selected=row is self.selected), width)
        title = clip(f" {clean(row.title).upper()} ", width)
        has_cursor = any(entry is self.selected for entry in row.entries)
        return [(title, "accent!" if has_cursor else "dim!"), ("─" * (width - cells(title)), "faint")]

    def _scroll_bar(self, y: int, height: int) -> tuple[str, str]:
        hidden = self.row_count - height
        if hidden <= 0:
            return " ", "plain"
        size = max(1, height * height // self.row_count)
        start = round(self._top * (height - size) / hidden)
        return ("▐", "dim") if start <= y < start + size else (" ", "plain")

    # Scrolling

    def on_resize(self) -> None:
        self._scroll_to_cursor()

    def _cursor_position(self) -> tuple[int, int]:
        """Return the column and row of the selected entry."""
        places = ((x, y, row) for x, column in enumerate(self._columns) for y, row in enumerate(column))
        return next(((x, y) for x, y, row in places if row is not None and row is self.selected), (0, 0))

    def _scroll_to_cursor(self) -> None:
        """Scroll as little as possible to show the selected entry and the row above it, which may be its title."""
        _, y = self._cursor_position()
        self._scroll_rows(max(min(self._top, y - 1), y - self.size.height + 1))

    def _scroll_rows(self, top: int) -> None:
        self._top = max(0, min(top, self.row_count - self.size.height))
        self.redraw_changed()

    # Keys

    def action_move(self, step: int) -> None:
        """Move the cursor by `step` entries, and stop at either end."""
        entries = self.entries
        for index, entry in enumerate(entries):
            if entry is self.selected:
                self.select(entries[max(0, min(index + step, len(entries) - 1))])
                return

    def action_move_page(self, direction: int) -> None:
        self.action_move(direction * max(1, self.size.height - 1))

    def action_first(self) -> None:
        self.action_move(-len(self.entries))

    def action_last(self) -> None:
        self.action_move(len(self.entries))

    def action_move_column(self, direction: int) -> None:
        """Move the cursor to the nearest entry of the next or previous column."""
        x, y = self._cursor_position()
        if not 0 <= x + direction < len(self._columns):
            raise SkipAction
        rows = {index: row for index, row in enumerate(self._columns[x + direction]) if isinstance(row, MenuEntry)}
        self.select(rows[min(rows, key=lambda index: abs(index - y))])

    # Mouse

    def on_click(self, event: events.Click) -> None:
        """Select the entry under the mouse. A double click activates it."""
        x = event.x // self._column_width(self.size.width)
        y = self._top + event.y
        if event.button != 1 or x >= len(self._columns) or y >= len(self._columns[x]):
            return
        row = self._columns[x][y]
        if isinstance(row, MenuEntry):
            self.select(row)
            if event.chain == 2:
                self.post_message(self.Activated())

    def on_mouse_scroll_down(self) -> None:
        self._scroll_rows(self._top + WHEEL_ROWS)

    def on_mouse_scroll_up(self) -> None:
        self._scroll_rows(self._top - WHEEL_ROWS)


def _row_start(entry: MenuEntry, *, is_selected: bool = False) -> Line:
    key = entry.shortcut
    shortcut = clickable(key, [(key, "accent!")]) if key.strip() else [(key, "accent")]
    return [("▌" if is_selected else " ", "accent"), *shortcut, *entry.prefix, (" ", "plain")]


def _row_end(entry: MenuEntry) -> Line:
    note, ink = entry.note
    return [(f"  {clean(note)} ", ink)] if note else []


def _row_width(entry: MenuEntry) -> int:
    """Return the cells that an entry needs, including the gap to the next column."""
    return line_cells(_row_start(entry)) + cells(entry.label) + line_cells(_row_end(entry)) + 1


def _draw_entry(entry: MenuEntry, width: int, *, is_selected: bool) -> Line:
    start = _row_start(entry, is_selected=is_selected)
    end = _row_end(entry)
    room = width - line_cells(start)
    if room - line_cells(end) < min(MIN_LABEL_WIDTH, cells(entry.label)):
        end = []
    label = fit(clean(entry.label), max(0, room - line_cells(end)))
    line = [*start, (label, "title" if is_selected else "plain"), *end]
    return [(text, f"{ink}/blurred") for text, ink in line] if is_selected else line
