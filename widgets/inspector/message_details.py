"""A page of details: a message's fields, its receiver's rule and its effects, or the text about a selected item."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any, ClassVar

from engine.base.viewdata.main_view import Words
from engine.base.viewdata.panes import Effects, Item, MessageDetails
from widgets.inspector.value_diff import format_state_change
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, cells, clean, fit, format_count, line_cells, wrap

_INDENT = "   "
_GAP = "  "
_MAX_VALUE_WIDTH = 24  # of the column; a longer value moves its meaning to the next line


class DetailsPage(LineList):
    """A scrolling page. `draw_page` returns its lines for a width."""

    ROWS_OPEN: ClassVar[bool] = False

    def __init__(self, draw_page: Callable[[int], list[Line]]) -> None:
        super().__init__(has_cursor=False)
        self._draw_page = draw_page
        self._lines: list[Line] = []

    @property
    def text(self) -> str:
        """The page as plain text."""
        return "\n".join(["".join([text for text, _ in line]).rstrip() for line in self._lines])

    def height_for(self, width: int) -> int:
        """Return the rows that the page needs in `width` columns."""
        return len(self._draw_page(width - 1))

    def on_resize(self) -> None:
        self._lines = self._draw_page(self.size.width - 1)  # the last column is for the scroll bar
        self.rows = len(self._lines)
        super().on_resize()

    def row_key(self, index: int) -> Any:
        return self._lines[index]

    def draw_row(self, index: int, width: int) -> Line:
        return self._lines[index]


def page_lines(details: MessageDetails, width: int) -> list[Line]:
    """Return the lines of the page about a message, wrapped to `width` cells."""
    route = f"  {clean(details.sender)} → {clean(details.receiver)}  "
    title: Line = [(f" {clean(details.label)}", "title!"), (route, "plain")]
    in_commands = f"In commands, this is m{details.number}, of the kind {details.kind}."
    lines = [
        *_wrapped(title, details.outcome, details.tone, width),
        *_wrapped([(" ", "plain")], f"{details.purpose} {in_commands}", "dim", width),
    ]
    effects = details.effects
    sections = {
        "Fields": list(_field_lines(details.fields, width)),
        "Receiver's rule": _paragraph(details.rule, "plain", width),
        f"Changes in {clean(details.receiver)}": _change_lines(effects, details.is_delivered, width),
        "Timers": [line for text in (effects.timers if effects else ()) for line in _paragraph(text, "plain", width)],
        "Sent": [line for text in (effects.sent if effects else ()) for line in _paragraph(text, "plain", width)],
    }
    for heading, body in sections.items():
        if body:
            lines += [[], [(f" {heading}", "title!")], *body]
    return lines


def item_lines(details: Words, width: int) -> list[Line]:
    """Return the lines of the page about an item of the main view. A line that fits keeps its spaces."""
    lines: list[Line] = [[(f" {clean(details.title)}", "title!")]]
    for text, tone in details.dialog_lines:
        line: Line = [(f" {clean(text)}", tone)]
        lines += [line] if line_cells(line) <= width else _wrapped([(" ", "plain")], text, tone, width)
    return lines


def _field_lines(fields: Sequence[Item], width: int) -> Iterator[Line]:
    """Yield the names, values and meanings of `fields` in three columns."""
    name_width = min(width // 3, max([cells(clean(field.name)) for field in fields], default=0))
    value_widths = [cells(clean(field.text)) for field in fields]
    value_width = max([one for one in value_widths if one <= min(_MAX_VALUE_WIDTH, width // 4)], default=0)
    margin: Line = [(f"{_INDENT}{'':{name_width}}{_GAP}", "plain")]
    for field in fields:
        name: Line = [(f"{_INDENT}{fit(clean(field.name), name_width)}{_GAP}", "plain")]
        if cells(clean(field.text)) <= value_width:
            value = (fit(clean(field.text), value_width) + _GAP, "title")
            yield from _wrapped([*name, value], field.meaning, "dim", width) or [[*name, value]]
        else:
            yield from _wrapped(name, field.text, "title", width)
            yield from _wrapped([*margin, (f"{'':{value_width}}{_GAP}", "plain")], field.meaning, "dim", width)
        for part in field.parts:
            yield from _wrapped([*margin, ("· ", "dim")], part.text, "title", width)
        if field.left_out:
            yield [*margin, (f"and {format_count(field.left_out)} more", "dim")]


def _change_lines(effects: Effects | None, is_delivered: bool, width: int) -> list[Line]:
    if effects is None or not effects.changes:
        return _paragraph("None." if is_delivered else "None: the message has not been delivered.", "dim", width)
    path_width = min(width // 3, max([cells(clean(change.path)) for change in effects.changes]))
    lines: list[Line] = []
    for change in effects.changes:
        name = clean(change.path)
        path: Line = [(f"{_INDENT}{name}{'':{max(0, path_width - cells(name))}}{_GAP}", "plain")]
        value = format_state_change(change)
        if line_cells([*path, *value]) <= width:
            lines.append([*path, *value])
        else:
            lines += [path, *_wrapped([(_INDENT * 2, "plain")], "".join([text for text, _ in value]), "title", width)]
    return lines


def _paragraph(text: str, ink: str, width: int) -> list[Line]:
    return _wrapped([(_INDENT, "plain")], text, ink, width)


def _wrapped(start: Line, text: str, ink: str, width: int) -> list[Line]:
    """Return `text` wrapped in the column after `start`, which begins the first line. An empty text has no lines."""
    indent = line_cells(start)
    parts = filter(None, wrap(clean(text), width - indent))
    return [[*([(" " * indent, "plain")] if number else start), (part, ink)] for number, part in enumerate(parts)]
