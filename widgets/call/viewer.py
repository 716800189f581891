"""The widget that shows an opened call, or compares it with its first attempt."""

from typing import Any, ClassVar

from textual import events
from textual.binding import Binding, BindingType

from engine.base.viewdata.main_view import OpenedCall
from widgets.call.comparison import comparison
from widgets.call.json_lines import Folds, OutlineLine, Path, indentation
from widgets.call.outline import outline
from widgets.kit.glyphs import CLOSED, OPEN
from widgets.kit.line_list import LineList
from widgets.kit.text import Line

_GUTTER = 2  # cells for the cursor, and for the sign of a comparison
_SIGN_INKS = {" ": "plain", "-": "bad!", "+": "good!"}


class CallViewer(LineList):
    """The lines of a call, with a cursor. The first line stands for the whole call."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(key, action, label, show=False, id=f"call.{name}", tooltip=tooltip)
        for name, key, action, label, tooltip in (
            ("fold", "left", "fold", "Fold", "Fold the value, or go to the one that holds it"),
            ("unfold", "right", "unfold", "Unfold", "Unfold the value"),
            ("first", "home", "first", "First", "Go to the first line"),
            ("last", "end", "last", "Last", "Go to the last line"),
        )
    ]
    CURSOR_ALWAYS_BRIGHT = True

    def __init__(self, call: OpenedCall) -> None:
        super().__init__()
        self.call = call
        self.is_comparing = False
        self.cursor = 0
        self._folds = Folds()
        self._lines: list[tuple[str, OutlineLine]] = []  # each with its sign

    @property
    def part(self) -> Any:
        """The call, the message or the value under the cursor."""
        return self._lines[self.cursor or 0][1].value if self._lines else self.call.row

    def show(self, call: OpenedCall) -> None:
        """Show `call`. The cursor and the folds stay if it is a later state of the same call."""
        if call == self.call:
            return
        if call.row.key != self.call.row.key:
            self._folds, self._lines, self.cursor, self.top = Folds(), [], 0, 0
        self.call = call
        self.is_comparing &= call.first_attempt is not None
        self._lay_out()

    def toggle_comparison(self) -> None:
        """Show or hide the differences from the first attempt, which the call must have."""
        self.is_comparing = not self.is_comparing
        self._lines, self.cursor, self.top = [], 0, 0
        self._lay_out()

    def fold_all(self, *, is_open: bool) -> None:
        self._folds = Folds(default=is_open)
        self._lay_out()

    def go_to_message(self, direction: int) -> None:
        """Scroll to the next (1) or the previous (-1) message, and start again after the last."""
        starts = [index for index, (_, line) in enumerate(self._lines) if len(line.path) == 1 and not line.depth]
        self._go_to_next(starts, direction)
        self.scroll_rows(self.cursor or 0)

    def find(self, text: str, direction: int) -> bool:
        """Go to the next (1) or the previous (-1) line that contains `text`. Return whether there is one."""
        if not (self._folds.default and all(self._folds.toggled.values())):
            self.fold_all(is_open=True)
        text = text.casefold()
        matches = [index for index in range(self.rows) if text in self._text_of(index).casefold()]
        self._go_to_next(matches, direction)
        return bool(matches)

    def _text_of(self, index: int) -> str:
        return "".join([text for text, _ in self._lines[index][1].pieces])

    def _go_to_next(self, indices: list[int], direction: int) -> None:
        ordered = indices[::direction]
        if ordered:
            self.move_cursor(next((at for at in ordered if (at - (self.cursor or 0)) * direction > 0), ordered[0]))

    # Folding

    def action_fold(self) -> None:
        _, line = self._lines[self.cursor or 0]
        first = self._first_line_of(line.path)
        if line.is_open:
            self._set_open(line.path, is_open=False)
        else:
            self.move_cursor(first if first != self.cursor else self._first_line_of(line.path[:-1]))

    def action_unfold(self) -> None:
        _, line = self._lines[self.cursor or 0]
        if line.is_open is False:
            self._set_open(line.path, is_open=True)
        elif line.is_open:
            self.action_cursor_down()

    def action_activate(self) -> None:
        """Fold or unfold the value under the cursor."""
        _, line = self._lines[self._first_line_of(self._lines[self.cursor or 0][1].path)]
        if line.is_open is not None:
            self._set_open(line.path, is_open=not line.is_open)

    def on_click(self, event: events.Click) -> None:
        """Fold or unfold a value whose handle is clicked. The base class then moves the cursor."""
        index = self.row_at(event.y)
        if index is None:
            return
        _, line = self._lines[index]
        if line.is_open is not None and event.x < _GUTTER + indentation(line.depth, self._width):
            self.cursor = index
            self._set_open(line.path, is_open=not line.is_open)

    def _set_open(self, path: Path, *, is_open: bool) -> None:
        self._folds.toggled[path] = is_open
        self._lay_out()

    def _first_line_of(self, path: Path) -> int:
        """Return the first line of the part `path`, or of the nearest one that holds it."""
        while path:
            if index := next((index for index, (_, line) in enumerate(self._lines) if line.path == path), 0):
                return index
            path = path[:-1]
        return 0

    # Drawing

    @property
    def _width(self) -> int:
        return max(1, self.size.width - _GUTTER - 1)

    def on_resize(self) -> None:
        self._lay_out()

    def _lay_out(self) -> None:
        """Build the lines, and keep the cursor on its line if that is still shown, or else on its part."""
        path = self._lines[self.cursor or 0][1].path if self._lines else ()
        offset = (self.cursor or 0) - self._first_line_of(path)
        row, first_attempt = self.call
        if self.is_comparing and first_attempt:
            self._lines = list(comparison(first_attempt, row, self._width))
        else:
            self._lines = [(" ", line) for line in outline(row, self._folds, self._width)]
        self.rows = len(self._lines)
        first = self._first_line_of(path)
        is_still_shown = first + offset < self.rows and self._lines[first + offset][1].path == path
        self.cursor = first + offset if is_still_shown else first
        self.reveal(self.cursor)
        self.rows_changed()

    def row_key(self, index: int) -> Any:
        sign, line = self._lines[index]
        return sign, line.depth, line.pieces, line.is_open

    def draw_row(self, index: int, width: int) -> Line:
        sign, line = self._lines[index]
        handle = "" if line.is_open is None else f"{OPEN if line.is_open else CLOSED} "
        indent = handle.rjust(indentation(line.depth, self._width))
        return [(" ", "plain"), (sign, _SIGN_INKS[sign]), (indent, "dim"), *line.pieces]
