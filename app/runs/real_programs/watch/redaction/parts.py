"""Reads the parts of a message as one text. An agent may put each token of a model in a part of its own."""

import re
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate
from typing import Any, NamedTuple

from app.runs.real_programs.watch.redaction.escapes import Search
from app.runs.real_programs.watch.redaction.spans import Span

MAX_DEPTH = 100

_TEXT_MEMBERS = ("text", "content", "message")  # of A2A parts, ACP parts and MCP progress notifications
_HOLDERS = frozenset(  # the members that lead to parts
    (
        *("params", "result", "structuredContent"),  # JSON-RPC and MCP
        *("task", "tasks", "status", "statusUpdate", "message", "history"),  # A2A
        *("artifact", "artifacts", "artifactUpdate"),
        *("run", "input", "output"),  # ACP
    )
)
_QUOTED_PARTS = re.compile(r"parts[\"']?\s*+[:={]")
_STRINGS = "|".join(quote + "(" + rf"(?:[^{quote}\\]++|\\.)*+" + ")" + quote for quote in "\"'")
_QUOTED_TEXT = re.compile(rf"(?:text|content)[\"']?\s*+[:=]\s*+(?:{_STRINGS})")


class TextPart(NamedTuple):
    """The `text` of the member `name` of the object `holder`."""

    holder: dict[str, Any]
    name: str
    text: str
    artifact: str  # its id, if the part belongs to one


class SearchedPart(NamedTuple):
    """A `text`, and what a search has found in it when it was joined to its neighbours."""

    text: str
    end: int  # of what may be shown; the search has not reached the rest
    credentials: Sequence[Span] = ()
    long_words: Sequence[Span] = ()
    log_words: Sequence[Span] = ()


class _Place(NamedTuple):
    """Where a value lies in a message."""

    is_in_parts: bool
    author: str = "agent"  # or `user` or `artifact`
    artifact: str = ""
    is_status: bool = False


def find_sequences(message: Any, *, is_streamed: bool) -> list[tuple[str, list[TextPart]]]:
    """Return each sequence of parts that forms one text, after the name of its source, such as `text artifact`.

    The message of a task's status continues its history, so it comes last. In an event of a stream, every text counts.
    """
    sequences: dict[tuple[bool, str], list[TextPart]] = defaultdict(list)

    def visit(item: Any, place: _Place, depth: int) -> None:
        if depth > MAX_DEPTH:
            return
        if isinstance(item, list):
            for one in item:
                visit(one, place, depth + 1)
        elif isinstance(item, dict):
            if isinstance(artifact := item.get("artifactId"), str):
                place = place._replace(author="artifact", artifact=artifact)
            elif item.get("role") in ("user", "ROLE_USER"):
                place = place._replace(author="user")
            for name, value in item.items():
                if isinstance(value, str):
                    if place.is_in_parts and name in _TEXT_MEMBERS:
                        part = TextPart(item, name, value, place.artifact)
                        sequences[place.is_status, f"{name} {place.author}"].append(part)
                elif name == "parts" or (name == "content" and "messageId" in item):  # as in A2A 0.3 without JSON-RPC
                    visit(value, place._replace(is_in_parts=True), depth + 1)
                elif place.is_in_parts or name in _HOLDERS:
                    visit(value, place._replace(is_status=True) if name == "status" else place, depth + 1)

    visit(message, _Place(is_in_parts=is_streamed), 0)
    return [(source, parts) for (_, source), parts in sorted(sequences.items(), key=lambda item: item[0])]


def starts_of(texts: Iterable[str], first: int = 0) -> list[int]:
    """Return the position of each of the joined `texts`, and then their end."""
    return list(accumulate(map(len, texts), initial=first))


def divide_spans(spans: Iterable[Span], starts: Sequence[int]) -> dict[int, list[Span]]:
    """Divide the `spans` of a joined text among its parts. Return them by index, with positions inside each part."""
    divided: dict[int, list[Span]] = defaultdict(list)
    for span in spans:
        index = max(0, bisect_right(starts, span.start) - 1)
        while index + 1 < len(starts) and starts[index] < span.end:
            start, end = max(span.start, starts[index]), min(span.end, starts[index + 1])
            if start < end:
                divided[index].append(Span(start - starts[index], end - starts[index]))
            index += 1
    return divided


def find_in_quoted_parts(text: str, search: Search) -> Iterator[Span]:
    """Yield what `search` finds in the joined parts of a message that `text` quotes, as JSON or as a repr."""
    opening = _QUOTED_PARTS.search(text)
    strings = list(_QUOTED_TEXT.finditer(text, opening.end())) if opening else []
    if len(strings) < 2:
        return
    places = [found.span(found.lastindex or 0) for found in strings]
    texts = [text[start:end] for start, end in places]
    for index, spans in divide_spans(search("".join(texts)), starts_of(texts)).items():
        offset = places[index][0]
        yield from (Span(offset + span.start, offset + span.end) for span in spans)
