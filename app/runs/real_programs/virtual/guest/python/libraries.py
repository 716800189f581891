"""Adapts modules whose native code or helper processes would not work in virtual time."""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Callable, Sequence
from functools import cache
from importlib.machinery import ModuleSpec, PathFinder
from os import read as real_read
from types import ModuleType
from typing import Any

_FIND_LIBRARY = "import ctypes.util, sys; print(ctypes.util.find_library(sys.argv[1]) or '')"
_callbacks: list[object] = []  # SQLite holds only their addresses.


@cache
def find_library(name: str) -> str | None:
    """Run `ctypes.util.find_library` in an ordinary interpreter, because it waits for `ldconfig` and the compiler."""
    reader, writer = os.pipe()
    command = [sys.executable, "-I", "-S", "-c", _FIND_LIBRARY, name]
    child = os.posix_spawn(command[0], command, os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, writer, 1)])
    os.close(writer)
    os.waitpid(child, 0)
    path = real_read(reader, 1 << 16)
    os.close(reader)
    return os.fsdecode(path.strip()) or None


def _adapt_ctypes(module: ModuleType) -> None:
    vars(module)["find_library"] = find_library


def _adapt_sqlite(module: ModuleType) -> None:
    """Make SQLite sleep in virtual time while a database is locked, so that the thread with the lock can run."""
    try:
        import ctypes

        find_vfs = ctypes.CDLL(getattr(sys.modules["_sqlite3"], "__file__", None)).sqlite3_vfs_find
    except (AttributeError, ImportError, OSError):  # This build hides SQLite. A wait for a lock causes a warning.
        return
    sleep_type = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_int)

    class Vfs(ctypes.Structure):
        """The start of `sqlite3_vfs`, whose layout is part of SQLite's stable interface."""

        _fields_ = (("numbers", ctypes.c_int * 3), ("pointers", ctypes.c_void_p * 12), ("xSleep", sleep_type))

    def sleep(vfs: int, microseconds: int) -> int:
        time.sleep(microseconds / 1e6)
        return microseconds

    _callbacks.append(callback := sleep_type(sleep))
    find_vfs.restype = ctypes.POINTER(Vfs)
    find_vfs(None).contents.xSleep = callback


def _adapt_trio(module: ModuleType) -> None:
    """Leave Trio's threads unnamed. It would pass their ids, which are not the real ones, to the C library."""
    vars(module)["set_os_thread_name"] = None


_ADAPTERS: dict[str, Callable[[ModuleType], None]] = {
    "ctypes.util": _adapt_ctypes,
    "sqlite3.dbapi2": _adapt_sqlite,
    "trio._core._thread_cache": _adapt_trio,
}


class _AdaptingFinder:
    """Calls the adapter of a module after its import."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name not in _ADAPTERS or not (spec := PathFinder.find_spec(name, path)):
            return None
        loader: Any = spec.loader
        execute = loader.exec_module

        def execute_and_adapt(module: ModuleType) -> None:
            del loader.exec_module
            execute(module)
            _ADAPTERS[name](module)

        loader.exec_module = execute_and_adapt
        return spec


def install_adapters() -> None:
    """Adapt each module when the program imports it, so that other programs need not load it."""
    sys.meta_path.insert(0, _AdaptingFinder())
    for name in _ADAPTERS.keys() & sys.modules.keys():
        _ADAPTERS[name](sys.modules[name])
