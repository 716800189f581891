"""Shows the lines in which a retry differs from its first attempt."""

from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher

from engine.base.plural import plural
from engine.base.viewdata.main_view import CallMessage, CallRow
from widgets.call.json_lines import Folds, OutlineLine, Path
from widgets.call.outline import heading, message_lines, summary
from widgets.kit.glyphs import OMITTED

CONTEXT_LINES = 4  # equal lines that are shown before and after a difference
MIN_HIDDEN_LINES = 12
MAX_MATCHED_LINES = 2_000  # matching takes quadratic time, so more lines are all shown as different
FIRST, RETRY = "-", "+"
_INKS = {FIRST: "bad", RETRY: "good"}


def comparison(first: CallRow, retry: CallRow, width: int) -> Iterator[tuple[str, OutlineLine]]:
    """Yield the lines of both calls, each after its sign. The last messages with the same title are compared."""
    for sign, row, name in ((FIRST, first, "first attempt"), (RETRY, retry, "this attempt ")):
        yield sign, OutlineLine((), 0, [(f"{name}  ", _INKS[sign]), *summary(row)], row)
    old, new = ({message.title: message for message in row.messages} for row in (first, retry))
    for title in old | new:
        sides = ((FIRST, old.get(title), first), (RETRY, new.get(title), retry))
        headings = [
            (sign, OutlineLine((title,), 0, heading(message, row.start), message))
            for sign, message, row in sides
            if message
        ]
        is_same = len(headings) == 2 and headings[0][1].pieces == headings[1][1].pieces
        yield from [(" ", headings[1][1])] if is_same else headings
        yield from _differences(_lines(old.get(title), width), _lines(new.get(title), width), (title, "equal"))


def _lines(message: CallMessage | None, width: int) -> list[OutlineLine]:
    lines = message_lines(message, (message.title,), Folds(default=True), width) if message else ()
    return [line._replace(is_open=None) for line in lines]


def _differences(old: list[OutlineLine], new: list[OutlineLine], path: Path) -> Iterator[tuple[str, OutlineLine]]:
    for is_equal, old_part, new_part in _blocks(old, new):
        if not is_equal:
            yield from _changed(FIRST, old_part)
            yield from _changed(RETRY, new_part)
            continue
        hidden = len(new_part) - 2 * CONTEXT_LINES
        if hidden >= MIN_HIDDEN_LINES:
            gap = OutlineLine(path, 1, [(f"{OMITTED} {plural(hidden, 'equal line')}", "faint")], "")
            new_part = [*new_part[:CONTEXT_LINES], gap, *new_part[-CONTEXT_LINES:]]
        for line in new_part:
            yield " ", line._replace(pieces=[(text, "dim") for text, _ in line.pieces])


def _blocks(
    old: list[OutlineLine], new: list[OutlineLine]
) -> Iterator[tuple[bool, list[OutlineLine], list[OutlineLine]]]:
    """Yield (whether they are equal, old lines, new lines) for each stretch of the two."""
    a, b = ([(line.depth, "".join([text for text, _ in line.pieces])) for line in lines] for lines in (old, new))
    head = _common_length(a, b)
    tail = _common_length(a[head:][::-1], b[head:][::-1])
    old_end, new_end = len(a) - tail, len(b) - tail
    yield True, old[:head], new[:head]
    if max(old_end, new_end) - head > MAX_MATCHED_LINES:
        yield False, old[head:old_end], new[head:new_end]
    else:
        for tag, i, j, k, m in SequenceMatcher(None, a[head:old_end], b[head:new_end]).get_opcodes():
            yield tag == "equal", old[head + i : head + j], new[head + k : head + m]
    yield True, old[old_end:], new[new_end:]


def _common_length(a: Sequence[object], b: Sequence[object]) -> int:
    pairs = zip(a, b, strict=False)
    return next((index for index, (one, other) in enumerate(pairs) if one != other), min(len(a), len(b)))


def _changed(sign: str, lines: list[OutlineLine]) -> Iterator[tuple[str, OutlineLine]]:
    for line in lines:
        yield sign, line._replace(pieces=[(text, _INKS[sign]) for text, _ in line.pieces])
