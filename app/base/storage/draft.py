"""The file system operations that put a new file in the place of an old one. `files.py` is the only user."""

from __future__ import annotations

import errno
import glob
import os
import stat
import time
import weakref
from contextlib import suppress
from io import FileIO
from pathlib import Path

from app.base.system.platforms import IS_BROWSER, IS_WINDOWS

OPEN_FILES = Path("/proc/self/fd")
"""On Linux, a file without a name can be linked through its entry in this folder."""
MAX_STEM_CHARACTERS = 40  # leaves room for a suffix within the 255 bytes of a file name
RETRY_DELAYS_S = (0.01, 0.02, 0.05, 0.1, 0.3)


class Draft:
    """A new file in the folder of `target`, which takes that name in one step. All methods raise OSError.

    Where the file system allows it, the draft has no name until then, so even a killed process leaves nothing behind.
    It has the owner and the permissions of the file that it will replace.
    """

    def __init__(self, target: Path) -> None:
        self.target = target
        self._temporary = _hidden_sibling(target, f"{os.urandom(4).hex()}.tmp")
        self._backup: Path | None = None
        self._remove_temporary = weakref.finalize(self, _remove, self._temporary)
        unnamed = _open_unnamed(target.parent)
        self._is_unnamed = unnamed is not None
        self.file = FileIO(self._temporary, "x") if unnamed is None else FileIO(unnamed, "w")
        self._identity = os.fstat(self.file.fileno())
        with suppress(OSError, AttributeError):  # a new file, or a system without owners and permissions
            _copy_access_rights(target.stat(), self.file.fileno())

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
        if self._is_unnamed:
            self._link_unnamed(self.target)
            return
        self.file.close()  # Windows cannot rename an open file.
        _add_name(self._temporary, self.target)
        self._remove_temporary()
        self.file = FileIO(self.target, "r+")

    def replace_target(self, *, keep_backup: bool = False) -> None:
        """Take the name `target`, even if it is in use."""
        if self._is_unnamed:
            self._link_unnamed(self._temporary)
        else:
            self.file.close()
        if keep_backup:
            backup = _hidden_sibling(self.target, "replaced")
            backup.unlink(missing_ok=True)  # left by a killed process
            with suppress(FileNotFoundError):
                _add_name(self.target, backup)
                self._backup = backup
        _replace(self._temporary, self.target)
        if not self._is_unnamed:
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

    def _link_unnamed(self, name: Path) -> None:
        descriptor = self.file.fileno()
        # Without `src_dir_fd`, which an absolute path ignores, Python would link the entry instead of the file.
        os.link(OPEN_FILES / str(descriptor), name, src_dir_fd=descriptor, follow_symlinks=True)


def remove_drafts(target: Path) -> None:
    """Remove the drafts of `target` that a killed process left on a file system without unnamed files."""
    for draft in target.parent.glob(f"{glob.escape(_hidden_sibling(target, '').name)}{'[0-9a-f]' * 8}.tmp"):
        _remove(draft)


def _hidden_sibling(target: Path, suffix: str) -> Path:
    name = target.name
    if len(name) > MAX_STEM_CHARACTERS:
        from zlib import crc32

        name = f"{name[:MAX_STEM_CHARACTERS]}-{crc32(os.fsencode(name)):08x}"
    return target.with_name(f".{name}.{suffix}")


def _open_unnamed(folder: Path) -> int | None:
    """Return the descriptor of a new file without a name, or None if `folder` cannot hold one."""
    if hasattr(os, "O_TMPFILE") and not IS_BROWSER and os.path.isdir(OPEN_FILES):  # noqa: PTH112 - never raises
        with suppress(OSError):
            return os.open(folder, os.O_TMPFILE | os.O_WRONLY, 0o666)
    return None


def _copy_access_rights(old: os.stat_result, descriptor: int) -> None:
    for owner, group in ((-1, old.st_gid), (old.st_uid, -1)):
        with suppress(OSError):  # Only root can change the owner.
            os.fchown(descriptor, owner, group)
    os.fchmod(descriptor, stat.S_IMODE(old.st_mode))


def _add_name(file: Path, name: Path) -> None:
    """Link `file` as `name`, or rename it where links are not supported. Raises FileExistsError if `name` is in use."""
    try:
        os.link(file, name)
    except (OSError, AttributeError):  # A browser has no `os.link`.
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
