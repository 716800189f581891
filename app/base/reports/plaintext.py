"""Writes text and JSON without control characters, so that users' data cannot send commands to a terminal."""

import json
import math
import sys
from contextlib import suppress
from typing import Any

from app.base.reports.glyphs import for_stream
from app.program import PROGRAM
from engine.base.printable import clean, escape_unprintable

MAX_ERROR_CHARACTERS = 2_000


def print_text(text: str, *, err: bool = False) -> None:
    """Print `text` on standard output, or on standard error if `err` is set.

    All command-line output goes through this function, because names and recordings can contain anything. It removes
    the effect of every control character except newline. A reader that needs ASCII gets ASCII.
    """
    import click  # imported late, so that the menu opens sooner

    text = "\n".join(map(clean, text.split("\n")))
    click.echo(for_stream(text, sys.stderr if err else sys.stdout), err=err)


def print_error(message: str) -> None:
    """Print `message` on standard error as one line, after the program's name. A failed write is ignored."""
    line = " ".join(message.split())
    if len(line) > MAX_ERROR_CHARACTERS:  # a message can quote a line of any length from a user's file
        half = MAX_ERROR_CHARACTERS // 2
        line = f"{line[:half]} … {line[-half:]}"
    with suppress(OSError):
        print_text(f"{PROGRAM}: {line}", err=True)


def to_json(data: Any, *, ascii_only: bool = False, indent: int | None = None) -> str:
    """Return `data` as JSON. Raises ValueError for NaN and infinity.

    Unprintable characters, such as control characters, bidirectional marks and lone surrogates, become `\\u` escapes.
    """
    text = json.dumps(data, indent=indent, allow_nan=False, ensure_ascii=ascii_only)
    return escape_unprintable(text, keep="\n")


def replace_non_finite(value: Any) -> Any:
    """Return `value` with NaN and infinity replaced by None, because JSON does not allow them."""
    match value:
        case float():
            return value if math.isfinite(value) else None
        case dict():
            return {key: replace_non_finite(item) for key, item in value.items()}
        case list() | tuple():
            return [replace_non_finite(item) for item in value]
    return value
