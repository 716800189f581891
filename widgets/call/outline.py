"""Turns a call into lines: a summary, and then each message with its time, its headers and its body."""

from collections.abc import Iterator
from http import HTTPStatus

from rich import filesize

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.printable import escape_unprintable
from engine.base.viewdata.main_view import CallMessage, CallRow
from engine.base.viewdata.short_forms import short_form
from widgets.call.json_lines import MAX_DEPTH, Folds, JsonLines, OutlineLine, Path
from widgets.kit.call_status import STATUS, marks_of
from widgets.kit.text import Line, clean, format_seconds

MAX_OPEN_MESSAGES = 4  # in a call with more, those between the request and the reply are folded at first
LARGE_BODY_CHARS = 300_000
LARGE_BODY_OPEN_DEPTH = 5
_PHRASES = {str(status.value): status.phrase for status in HTTPStatus}


def outline(row: CallRow, folds: Folds, width: int) -> Iterator[OutlineLine]:
    """Yield the lines of `row` for `width` cells."""
    yield OutlineLine((), 0, summary(row), row)
    if row.result:  # the reply may be far below
        yield OutlineLine((), 0, [(f"← {clean(row.result)}", "dim")], row)
    if row.status not in ("ok", "sent") and (log := row.standard_error):
        yield OutlineLine((), 0, [(f"≡ {clean(log.summary)}", "dim")], row)
    for position, message in enumerate(row.messages):
        is_main = position in (0, len(row.messages) - 1) or message.title == "Reply"
        is_open = folds.is_open((position,), usually=is_main or len(row.messages) <= MAX_OPEN_MESSAGES)
        has_content = bool(has_body(message) or named_headers(message) or message.is_cut)
        pieces = heading(message, row.start)
        if not is_open:
            pieces.append((f"  {escape_unprintable(message.summary or short_form(message.body))}", "dim"))
        yield OutlineLine((position,), 0, pieces, message, is_open if has_content else None)
        if is_open:
            yield from message_lines(message, (position,), folds, width)


def summary(row: CallRow) -> Line:
    """Return the outcome, the duration, the start, the caller and the marks of `row`."""
    glyph, tone = STATUS[row.status]
    line: Line = [(f"{glyph} {clean(row.outcome or row.status)}", f"{tone}!")]
    if row.end is not None and row.status != "sent":
        line.append((f" after {brief_duration(row.end - row.start)}", "plain"))
    line += [(f"  {mark.glyph} {clean(mark.text)}", mark.tone) for mark in marks_of(row)]
    return [*line, (f"  from {clean(row.caller)} at {format_seconds(row.start, 3)}s", "dim")]


def heading(message: CallMessage, start: int) -> Line:
    """Return the title of `message`, its time after `start` (µs), its request line or status, and its note."""
    line: Line = [(clean(message.title), "title!")]
    if message.time != start:
        line.append((f"  {'+' * (message.time > start)}{brief_duration(message.time - start)}", "dim"))
    if request := message.headers.get(":request"):
        line.append((f"  {clean(request)}", "plain"))
    if status := message.headers.get(":status"):
        text = f"  HTTP {clean(status)} {_PHRASES.get(status, '')}".rstrip()
        line.append((text, "bad" if _is_refusal(message) else "plain"))
    if message.note:
        line.append((f"  {clean(message.note)}", message.tone))
    return line


def message_lines(message: CallMessage, path: Path, folds: Folds, width: int) -> Iterator[OutlineLine]:
    """Yield the headers and the body of `message`."""
    is_large = isinstance(message.body, str) and len(message.body) > LARGE_BODY_CHARS
    lines = JsonLines(folds, width, LARGE_BODY_OPEN_DEPTH if is_large else MAX_DEPTH)
    if headers := named_headers(message):
        is_open = folds.is_open((*path, "headers"), usually=_is_refusal(message))
        names = "" if is_open else f"  {clean(', '.join(headers))}"
        pieces = [(plural(len(headers), "header"), "plain"), (names, "dim")]
        yield OutlineLine((*path, "headers"), 1, pieces, headers_text(headers), is_open)
        for name, value in headers.items() if is_open else ():
            yield from _header_lines(lines, name, value, (*path, "headers", name))
    if message.is_cut:
        yield from lines.of_text(cut_notice(message), (*path, "cut"), 1, "warn")
    if has_body(message):
        yield from lines.of_body(message.body, (*path, "body"), 1)


def _header_lines(lines: JsonLines, name: str, value: str, path: Path) -> Iterator[OutlineLine]:
    label = f"{clean(name)}: "
    for number, line in enumerate(lines.of_text(value, path, 2, start=[(label, "blue")])):
        yield line._replace(pieces=[(" " * len(label), "plain"), *line.pieces[1:]]) if number else line


def cut_notice(message: CallMessage) -> str:
    """Say why the body of `message` is not whole."""
    size = f" of {filesize.decimal(message.full_size)}" if message.full_size else ""
    if message.attachment:
        kept = "only its start is shown" if has_body(message) else "it is not shown"
        return f"! The body{size} has been dropped from the history, or is still being redacted, so {kept}."
    if message.full_size:
        return f"! The body{size} is cut at “…”. --body-limit raises the limit."
    return "! The body is cut at “…”, because the recording holds only its start."


def has_body(message: CallMessage) -> bool:
    return bool(message.body != "")


def named_headers(message: CallMessage) -> dict[str, str]:
    """Return the headers without the request line and the status."""
    return {name: value for name, value in message.headers.items() if not name.startswith(":")}


def headers_text(headers: dict[str, str]) -> str:
    return "\n".join([f"{name}: {value}" for name, value in headers.items()])


def _is_refusal(message: CallMessage) -> bool:
    return message.headers.get(":status", "").startswith(("4", "5"))
