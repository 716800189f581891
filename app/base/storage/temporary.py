"""Temporary folders, with a clear error where none can be created."""

from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from app.base.storage.files import FileError
from app.program import PROGRAM


def temporary_folder(fallback: Path | None = None) -> TemporaryDirectory[str]:
    """Create a folder in the system's temporary folder or, if that fails, in `fallback`. Raises FileError."""
    with suppress(OSError):
        return TemporaryDirectory(prefix=f"{PROGRAM}-")
    if fallback is not None:
        with suppress(OSError):
            return TemporaryDirectory(prefix=f".{PROGRAM}-", dir=fallback)
    raise FileError("cannot create a temporary folder; set TMPDIR to a writable folder")
