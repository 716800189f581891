"""Syntax that the reader and the writer of recordings share.

docs/reference/recording-format.md specifies the format.
"""

from __future__ import annotations

import json
import os
from hashlib import blake2b
from typing import TYPE_CHECKING, Self

from engine.declarations.params import specs
from scenarios.inputs.text import MEGABYTE, FileType

if TYPE_CHECKING:
    from engine.base.commands.vocabulary import ScheduledCommand
    from engine.declarations.scenario import Scenario

RECORDING_FILE = FileType("recording", 500 * MEGABYTE)
MAX_ATTACHMENT_BYTES = 200 * MEGABYTE
"""The size of all `attachment` lines in a file, which must stay within the limit for reading it."""
FORMAT = 3
MAGIC = "swarmscope recording"
"""The first line, before the format version."""
CONTINUED = "continued"
"""The line of a `watch` recording that ends at the history limit."""
NOTHING_LATER = "later nothing"
MARK_WORDS = ("digest", "end")


class Checksum:
    """A running hash of a recording's lines.

    Comments, blank lines, indentation and line endings do not count, so a file survives editors and mail programs.
    Nor do the `program` and `source` lines, which describe the code and not the run.
    """

    def __init__(self) -> None:
        self._hasher = blake2b(digest_size=16)

    def add(self, line: str) -> None:
        """Include `line`, which must not be a `checksum` line."""
        if is_content(line) and not line.startswith(("program ", "source ")):
            self._hasher.update(line.strip().encode() + b"\n")

    def copy(self) -> Self:
        other = type(self)()
        other._hasher = self._hasher.copy()
        return other

    def __str__(self) -> str:
        return self._hasher.hexdigest()


def is_content(line: str) -> bool:
    """Return False for blank lines and comments."""
    stripped = line.strip()
    return bool(stripped) and not stripped.startswith("#")


def quote(value: str) -> str:
    """Return `value` as it is if it fits on a line unambiguously, and as a JSON string otherwise."""
    is_plain = value.isprintable() and value == value.strip() and not value.startswith('"')
    return value if is_plain else json.dumps(value)


def unquote(text: str) -> str:
    """Reverse `quote`."""
    if not text.startswith('"'):
        return text
    try:
        return str(json.loads(text))
    except ValueError:
        return text


def default_params(kind: type[Scenario]) -> dict[str, str]:
    """Return the default of each parameter of `kind`, as a recording stores it."""
    defaults = kind.Params()
    return {spec.name: str(getattr(defaults, spec.name)).strip() for spec in specs(kind.Params)}


def remove_executed(pending: list[ScheduledCommand], executed: str) -> None:
    """Remove the command `executed` from `pending`. A `cancel` command removes all."""
    if executed.endswith(" cancel"):
        pending.clear()
        return
    index = next((index for index, timed in enumerate(pending) if str(timed) == executed), None)
    if index is not None:
        del pending[index]


def split_branch_suffix(name: str) -> tuple[str, int]:
    """Split `FILE#2` into the file and the branch number, which is 1 for a name without one."""
    file, mark, number = name.rpartition("#")
    if not (mark and file) or os.path.lexists(name) or not (number.isascii() and number.isdigit() and len(number) < 10):
        return name, 1
    return file, int(number)
