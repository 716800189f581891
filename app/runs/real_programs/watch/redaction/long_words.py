"""Finds the long generated words, which are hidden in every text, and gives equal words the same tag."""

import hashlib
import re
from bisect import bisect_left
from collections.abc import Collection, Iterator

from app.runs.real_programs.watch.redaction.escapes import search_decoded
from app.runs.real_programs.watch.redaction.generated import find_generated_words, letter_points
from app.runs.real_programs.watch.redaction.names import SecretNames
from app.runs.real_programs.watch.redaction.passwords import find_passwords
from app.runs.real_programs.watch.redaction.spans import Span

MIN_LONG_WORD_CHARS = 16  # many product codes and personal names look generated, but are shorter
TAG_BYTES = 3

_PUNCTUATION = "!#*?@_~-"  # around a word, as in Markdown or at the end of a sentence
_NAMED_VALUE = re.compile(  # The lookahead lets a value hold further names.
    r"""(?<![\w.-])([\w.-]++)["']? *+[:=]\s*+(?=(\[[^\[\]]*+\]|"[^"]*+"|'[^']*+'|[^\s,;&"'\[{]{1,200}))"""
)


class LongWords:
    """The `key` of the tags is never recorded, so that a word cannot be guessed from its tag."""

    def __init__(self, names: SecretNames, key: bytes) -> None:
        self._names = names
        self._key = key

    def find(self, text: str, keep: Collection[str] = ()) -> list[Span]:
        """Return the long generated words in `text`, except those inside one of `keep` or under an exempt name."""
        for kept in keep:
            if len(kept) >= MIN_LONG_WORD_CHARS:
                text = text.replace(kept, " " * len(kept))
        return search_decoded(text, self._search) if len(text) >= MIN_LONG_WORD_CHARS else []

    def _search(self, text: str) -> Iterator[Span]:
        text = self._without_exempt_values(text)
        for span in _find_words(text):
            word = text[span.start : span.end].strip(_PUNCTUATION)
            yield span._replace(tag=hashlib.blake2b(word.encode(), digest_size=TAG_BYTES, key=self._key).hexdigest())

    def _without_exempt_values(self, text: str) -> str:
        """Overwrite the values in `NAME=VALUE` and `"NAME": VALUE` with spaces, if the name is exempt."""
        if not self._names.has_exemptions:
            return text
        pieces, position = [], 0
        for found in _NAMED_VALUE.finditer(text):
            if found.start() >= position and self._names.is_exempt(found[1]):
                pieces += [text[position : found.start(2)], " " * len(found[2])]
                position = found.end(2)
        return "".join(pieces) + text[position:]


def _find_words(text: str) -> list[Span]:
    """Return the long words and the passwords in `text`. An id with ordinary text around it is not a password."""
    words = list(find_generated_words(text, min_chars=MIN_LONG_WORD_CHARS))
    words.sort(key=lambda word: word.start)
    starts = [word.start for word in words]
    passwords, replaced = [], set()
    for password in find_passwords(text):
        inside = words[bisect_left(starts, password.start) : bisect_left(starts, password.end)]
        edges = [password.start, *[edge for word in inside for edge in (word.start, word.end)], password.end]
        around = " ".join([text[start:end] for start, end in zip(edges[::2], edges[1::2], strict=True)])
        if not inside or letter_points(around) > 0:
            passwords.append(password)
            replaced.update(inside)
    return [*[word for word in words if word not in replaced], *passwords]
