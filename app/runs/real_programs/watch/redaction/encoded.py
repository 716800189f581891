"""Finds Base64 whose decoded text holds a credential."""

import re
from base64 import b64decode
from collections.abc import Iterator

from app.runs.real_programs.watch.redaction.escapes import Search, search_all_levels
from app.runs.real_programs.watch.redaction.spans import Span

MAX_DECODED_LEVELS = 8  # of escaping inside the decoded text

_DIGIT = "[A-Za-z0-9+/_-]"
_NEXT_LINE = rf"(?<={_DIGIT}{{40}})\r?\n *+{_DIGIT}++(?![ :]|=[^=\s\"'\\])"
_BASE64 = re.compile(rf"(?<!{_DIGIT})({_DIGIT}{{12,}}+(?:{_NEXT_LINE})*+)={{0,2}}")
_TO_STANDARD_ALPHABET = str.maketrans("-_", "+/")
_SAMPLE_CHARS = 40
_BINARY = re.compile(r"[\x00-\x08\x0e-\x1a\ufffd]")


def find_encoded(text: str, search: Search) -> Iterator[Span]:
    """Yield each Base64 value in `text` in which `search` finds a credential.

    The value needs no declaration such as `"encoding": "base64"`, which may follow it and be cut off.
    """
    for found in _BASE64.finditer(text):
        is_text = not _BINARY.search(_decode(found[1][:_SAMPLE_CHARS])[:-1])  # its last character may be cut
        if is_text and search_all_levels(_decode("".join(found[1].split())), search, MAX_DECODED_LEVELS):
            yield Span(*found.span())


def _decode(digits: str) -> str:
    whole = digits[:-1] if len(digits) % 4 == 1 else digits
    return b64decode(whole.translate(_TO_STANDARD_ALPHABET) + "==").decode(errors="replace")
