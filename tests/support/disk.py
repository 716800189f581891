"""A disk that fails on request, for the tests of everything that writes files."""

import errno
import os
from contextlib import contextmanager
from io import FileIO
from itertools import count

import pytest


class FailingDisk:
    """Fails at operation number `first`. A failing write stores half of its data.

    With an `interruption`, that one operation raises it. Otherwise the disk is full from then on: every operation
    fails, except for renames and for writes that stay within a file's length.
    """

    def __init__(self, first, interruption=None):
        self._left = first
        self._interruption = interruption
        self.has_failed = False

    def check(self, *, needs_space):
        self._left -= 1
        if self._left == 0 or (self._left < 0 and needs_space and not self._interruption):
            self.has_failed = True
            raise self._interruption or OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    @contextmanager
    def installed(self):
        disk = self

        class File(FileIO):
            def write(self, data):
                room = os.fstat(self.fileno()).st_size - self.tell()
                try:
                    disk.check(needs_space=len(data) > room)
                except BaseException:
                    super().write(data[: len(data) // 2])
                    raise
                return super().write(data)

        def failing(function, *, needs_space):
            def call(*args, **options):
                self.check(needs_space=needs_space)
                return function(*args, **options)

            return call

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr("app.base.storage.files.FileIO", File)
            patch.setattr("app.base.storage.draft.FileIO", File)
            patch.setattr(os, "fsync", failing(os.fsync, needs_space=True))
            patch.setattr(os, "link", failing(os.link, needs_space=True))
            patch.setattr(os, "replace", failing(os.replace, needs_space=False))
            yield self


def failing_disks(interruption=None):
    """Yield a disk that fails at the first operation, then at the second, and so on, until one did not have to fail."""
    for first in count(1):
        disk = FailingDisk(first, interruption)
        yield disk
        if not disk.has_failed:
            assert first > 1, "nothing was written through app.base.storage.files"
            return


@contextmanager
def file_size_limit(size):
    """Make the kernel refuse writes beyond `size` bytes, as `ulimit -f` does. The block must not print."""
    import resource  # POSIX only

    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)


def contents(folder):
    """Return every file below `folder`, including hidden ones, by its relative name."""
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
