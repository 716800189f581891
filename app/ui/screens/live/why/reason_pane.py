"""The points of a reason, with their rules emphasised."""

from collections.abc import Sequence
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.message import Message

from engine.tools.explanation.reasons.statements import Statement
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, clean, wrap


class ReasonPane(LineList, inherit_bindings=False):
    """Scrolls through the points. It has the action ids of the list below it, to which its keys lead at the end."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "cursor_up", "Up", show=False, id="why.up"),
        Binding("down,j", "cursor_down", "More", id="why.down"),
        Binding("pageup", "page_up", "Page up", show=False, id="why.page_up"),
        Binding("pagedown", "page_down", "Page down", show=False, id="why.page_down"),
        Binding("enter,g", "page_down", "Go to event", show=False, id="why.go"),
    ]

    class Left(Message):
        """Posted when the user moves past the last row."""

    def __init__(self) -> None:
        super().__init__(has_cursor=False, id="why-reason")
        self.has_list = False
        self._lines: list[Line] = []

    def show(self, points: Sequence[Statement], width: int) -> None:
        """Wrap the `points` to `width` cells, with a blank row above each."""
        self._lines = [line for point in points for line in ([], *_lines_of(point, width))]
        self.rows = len(self._lines)
        self.rows_changed()

    def _move_by(self, by: int) -> None:
        if by > 0 and self.at_end:
            self.post_message(self.Left())
        self.scroll_rows(self.top + by)

    def scroll_rows(self, top: int) -> None:
        super().scroll_rows(top)
        self.post_message(self.Moved(self.top))

    def on_resize(self) -> None:
        self.scroll_rows(self.top)

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        return action != "cursor_down" or self.has_list or not self.at_end

    def row_key(self, index: int) -> Line:
        return self._lines[index]

    def draw_row(self, index: int, width: int) -> Line:
        return [(" ", "plain"), *self._lines[index]]


def _lines_of(point: Statement, width: int) -> list[Line]:
    lines: list[Line] = []
    rule = " ".join(clean(point.rule).split())  # the part that is still to come
    for row in wrap(clean(point.text), width):
        lines.append([(row[: len(rule)], "accent!"), (row[len(rule) :], "plain")])
        rule = rule[len(row) :].lstrip()
    return lines
