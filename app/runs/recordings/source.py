"""Hashes of scenario source code.

The hash of a user's scenario file decides whether a recording may run that file (see `trust`). The hash of the built-in
scenarios never causes a refusal: it only lets a long recording open without a full replay when nothing has changed.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from functools import cache
from hashlib import blake2b
from typing import TYPE_CHECKING

from engine.base.module_names import ROOT
from engine.declarations.authoring import SOURCE

if TYPE_CHECKING:
    from engine.declarations.scenario import Scenario

STORED_HASH = ROOT / "engine" / "source-hash.txt"
"""Exists only in the wheel, whose imports differ from the checkout's, and in a static site, which has bytecode."""


def hash_source(kind: type[Scenario]) -> str:
    """Return the hash of the user's file that defines `kind`, or of the engine and all built-in scenarios."""
    loaded: bytes | None = getattr(sys.modules[kind.__module__], SOURCE, None)  # The file may have changed since.
    return built_in_source_hash() if loaded is None else hash_of_file(loaded)


def hash_of_file(code: bytes, name: str = "") -> str:
    """Return the hash of a scenario file that contains `code`."""
    return _hash([(name, code)])


def is_same_source(code: bytes, names: Iterable[str], recorded: str) -> bool:
    """Return whether a scenario file containing `code` has the hash `recorded`.

    Early releases included the file name in the hash, so each of `names` is tried too.
    """
    return any(hash_of_file(code, name) == recorded for name in ("", *names))


@cache
def built_in_source_hash() -> str:
    """Return the hash of the engine and all built-in scenarios."""
    if STORED_HASH.is_file():
        return STORED_HASH.read_text(encoding="ascii")
    sources = []
    for folder in (ROOT / "engine", ROOT / "scenarios"):
        sources += [(file.relative_to(folder).as_posix(), file.read_bytes()) for file in folder.rglob("*.py")]
    return _hash(sorted(sources))


def _hash(sources: Iterable[tuple[str, bytes]]) -> str:
    """Hash (name, contents) pairs, ignoring the difference between LF and CRLF."""
    hasher = blake2b(digest_size=16)
    for name, source in sources:
        hasher.update(os.fsencode(name) + b"\0" + source.replace(b"\r\n", b"\n") + b"\0")
    return hasher.hexdigest()
