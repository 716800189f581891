"""The file system operations that put a new file in the place of an old one. `files.py` is the only user."""

import errno
import glob
import os
import stat
import time
import weakref
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from io import FileIO
from pathlib import Path

from app.base.system.platforms import IS_WINDOWS

PRIVATE_MODE = 0o600
DEFAULT_MODE = 0o666  # before the umask
MAX_STEM_CHARACTERS = 40  # leaves room for a suffix within the 255 bytes of a file name
RETRY_DELAYS_S = (0.01, 0.02, 0.05, 0.1, 0.3)


class Draft:
    """A new file in the folder of `target`, which takes that name in one step. All methods raise OSError.

    Until then, it has a hidden name. It has the owner and the permissions of the file that it will replace, but only
    the owner can open a `private` one.
    """

    def __init__(self, target: Path, *, private: bool = False) -> None:
        self.target = target
        self._temporary = _hidden_sibling(target, f"{os.urandom(4).hex()}.tmp")
        self._backup: Path | None = None
        self._remove_temporary = weakref.finalize(self, _remove, self._temporary)
        mode = PRIVATE_MODE if private or target.exists() else DEFAULT_MODE  # The old file may be private.
        self.file = FileIO(self._temporary, "x", opener=partial(os.open, mode=mode))
        self._identity = os.fstat(self.file.fileno())
        with suppress(OSError, AttributeError):  # a new file, or a system without owners and permissions
            old = target.stat()
            _copy_owner(old, self.file.fileno())
            os.fchmod(self.file.fileno(), PRIVATE_MODE if private else stat.S_IMODE(old.st_mode))

    @property
    def is_in_place(self) -> bool:
        """Whether `target` is this file. Another process may have replaced it since."""
        try:
            return os.path.samestat(self.target.lstat(), self._identity)
        except OSError:
            return False

    @property
    def has_backup(self) -> bool:
        """Whether `restore_backup` can bring a replaced file back."""
        return self._backup is not None

    def create_target(self) -> None:
        """Take the name `target`. Raises FileExistsError if it is in use."""
        with self._closed():
            _add_name(self._temporary, self.target)
            self._remove_temporary()

    def replace_target(self, *, keep_backup: bool = False) -> None:
        """Take the name `target`, even if it is in use."""
        if keep_backup:
            backup = _hidden_sibling(self.target, "replaced")
            backup.unlink(missing_ok=True)  # left by a killed process
            with suppress(FileNotFoundError):
                _add_name(self.target, backup)
                self._backup = backup
        with self._closed():
            _replace(self._temporary, self.target)

    @contextmanager
    def _closed(self) -> Iterator[None]:
        """Close the file while the block renames it, as Windows requires. It is open again even if that fails."""
        self.file.close()
        try:
            yield
        except BaseException:
            with suppress(OSError):
                self.file = FileIO(self._temporary, "r+")
            raise
        self.file = FileIO(self.target, "r+")

    def add_name(self, name: Path) -> None:
        """Give `target` a second name, or else rename it. Raises FileExistsError if `name` is in use."""
        _add_name(self.target, name)

    def restore_backup(self, new_name: Path | None) -> None:
        """Give the replaced file its name back. This file moves to `new_name`, or is removed if that is None."""
        assert self._backup is not None
        backup, self._backup = self._backup, None
        if not self.is_in_place and os.path.lexists(self.target):
            _remove(backup)
            return
        if new_name is not None:
            with suppress(OSError):
                _add_name(self.target, new_name)
        _replace(backup, self.target)

    def remove_backup(self) -> None:
        """Delete the replaced file."""
        if self._backup is not None:
            _remove(self._backup)
            self._backup = None

    def close(self) -> None:
        """Close the file. It disappears unless it has taken the name `target`."""
        with suppress(OSError):
            self.file.close()
        self._remove_temporary()


def remove_drafts(target: Path) -> None:
    """Remove the drafts of `target` that a killed process has left."""
    for draft in target.parent.glob(f"{glob.escape(_hidden_sibling(target, '').name)}{'[0-9a-f]' * 8}.tmp"):
        _remove(draft)


def _hidden_sibling(target: Path, suffix: str) -> Path:
    name = target.name
    if len(name) > MAX_STEM_CHARACTERS:
        from zlib import crc32

        name = f"{name[:MAX_STEM_CHARACTERS]}-{crc32(os.fsencode(name)):08x}"
    return target.with_name(f".{name}.{suffix}")


def _copy_owner(old: os.stat_result, descriptor: int) -> None:
    for owner, group in ((-1, old.st_gid), (old.st_uid, -1)):
        with suppress(OSError):  # Only root can change the owner.
            os.fchown(descriptor, owner, group)


def _add_name(file: Path, name: Path) -> None:
    """Link `file` as `name`, or rename it where links are not supported. Raises FileExistsError if `name` is in use."""
    try:
        os.link(file, name)
    except OSError, AttributeError:  # A browser has no `os.link`.
        if os.path.lexists(name):
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), str(name)) from None
        file.rename(name)


def _replace(file: Path, target: Path) -> None:
    """Rename `file` to `target`. Windows refuses while either is open, for example in a virus scanner, so retry."""
    for delay in RETRY_DELAYS_S if IS_WINDOWS else ():
        with suppress(PermissionError):
            file.replace(target)
            return
        time.sleep(delay)
    file.replace(target)


def _remove(file: Path) -> None:
    with suppress(OSError):
        file.unlink()
