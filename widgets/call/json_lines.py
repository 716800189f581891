"""Turns a body into indented, foldable lines. JSON inside a string is expanded, and a long text is wrapped."""

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from rich.cells import chop_cells

from engine.base.partial_json import CUT, read_container
from engine.base.plural import plural
from engine.base.printable import escape_unprintable
from engine.base.viewdata.short_forms import short_form
from widgets.kit.text import Line, cells, line_cells

INDENT = 2
MAX_DEPTH = 120  # beyond this, a value is shown in its short form
MAX_INDENTED_SHARE = 0.5  # of the width
MAX_INLINE_ITEMS = 12
PLACEHOLDER = re.compile(r"(\[redacted(?:-[0-9a-f]{6})?\])")

Path = tuple[str | int, ...]


class OutlineLine(NamedTuple):
    """A line of the part `path`. Only the first line of a part that can be folded has `is_open`."""

    path: Path
    depth: int
    pieces: Line
    value: Any  # of the part, for copying
    is_open: bool | None = None


class Folds:
    """Which parts are open. `default` overrides the default of each part, unless it is None."""

    def __init__(self, default: bool | None = None) -> None:
        self.default = default
        self.toggled: dict[Path, bool] = {}

    def is_open(self, path: Path, *, usually: bool = True) -> bool:
        return self.toggled.get(path, usually if self.default is None else self.default)


class JsonLines:
    """Lays out values in `width` cells. Containers at `open_depth` or deeper are folded at first."""

    def __init__(self, folds: Folds, width: int, open_depth: int = MAX_DEPTH) -> None:
        self._folds = folds
        self._width = width
        self._open_depth = open_depth

    def of_body(self, body: Any, path: Path, depth: int) -> Iterator[OutlineLine]:
        """Yield the lines of a JSON value, or of a text that may hold JSON."""
        value = parsed(body)
        if isinstance(value, str):
            return self.of_text(value, path, depth)
        return self._of_value(value, [], "", path, depth)

    def of_text(
        self, text: str, path: Path, depth: int, ink: str = "plain", start: Line | None = None
    ) -> Iterator[OutlineLine]:
        """Yield the wrapped lines of `text`, each after `start`."""
        start = start or []
        room = max(1, self._room(depth) - line_cells(start))
        for line in text.removesuffix("\n").split("\n"):
            for part in _wrap(escape_unprintable(line.removesuffix("\r").expandtabs(4)), room):
                yield OutlineLine(path, depth, [*start, *_with_redactions(part, ink)], text)

    def _room(self, depth: int) -> int:
        return self._width - indentation(depth, self._width)

    def _of_value(self, value: Any, label: Line, comma: str, path: Path, depth: int) -> Iterator[OutlineLine]:
        inner = parsed(value)
        if depth > MAX_DEPTH:
            yield OutlineLine(path, depth, [*label, (escape_unprintable(short_form(value)), "dim")], value)
        elif inner is not value:
            yield from self._of_container(inner, label, comma, path, depth, "  JSON in a string")
        elif (inline := _inline(value, self._room(depth) - line_cells(label) - len(comma))) is not None:
            yield OutlineLine(path, depth, [*label, *inline, (comma, "dim")], value)
        elif isinstance(value, dict | list | tuple):
            yield from self._of_container(value, label, comma, path, depth)
        else:
            yield from self._of_long_text(value if isinstance(value, str) else _literal(value), label, path, depth)

    def _of_container(
        self, container: Any, label: Line, comma: str, path: Path, depth: int, remark: str = ""
    ) -> Iterator[OutlineLine]:
        is_object = isinstance(container, Mapping)
        opening, closing = "{}" if is_object else "[]"
        if not self._folds.is_open(path, usually=depth < self._open_depth):
            count = plural(len(container), "member" if is_object else "item")
            preview = f"  {count}  {escape_unprintable(short_form(container))}"
            yield OutlineLine(
                path, depth, [*label, (f"{opening}{CUT}{closing}{comma}{preview}", "dim")], container, False
            )
            return
        yield OutlineLine(path, depth, [*label, (opening, "dim"), (remark, "faint")], container, True)
        members = container.items() if is_object else enumerate(container)
        for position, (name, member) in enumerate(members, 1):
            if member == CUT and position == len(container) and (name == CUT or not is_object):
                yield OutlineLine((*path, position), depth + 1, [(f"{CUT} cut", "warn")], member)
                continue
            member_comma = "," if position < len(container) else ""
            yield from self._of_value(
                member, _label(name) if is_object else [], member_comma, (*path, position), depth + 1
            )
        yield OutlineLine(path, depth, [(closing + comma, "dim")], container)

    def _of_long_text(self, text: str, label: Line, path: Path, depth: int) -> Iterator[OutlineLine]:
        line_count = text.removesuffix("\n").count("\n") + 1
        size = plural(line_count, "line") if line_count > 1 else plural(len(text), "character")
        if self._folds.is_open(path):
            yield OutlineLine(path, depth, [*label, (size, "faint")], text, True)
            yield from self.of_text(text, path, depth + 1, "good", [("│ ", "faint")])
        else:
            preview = escape_unprintable(short_form(text))
            yield OutlineLine(path, depth, [*label, (size, "faint"), (f"  {preview}", "dim")], text, False)


def indentation(depth: int, width: int) -> int:
    """Return the cells before a line of this `depth`, including those of its handle."""
    return min(INDENT * (depth + 1), int(width * MAX_INDENTED_SHARE))


def parsed(value: Any) -> Any:
    """Return the JSON object or array that the text `value` holds, or else `value` itself."""
    if not isinstance(value, str):
        return value
    if value.startswith('"') and value.lstrip('"\\').startswith(("{", "[")):  # it was encoded once more
        try:
            inner = parsed(json.loads(value))
        except ValueError:
            return value
        return value if isinstance(inner, str) else inner
    return read_container(value) or value


def _label(name: Any) -> Line:
    return [(_literal(str(name)), "blue"), (": ", "dim")]


def _literal(value: Any) -> str:
    return escape_unprintable(json.dumps(value, ensure_ascii=False, default=str))


def _inline(value: Any, room: int) -> Line | None:
    """Return `value` in one line if it is simple and fits into `room` cells, or else None."""
    if isinstance(value, Mapping):
        members = [(_label(name), member) for name, member in value.items()] if len(value) <= 1 else None
    elif isinstance(value, list | tuple):
        members = [([], member) for member in value] if len(value) <= MAX_INLINE_ITEMS else None
    else:
        return _scalar(value, room)
    if members is None:
        return None
    opening, closing = "{}" if isinstance(value, Mapping) else "[]"
    line: Line = []
    for label, member in members:
        if isinstance(parsed(member), dict | list | tuple) or not (scalar := _scalar(member, room)):
            return None
        line += [(", " if line else "", "dim"), *label, *scalar]
    line = [(opening, "dim"), *line, (closing, "dim")]
    return line if line_cells(line) <= room or not members else None


def _scalar(value: Any, room: int) -> Line | None:
    if isinstance(value, str) and (len(value) > room or "\n" in value):
        return None
    text = _literal(value)
    if cells(text) > room:
        return None
    return _with_redactions(text, "good") if isinstance(value, str) else [(text, "violet")]


def _with_redactions(text: str, ink: str) -> Line:
    return [(piece, "warn" if index % 2 else ink) for index, piece in enumerate(PLACEHOLDER.split(text))]


def _wrap(text: str, width: int) -> Iterator[str]:
    """Split `text` into parts of at most `width` cells, after a space if possible. No character is lost."""
    start = 0
    while True:
        part = text[start : start + width]
        if cells(part) > width:
            part = next(filter(None, chop_cells(part, width)))
        if start + len(part) >= len(text):
            yield part
            return
        if (space := part.rfind(" ")) > len(part) // 2:
            part = part[: space + 1]
        yield part
        start += len(part)
