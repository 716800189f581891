"""Limits the files that a user can name. A visitor in a browser may name only a few, a link or an exercise none."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import NamedTuple

from engine.base.errors import FileError

REFUSAL = (
    "the browser cannot open files by name; use Swarmscope in a terminal"
    if sys.platform == "emscripten"
    else "visitors cannot open files on the server"
)


class VisitorFiles(NamedTuple):
    """The files that a visitor may use. All paths are absolute and free of symbolic links."""

    folder: Path
    """The visitor's private temporary folder."""
    shared: frozenset[Path]
    """The scenario file and the input files that the operator named. They are read-only."""
    listed_scenarios: tuple[str, ...] = ()
    """The shared scenario files that the menu lists."""

    def can_read(self, resolved: Path) -> bool:
        return resolved in self.shared or resolved.is_relative_to(self.folder)


_visitor_files: VisitorFiles | None = None
_refuses_all: ContextVar[str] = ContextVar("refuses_all", default="")


def restrict_to(files: VisitorFiles) -> None:
    """Refuse all other files from now on."""
    global _visitor_files
    _visitor_files = files


@contextmanager
def refusing_all_files(subject: str = "a link") -> Iterator[None]:
    """Refuse every file of `subject` within the block. A scenario may open one merely to read its parameters."""
    token = _refuses_all.set(subject)
    try:
        yield
    finally:
        _refuses_all.reset(token)


def is_visitor() -> bool:
    """Return whether this process works for a visitor of `swarmscope serve` or of the static site."""
    return _visitor_files is not None


def listed_scenarios() -> tuple[str, ...]:
    """Return the scenario files that the menu lists beside the built-in scenarios."""
    return () if _visitor_files is None else _visitor_files.listed_scenarios


def check_readable(name: str | Path) -> None:
    """Raise FileError if `name` may not be read. The message does not depend on whether the file exists."""
    if subject := _refuses_all.get():
        raise FileError(f"{name} cannot be read: {subject} may not name a file")
    if _visitor_files is None:
        return
    resolved = _resolve(name)
    if resolved is None or not _visitor_files.can_read(resolved):
        raise FileError(f"{name} cannot be read: {REFUSAL}")


def check_runnable(name: str | Path) -> None:
    """Raise FileError if a visitor may not run the Python file `name`. Only the operator's files may run."""
    if _visitor_files is not None and _resolve(name) not in _visitor_files.shared:
        raise FileError(f"{name} cannot be run: {REFUSAL}")


def _resolve(name: str | Path) -> Path | None:
    if str(name).startswith("~"):  # expanding it would reveal which accounts exist
        return None
    try:
        return Path(name).resolve()
    except OSError, RuntimeError, ValueError:  # a loop of symbolic links, or a NUL
        return None
