"""Quotes the words of a command that the user will paste into a shell."""

import re
import shlex
import sys
from collections.abc import Iterable

_PLAIN_WINDOWS_WORD = re.compile(r"[\w+=:./%-]+")


def join_words(words: Iterable[str]) -> str:
    """Return the command that consists of `words`, for this system's shells."""
    return " ".join(map(quote_word, words))


def quote_word(word: str) -> str:
    """Quote one word of a command for this system's shells."""
    return quote_windows_word(word) if sys.platform == "win32" else quote_posix_word(word)


def quote_posix_word(word: str) -> str:
    """Quote `word` for sh and fish. Backslashes stay outside single quotes, in which fish reads them as escapes."""
    return "\\\\".join([part and shlex.quote(part) for part in word.split("\\")]) or "''"


def quote_windows_word(word: str) -> str:
    """Quote `word` for cmd.exe, PowerShell and Git Bash, which all accept double quotes.

    The shells have no common way to escape a variable, so they still expand `%NAME%` or `$NAME`.
    """
    if _PLAIN_WINDOWS_WORD.fullmatch(word):
        return word
    escaped = re.sub(r'(\\+)(?="|\Z)', r"\1\1", word)  # backslashes are special only before a quote
    return '"' + escaped.replace('"', '""') + '"'
