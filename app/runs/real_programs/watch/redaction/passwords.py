"""Finds generated passwords with brackets and other punctuation, which divides them into short words.

Code has such punctuation too, so only a whole value counts: a quoted string, or all that stands between two spaces.
"""

import re
from collections.abc import Iterator

from app.runs.real_programs.watch.redaction.generated import letter_points
from app.runs.real_programs.watch.redaction.spans import Span

MIN_CHARS, MAX_CHARS = 16, 128
MIN_DISTINCT_CHARS = 11  # among the first 16; patterns and formats repeat their symbols

_TOKEN = re.compile(rf"[!-~]{{{MIN_CHARS},}}")
_SYMBOL = re.compile(r"[^\w./:@,+%=-]")  # any that names, paths and addresses lack
_PATH_OR_URL = re.compile(r"^/[a-z]{3}|://")
_STRING = re.compile(r"(?<![^:=,(\[{])(?P<quote>[\"'`])(?P<value>.{0,128}?)(?P=quote)(?![^:,;.)\]}])")
_NAME = re.compile(rf"[\w.-]+=(?=.{{{MIN_CHARS}}})")


def find_passwords(text: str) -> Iterator[Span]:
    """Yield the values in `text` that look like generated passwords with punctuation."""
    for token in _TOKEN.finditer(text):
        if _SYMBOL.search(token[0]):
            for start, end in _values_in(token[0]):
                if _is_password(token[0][start:end]):
                    yield Span(token.start() + start, token.start() + end)


def _is_password(value: str) -> bool:
    """Return whether `value` has varied symbols, small letters and capitals, which do not form words."""
    if not (MIN_CHARS <= len(value) <= MAX_CHARS and _SYMBOL.search(value)) or _PATH_OR_URL.search(value):
        return False
    is_varied = len(set(value[:MIN_CHARS])) >= MIN_DISTINCT_CHARS and value not in (value.lower(), value.upper())
    return is_varied and letter_points(value) > 0


def _values_in(token: str) -> list[tuple[int, int]]:
    """Return the start and the end of each string in `token`, or else those of the value in `NAME=VALUE` or `VALUE`."""
    if strings := [string.span("value") for string in _STRING.finditer(token)]:
        return strings
    name = _NAME.match(token)
    return [(name.end() if name else 0, len(token))]
