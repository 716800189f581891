"""Replaces the module `_thread`, on which `threading` is built."""

from __future__ import annotations

import _thread
import importlib
import sys
from collections.abc import Callable, Mapping
from types import ModuleType, SimpleNamespace
from typing import Any

from app.runs.real_programs.virtual.guest.python.locks import (
    Empty,
    QuietLock,
    QuietRLock,
    ScheduledLock,
    ScheduledQueue,
    ScheduledRLock,
    Waitable,
)
from app.runs.real_programs.virtual.guest.python.scheduler import ThreadScheduler

_REAL = SimpleNamespace(**vars(_thread))
HAS_HANDLES = sys.version_info >= (3, 13)  # Before, `threading` joins a thread through a lock, its sentinel.


class JoinHandle(Waitable):
    """`_thread._ThreadHandle`, through which a thread is joined."""

    def __init__(self, ident: int = 0) -> None:
        super().__init__()
        self.ident = ident
        self.sentinel: ScheduledLock | None = None
        self._is_done = False

    def is_done(self) -> bool:
        return self._is_done

    def join(self, timeout: float | None = None) -> None:
        deadline = self.scheduler.deadline_after(None if timeout is None or timeout < 0 else timeout)
        self.scheduler.count_poll()
        while not self._is_done and not self.scheduler.has_passed(deadline):
            self._wait(deadline)

    def _set_done(self) -> None:
        self._is_done = True
        if self.sentinel is not None and self.sentinel.locked():
            self.sentinel.release()
        while self._waiters:
            self._wake_one()


class ThreadFunctions:
    """The functions of `_thread` that start, identify and join threads."""

    def __init__(self, scheduler: ThreadScheduler) -> None:
        self._scheduler = scheduler
        self._handles = {scheduler.main.ident: JoinHandle(scheduler.main.ident)}  # of the running threads
        self._non_daemons: dict[int, JoinHandle] = {}

    def get_ident(self) -> int:
        return self._scheduler.current.ident

    def get_main_ident(self) -> int:
        return self._scheduler.main.ident

    def start_new_thread(self, function: Callable[..., object], args: Any, kwargs: Mapping[str, Any] = {}) -> int:
        return self.start_joinable_thread(lambda: function(*args, **kwargs)).ident

    def start_joinable_thread(
        self, function: Callable[[], object], handle: JoinHandle | None = None, daemon: bool = True
    ) -> JoinHandle:
        scheduler, own_handle = self._scheduler, handle or JoinHandle()
        thread = scheduler.add_thread()
        own_handle.ident = thread.ident
        self._handles[thread.ident] = own_handle
        if not daemon:
            self._non_daemons[thread.ident] = own_handle

        def run() -> None:
            scheduler.await_turn(thread)
            join = real_handle.join if HAS_HANDLES else _real_sentinel().acquire
            try:
                function()
            finally:
                self._non_daemons.pop(thread.ident, None)
                self._handles.pop(thread.ident)._set_done()
                scheduler.end_thread(join)

        real_handle = _REAL.start_joinable_thread(run) if HAS_HANDLES else _REAL.start_new_thread(run, ())
        return own_handle

    def set_sentinel(self) -> ScheduledLock:
        """Return a lock that is released when the current thread ends."""
        self._handles[self.get_ident()].sentinel = sentinel = QuietLock()
        return sentinel

    def join_non_daemons(self) -> None:
        while self._non_daemons:
            next(iter(self._non_daemons.values())).join()


def _real_sentinel() -> Any:
    sentinel = _REAL._set_sentinel()
    sentinel.acquire()
    return sentinel


def install_threads(scheduler: ThreadScheduler) -> None:
    """Make `scheduler` run all threads that start from now on."""
    Waitable.scheduler = scheduler
    functions = ThreadFunctions(scheduler)
    replacements = {
        "allocate_lock": ScheduledLock,
        "allocate": ScheduledLock,
        "LockType": ScheduledLock,
        "lock": ScheduledLock,
        "RLock": ScheduledRLock,
        "get_ident": functions.get_ident,
        "get_native_id": functions.get_ident,
        "start_new_thread": functions.start_new_thread,
        "start_new": functions.start_new_thread,
        "_set_sentinel": functions.set_sentinel,
        "start_joinable_thread": functions.start_joinable_thread,
        "_ThreadHandle": JoinHandle,
        "_make_thread_handle": JoinHandle,
        "_get_main_thread_ident": functions.get_main_ident,
        "_shutdown": functions.join_non_daemons,
    }
    vars(_thread).update({name: value for name, value in replacements.items() if hasattr(_thread, name)})
    # An import takes locks while it holds a real one. Their number also depends on what has been imported before.
    vars(sys.modules["_frozen_importlib"])["_thread"] = SimpleNamespace(
        allocate_lock=QuietLock, RLock=QuietRLock, get_ident=functions.get_ident
    )
    vars(sys.modules["functools"])["RLock"] = ScheduledRLock  # `cached_property` holds one in Python 3.11
    sys.modules["_queue"] = queue = ModuleType("_queue")
    vars(queue).update(SimpleQueue=ScheduledQueue, Empty=Empty)
    Empty.__module__ = "queue"
    for name in ("threading", "queue"):
        if name in sys.modules:  # A .pth file has imported it.
            importlib.reload(sys.modules[name])
    importlib.import_module("threading")
