"""A module's memory, and the errors that WASI functions return."""

from __future__ import annotations

import errno
from collections.abc import Callable, Iterator
from struct import Struct

U32, U64 = Struct("<I"), Struct("<Q")
_BUFFER = Struct("<II")  # address and length

ERROR_NUMBERS = {
    errno.EACCES: 2,
    errno.EAGAIN: 6,
    errno.EBADF: 8,
    errno.EBUSY: 10,
    errno.EEXIST: 20,
    errno.EFAULT: 21,
    errno.EFBIG: 22,
    errno.EILSEQ: 25,
    errno.EINVAL: 28,
    errno.EIO: 29,
    errno.EISDIR: 31,
    errno.ELOOP: 32,
    errno.EMFILE: 33,
    errno.ENAMETOOLONG: 37,
    errno.ENOENT: 44,
    errno.ENOSPC: 51,
    errno.ENOSYS: 52,
    errno.ENOTDIR: 54,
    errno.ENOTEMPTY: 55,
    errno.ENOTSUP: 58,
    errno.EPERM: 63,
    errno.ESPIPE: 70,
}
"""WASI's number for each of the system's errors. A WASI function reports one by raising OSError."""


def os_error(number: int) -> OSError:
    return OSError(number, errno.errorcode[number])


class LinearMemory:
    """Reads and writes a module's memory. `current_view` returns all of it, which grows. Raises OSError."""

    def __init__(self, current_view: Callable[[], memoryview]) -> None:
        self._current_view = current_view
        self._view = memoryview(b"")

    def view(self, address: int, length: int) -> memoryview:
        end = address + length
        if end > len(self._view):
            self._view = self._current_view()
            if end > len(self._view):
                raise os_error(errno.EFAULT)
        return self._view[address:end]

    def write(self, address: int, data: bytes | bytearray) -> None:
        self.view(address, len(data))[:] = data

    def store(self, address: int, layout: Struct, *values: int) -> None:
        layout.pack_into(self.view(address, layout.size), 0, *values)

    def buffers(self, address: int, count: int) -> Iterator[memoryview]:
        """Yield the buffers in the array of `count` addresses and lengths at `address`."""
        for start, length in _BUFFER.iter_unpack(self.view(address, count * _BUFFER.size)):
            yield self.view(start, length)

    def text(self, address: int, length: int) -> str:
        try:
            return str(self.view(address, length), "utf-8")
        except UnicodeDecodeError:
            raise os_error(errno.EILSEQ) from None
