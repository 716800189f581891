"""Repeats a search at every level of escaping, and maps the results back to the original text.

JSON inside a JSON string has `\\"` for a quote, and one level deeper it has `\\\\\\"`. Decoding the escapes of the
whole text removes one level everywhere. That needs no parser, so the text may be prose, cut or malformed.
"""

import html
import re
from bisect import bisect_left
from collections.abc import Callable, Iterable
from functools import cached_property, lru_cache
from itertools import accumulate
from urllib.parse import unquote

from app.runs.real_programs.watch.redaction.spans import Span

MAX_LEVELS = 32  # a text with more is redacted as a whole

Search = Callable[[str], Iterable[Span]]

_BACKSLASH_ESCAPE = re.compile(r"(\\(?:[\"'\\/nrt]|u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w|u[0-9a-fA-F]{4}))")
_ENCODINGS = (  # a text that must occur, the sign that the encoding is in use, and its escapes
    ("\\", _BACKSLASH_ESCAPE, _BACKSLASH_ESCAPE),
    ("%", re.compile(r"%(?:2[257]|3[AaDd])"), re.compile(r"(%[0-7][0-9a-fA-F])")),
    ("&", re.compile(r"&(?:quot|lt|#34|#39|#x22|#x27);"), re.compile(r"(&(?:quot|apos|amp|lt|gt|#3[49]|#x2[27]);)")),
)
# A password may hold `%` by chance, so only a space and the bytes of a UTF-8 character count without another sign.
_PERCENT_ESCAPES = re.compile(r"(%20|%[C-F][0-9A-F](?:%[89AB][0-9A-F]){1,3})")
_WHITESPACE = {"n": "\n", "r": "\r", "t": "\t"}


def search_all_levels(text: str, search: Search, levels: int = MAX_LEVELS) -> list[Span]:
    """Return the spans that `search` finds in `text`, and in `text` with its escapes decoded any number of times."""
    found = [span for span in search(text) if span.end > span.start]
    spans = [span for span in found if not span.is_harmless_name]
    if (escape := _escape_in(text)) is None:
        return spans
    if not levels:
        return [Span(0, len(text))]
    decoded = _Decoded(_masked(text, found), escape)
    return spans + [decoded.original(span) for span in search_all_levels(decoded.text, search, levels - 1)]


def search_decoded(text: str, search: Search, levels: int = MAX_LEVELS) -> list[Span]:
    """Return the spans that `search` finds after all escapes in `text` are decoded, also those of a URL's path."""
    escape = _escape_in(text) or (_PERCENT_ESCAPES if "%" in text and _PERCENT_ESCAPES.search(text) else None)
    if escape is None or not levels:
        return list(search(text))
    decoded = _Decoded(text, escape)
    return [decoded.original(span) for span in search_decoded(decoded.text, search, levels - 1)]


def _escape_in(text: str) -> re.Pattern[str] | None:
    return next((escape for mark, sign, escape in _ENCODINGS if mark in text and sign.search(text)), None)


def _masked(text: str, spans: Iterable[Span]) -> str:
    """Overwrite exact `spans` and harmless names. With their escapes decoded, values would seem to end elsewhere."""
    pieces, position = [], 0
    for span in sorted(spans, key=lambda span: (span.start, span.end)):
        length = span.end - span.start
        if (span.is_exact or span.is_harmless_name) and span.start >= position and length >= 2:
            pieces += [text[position : span.start], "[".ljust(length - 1) + "]" if span.is_exact else "_" * length]
            position = span.end
    return "".join(pieces) + text[position:]


class _Decoded:
    """A `text` in which each match of `escape` is replaced by the one character that it stands for."""

    def __init__(self, original: str, escape: re.Pattern[str]) -> None:
        self._pieces = escape.split(original)  # plain text and escapes, alternately
        decoded = self._pieces.copy()
        decoded[1::2] = map(_decode, self._pieces[1::2])
        self.text = "".join(decoded)

    def original(self, span: Span) -> Span:
        """Return the span of the original text that corresponds to `span`."""
        quote = self._position(span.quote[0]), self._position(span.quote[1])
        return span._replace(start=self._position(span.start), end=self._position(span.end), quote=quote)

    def _position(self, position: int) -> int:
        return position + self._removed[bisect_left(self._escapes, position)]

    @cached_property
    def _escapes(self) -> list[int]:
        """The position in `text` of each decoded character."""
        return list(accumulate([len(plain) + 1 for plain in self._pieces[:-1:2]], initial=-1))[1:]

    @cached_property
    def _removed(self) -> list[int]:
        """The number of characters that the first n escapes have lost."""
        return list(accumulate([len(escape) - 1 for escape in self._pieces[1::2]], initial=0))


@lru_cache(maxsize=1024)
def _decode(escape: str) -> str:
    if escape[0] == "%":
        return unquote(escape)[0]
    if escape[0] == "&":
        return html.unescape(escape)
    if escape[1] == "u":
        return bytes.fromhex(escape.replace("\\u", "")).decode("utf-16-be", errors="replace")
    return _WHITESPACE.get(escape[1], escape[1])
