"""The WASI functions for file descriptors and paths. Their names and arguments are those of the specification."""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import count
from pathlib import Path
from struct import Struct

from app.runs.real_programs.virtual.guest.wasi.descriptors import (
    Descriptor,
    OpenDirectory,
    OpenFile,
    check_file_size,
    file_type,
)
from app.runs.real_programs.virtual.guest.wasi.file_times import FileTimes
from app.runs.real_programs.virtual.guest.wasi.memory import U32, U64, LinearMemory, os_error

PREOPENED = 3  # the descriptor of the node's folder
ROOT_NAME = b"/"
MAX_DESCRIPTORS = 200
CREATE, MUST_BE_DIRECTORY, EXCLUSIVE, TRUNCATE = 1, 2, 4, 8
RIGHT_TO_READ, RIGHT_TO_WRITE, ALL_RIGHTS = 1 << 1, 1 << 6, (1 << 30) - 1
_OPEN_FLAGS = {CREATE: os.O_CREAT, EXCLUSIVE: os.O_EXCL, TRUNCATE: os.O_TRUNC}
_FDSTAT, _PRESTAT = Struct("<BxH4xQQ"), Struct("<B3xI")
_FILESTAT, _DIRENT = Struct("<QQB7xQQQQQ"), Struct("<QQIB3x")


class FileFunctions:
    """Gives a module the standard `streams`, and `folder` as its root directory. Raises OSError.

    Files get their times from `clock` (ns), and directories are sorted, so that nothing depends on the real system.
    """

    def __init__(
        self, memory: LinearMemory, streams: Sequence[Descriptor], folder: Path, clock: Callable[[], int]
    ) -> None:
        self.is_redirected = False  # whether the module has closed or moved a standard stream
        self._memory = memory
        self._root = OpenDirectory(folder.resolve(), folder.resolve())
        self._temporary = self._root.path / "tmp"
        self._descriptors: dict[int, Descriptor] = dict(enumerate([*streams, self._root]))
        self._inodes: dict[int, int] = {}  # by the system's number, in the order in which the module saw them
        self._times = FileTimes(clock)
        self._times.touch(self._root.path)

    def descriptor(self, fd: int) -> Descriptor:
        try:
            return self._descriptors[fd]
        except KeyError:
            raise os_error(errno.EBADF) from None

    def _file(self, fd: int) -> int:
        """Return the system's descriptor of the regular file `fd`."""
        file = self.descriptor(fd)
        if not isinstance(file, OpenFile):
            raise os_error(errno.EISDIR if isinstance(file, OpenDirectory) else errno.ESPIPE)
        return file.number

    def _directory(self, fd: int) -> OpenDirectory:
        directory = self.descriptor(fd)
        if not isinstance(directory, OpenDirectory):
            raise os_error(errno.ENOTDIR)
        return directory

    def _path(self, fd: int, address: int, length: int, *, must_exist: bool = False) -> Path:
        """Return the system's path. /tmp is created on first use, so that the folder of other modules stays empty."""
        path = self._directory(fd).resolve(self._memory.text(address, length))
        if path.is_relative_to(self._temporary) and (must_exist or path != self._temporary):
            with suppress(FileExistsError):
                self._temporary.mkdir()
                self._times.create(self._temporary)
        return path

    def _entry(self, fd: int, address: int, length: int) -> Path:
        """Return a path that may be removed or replaced, which the folder itself may not."""
        path = self._path(fd, address, length)
        if path == self._root.path:
            raise os_error(errno.EBUSY)
        return path

    # Reading and writing

    def fd_read(self, fd: int, buffers: int, buffer_count: int, result: int) -> None:
        targets = list(self._memory.buffers(buffers, buffer_count))
        self._scatter(self.descriptor(fd).read(_total_size(targets)), targets, result)

    def fd_pread(self, fd: int, buffers: int, buffer_count: int, offset: int, result: int) -> None:
        targets = list(self._memory.buffers(buffers, buffer_count))
        self._scatter(os.pread(self._file(fd), _total_size(targets), offset), targets, result)

    def _scatter(self, data: bytes, targets: Sequence[memoryview], result: int) -> None:
        self._memory.store(result, U32, len(data))
        for target in targets:
            part, data = data[: len(target)], data[len(target) :]
            target[: len(part)] = part

    def _gather(self, buffers: int, buffer_count: int) -> bytes:
        sources = list(self._memory.buffers(buffers, buffer_count))
        _total_size(sources)
        return b"".join(sources)

    def fd_write(self, fd: int, buffers: int, buffer_count: int, result: int) -> None:
        data = self._gather(buffers, buffer_count)
        descriptor = self.descriptor(fd)
        descriptor.write(data)
        if isinstance(descriptor, OpenFile):
            self._times.touch(descriptor.number)
        self._memory.store(result, U32, len(data))

    def fd_pwrite(self, fd: int, buffers: int, buffer_count: int, offset: int, result: int) -> None:
        data = self._gather(buffers, buffer_count)
        check_file_size(offset + len(data))
        self._memory.store(result, U32, os.pwrite(self._file(fd), data, offset))
        self._times.touch(self._file(fd))

    def fd_seek(self, fd: int, offset: int, whence: int, result: int) -> None:
        if whence not in (os.SEEK_SET, os.SEEK_CUR, os.SEEK_END):
            raise os_error(errno.EINVAL)
        self._memory.store(result, U64, os.lseek(self._file(fd), offset - (offset >> 63 << 64), whence))

    def fd_tell(self, fd: int, result: int) -> None:
        self.fd_seek(fd, 0, os.SEEK_CUR, result)

    def fd_filestat_set_size(self, fd: int, size: int) -> None:
        check_file_size(size)
        os.ftruncate(self._file(fd), size)
        self._times.touch(self._file(fd))

    def fd_filestat_set_times(self, fd: int, access: int, modification: int, flags: int) -> None:
        descriptor = self.descriptor(fd)
        file = descriptor.resolve(".") if isinstance(descriptor, OpenDirectory) else self._file(fd)
        self._times.set(file, access, modification, flags)

    def fd_allocate(self, fd: int, offset: int, length: int) -> None:
        self.fd_filestat_set_size(fd, max(offset + length, os.fstat(self._file(fd)).st_size))

    def fd_sync(self, fd: int, *ignored: int) -> None:
        """Do nothing. A crash ends only the process, so it loses nothing that was written."""
        self.descriptor(fd)

    fd_datasync = fd_advise = fd_fdstat_set_rights = fd_sync

    # Descriptors

    def fd_close(self, fd: int) -> None:
        self.descriptor(fd).close()
        del self._descriptors[fd]
        self.is_redirected |= fd < PREOPENED

    def fd_renumber(self, fd: int, target: int) -> None:
        if self.descriptor(fd) is not self.descriptor(target):
            self.fd_close(target)
            self._descriptors[target] = self._descriptors.pop(fd)
            self.is_redirected |= fd < PREOPENED

    def fd_fdstat_get(self, fd: int, result: int) -> None:
        descriptor = self.descriptor(fd)
        self._memory.store(result, _FDSTAT, descriptor.type, descriptor.flags, ALL_RIGHTS, ALL_RIGHTS)

    def fd_fdstat_set_flags(self, fd: int, flags: int) -> None:
        self.descriptor(fd).flags = flags & 0xFFFF

    def fd_prestat_get(self, fd: int, result: int) -> None:
        if fd != PREOPENED:
            raise os_error(errno.EBADF)
        self._memory.store(result, _PRESTAT, 0, len(ROOT_NAME))

    def fd_prestat_dir_name(self, fd: int, address: int, length: int) -> None:
        self._memory.write(address, ROOT_NAME[:length])

    def fd_filestat_get(self, fd: int, result: int) -> None:
        descriptor = self.descriptor(fd)
        if isinstance(descriptor, OpenFile):
            self._store_status(result, os.fstat(descriptor.number))
        elif isinstance(descriptor, OpenDirectory):
            self._store_status(result, descriptor.resolve(".").lstat())
        else:
            self._memory.write(result, bytes(_FILESTAT.size))

    def _store_status(self, result: int, status: os.stat_result) -> None:
        kind = file_type(status)
        size = status.st_size if kind == OpenFile.type else 0
        self._memory.store(result, _FILESTAT, 1, self._inode(status), kind, 1, size, *self._times.of(status))

    def _inode(self, status: os.stat_result) -> int:
        return self._inodes.setdefault(status.st_ino, len(self._inodes) + 1)

    # Paths

    def path_open(
        self,
        fd: int,
        lookup: int,
        name: int,
        length: int,
        how: int,
        rights: int,
        inherited: int,
        flags: int,
        result: int,
    ) -> None:
        path = self._path(fd, name, length, must_exist=bool(how & MUST_BE_DIRECTORY))
        if len(self._descriptors) >= MAX_DESCRIPTORS:
            raise os_error(errno.EMFILE)
        opened: Descriptor
        if how & MUST_BE_DIRECTORY or (path.is_dir() and not (how or rights & RIGHT_TO_WRITE)):
            if file_type(path.lstat()) != OpenDirectory.type:
                raise os_error(errno.ENOTDIR)
            opened = OpenDirectory(self._root.root, path)
        else:
            mode = os.O_RDONLY if not rights & RIGHT_TO_WRITE else os.O_RDWR if rights & RIGHT_TO_READ else os.O_WRONLY
            mode |= sum(flag for bit, flag in _OPEN_FLAGS.items() if how & bit) | os.O_NOFOLLOW
            is_new = how & CREATE and not path.exists()
            opened = OpenFile(os.open(path, mode, 0o600), flags & 0xFFFF)
            if is_new:
                self._times.create(path)
            elif how & TRUNCATE:
                self._times.touch(path)
        number = next(number for number in count() if number not in self._descriptors)
        self._descriptors[number] = opened
        self._memory.store(result, U32, number)

    def path_filestat_get(self, fd: int, lookup: int, name: int, length: int, result: int) -> None:
        self._store_status(result, self._path(fd, name, length, must_exist=True).lstat())

    def path_filestat_set_times(
        self, fd: int, lookup: int, name: int, length: int, access: int, modification: int, flags: int
    ) -> None:
        self._times.set(self._path(fd, name, length, must_exist=True), access, modification, flags)

    def path_create_directory(self, fd: int, name: int, length: int) -> None:
        path = self._path(fd, name, length)
        path.mkdir()
        self._times.create(path)

    def path_remove_directory(self, fd: int, name: int, length: int) -> None:
        path = self._entry(fd, name, length)
        path.rmdir()
        self._times.touch(path.parent)

    def path_unlink_file(self, fd: int, name: int, length: int) -> None:
        path = self._entry(fd, name, length)
        path.unlink()
        self._times.touch(path.parent)

    def path_rename(self, fd: int, name: int, length: int, new_fd: int, new_name: int, new_length: int) -> None:
        path, target = self._entry(fd, name, length), self._entry(new_fd, new_name, new_length)
        path.replace(target)
        self._times.touch(path.parent, target.parent)

    def path_link(
        self, fd: int, lookup: int, name: int, length: int, new_fd: int, new_name: int, new_length: int
    ) -> None:
        link = self._path(new_fd, new_name, new_length)
        link.hardlink_to(self._path(fd, name, length))
        self._times.touch(link.parent)

    def path_symlink(self, *arguments: int) -> None:
        raise os_error(errno.EPERM)

    def path_readlink(self, fd: int, name: int, length: int, *ignored: int) -> None:
        self._path(fd, name, length).lstat()
        raise os_error(errno.EINVAL)  # It is not a link.

    def fd_readdir(self, fd: int, address: int, length: int, cookie: int, result: int) -> None:
        entries = bytearray()
        for number, path in enumerate(sorted(self._directory(fd).resolve(".").iterdir())[cookie:], cookie + 1):
            if len(entries) >= length:
                break
            name, status = os.fsencode(path.name), path.lstat()
            entries += _DIRENT.pack(number, self._inode(status), len(name), file_type(status)) + name
        self._memory.write(address, entries[:length])
        self._memory.store(result, U32, min(length, len(entries)))


def _total_size(buffers: Sequence[memoryview]) -> int:
    """Return the bytes in `buffers`. They may overlap, so raise OSError if there are more than a file may have."""
    size = sum(map(len, buffers))
    check_file_size(size)
    return size
