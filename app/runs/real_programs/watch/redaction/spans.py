"""The parts of a text that hold credentials, and their replacement."""

import re
from collections.abc import Iterable
from typing import Any, NamedTuple

REDACTED = "[redacted]"

_LINE_END = re.compile(r"\n|\\n")


class Span(NamedTuple):
    """The characters from `start` up to `end` hold a credential."""

    start: int
    end: int
    is_exact: bool = False
    """Whether quotes or brackets enclose it, so that decoding the text's escapes cannot move its end."""
    quote: tuple[int, int] = (0, 0)
    """The start and end of a quote in the text. It is put around the replacement, so that JSON stays valid."""
    value: Any = None
    """The credential as a JSON value, if it could be parsed."""
    name_distance: int = 0
    """The number of characters back to its name, if that may be far away, as the title of a column is."""
    is_harmless_name: bool = False
    """Whether it is instead a secret name without a credential, which deeper levels of escaping must ignore."""
    tag: str = ""
    """A hash that is equal for equal words. Only a long generated word has one."""


def password_span(text: str, start: int, end: int) -> Span:
    """Return the span of a password that its syntax marks. It has its value, so that later texts lose that too."""
    return Span(start, end, value=text[start:end])


def replace_spans(text: str, spans: Iterable[Span], start: int, end: int) -> str:
    """Return `text[start:end]` with one `REDACTED` in place of each group of overlapping `spans`.

    The number of lines follows if there are several, unless they are one JSON value. A whole word that overlaps no
    other span shows its tag, as in `[redacted-3fa9c1]`.
    """
    pieces: list[str] = []
    position = start
    for span in _merged(span for span in spans if span.end > start and span.start < end):
        quote = text[slice(*span.quote)] if span.start >= start else ""
        is_whole = start <= span.start and span.end <= end
        note = _line_count(text[span.start : span.end]) if is_whole and span.value is None else ""
        placeholder = f"[redacted-{span.tag}]" if span.tag and is_whole else REDACTED
        pieces += [text[position : span.start], quote, placeholder, note, quote]
        position = span.end
    return "".join(pieces) + text[position:end]


def _merged(spans: Iterable[Span]) -> list[Span]:
    merged: list[Span] = []
    for span in sorted(spans, key=lambda span: (span.start, -span.end, span.value is None)):
        if not merged or span.start > merged[-1].end:
            merged.append(span)
        else:
            merged[-1] = merged[-1]._replace(end=max(span.end, merged[-1].end), tag="")
    return merged


def _line_count(removed: str) -> str:
    count = _LINE_END.sub("\n", removed).strip("\\\r\n |>").count("\n") + 1
    return f" ({count} lines)" if count > 1 else ""
