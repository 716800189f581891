"""Sanitizes text, so that a terminal displays it and never interprets it as control sequences."""

import json
import re
from functools import lru_cache
from unicodedata import category

_ESCAPE_SEQUENCE = re.compile(
    r"""\x1b(?:
        \[[0-?]*[ -/]*(?:[@-~]|\Z)          # a colour or a cursor movement, which a length limit may have cut
      | \][^\x07\x1b\n]*(?:\x07|\x1b\\)     # a link or a window title
      | [()][0-~]                           # a character set, which `tput sgr0` selects
    )""",
    re.VERBOSE,
)
_JOINERS = "\u200c\u200d"  # the zero-width non-joiner and joiner, as in Persian words and emoji


@lru_cache(maxsize=4096)
def clean(text: str) -> str:
    """Replace the unprintable characters of `text`: whitespace by a space, and all others by U+FFFD.

    This covers control characters, line ends, invisible marks, lone surrogates and bidirectional overrides.
    """
    if text.isprintable():
        return text
    return "".join(map(_replace_unprintable, text))


def clean_command(command: str) -> str:
    """Like `clean`, but keep the spaces and joiners of all scripts, which a file name in `command` may contain."""
    return "".join([one if category(one) == "Zs" or one in _JOINERS else clean(one) for one in command])


def strip_escape_sequences(text: str) -> str:
    """Remove the colours and other terminal escape sequences from a program's log."""
    return _ESCAPE_SEQUENCE.sub("", text)


def escape_unprintable(text: str, keep: str = "") -> str:
    """Write the unprintable characters of `text`, except those in `keep`, as JSON escapes such as `\\u001b`."""
    if text.isprintable():
        return text
    unprintable = [character for character in set(text) if not character.isprintable() and character not in keep]
    return text.translate({ord(character): _json_escape(character) for character in unprintable})


def _json_escape(character: str) -> str:
    return "\\u007f" if character == "\x7f" else json.dumps(character)[1:-1]


def _replace_unprintable(character: str) -> str:
    if character.isprintable():
        return character
    return " " if character.isspace() else "�"
