"""The locks of `_thread`, and `queue.SimpleQueue`, for threads that a `ThreadScheduler` runs."""

from __future__ import annotations

from collections import deque
from types import GenericAlias
from typing import Any, ClassVar

from app.runs.real_programs.virtual.guest.python.scheduler import ScheduledThread, ThreadScheduler


class Waitable:
    """Something that threads wait for. The process has one `scheduler`."""

    __slots__ = ("__weakref__", "_waiters")
    scheduler: ClassVar[ThreadScheduler]

    def __init__(self) -> None:
        self._waiters: list[ScheduledThread] = []

    def _wait(self, deadline: int | None) -> None:
        thread = self.scheduler.current
        self._waiters.append(thread)
        try:
            self.scheduler.wait(deadline)
        finally:
            if thread in self._waiters:
                self._waiters.remove(thread)

    def _wake_one(self) -> None:
        if self._waiters:
            self.scheduler.wake(self._waiters.pop(0))


class ScheduledLock(Waitable):
    """`threading.Lock`. Another thread may get the turn before it is acquired, and after it is released."""

    __slots__ = ("_is_locked",)
    is_preemptive: ClassVar[bool] = True

    def __init__(self) -> None:
        self._waiters = []
        self._is_locked = False

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        if timeout != -1 and not (blocking and timeout >= 0):
            raise ValueError("timeout value must be positive" if blocking else "a non-blocking call has no timeout")
        scheduler = self.scheduler
        if self.is_preemptive:
            scheduler.preempt()
        if self._is_locked:
            if not (blocking and timeout):
                scheduler.poll()
                return False
            deadline = None if timeout == -1 else scheduler.deadline_after(timeout)
            while self._is_locked:
                if scheduler.has_passed(deadline):
                    return False
                self._wait(deadline)
        self._is_locked = True
        return True

    def release(self) -> None:
        if not self._is_locked:
            raise RuntimeError("release unlocked lock")
        self._is_locked = False
        self._wake_one()
        if self.is_preemptive:
            self.scheduler.preempt()

    def locked(self) -> bool:
        return self._is_locked

    __enter__ = acquire

    def __exit__(self, *exception: object) -> None:
        self.release()

    def _at_fork_reinit(self) -> None:
        self._is_locked = False


class QuietLock(ScheduledLock):
    """A lock whose use does not change the order of threads, unless one has to wait for it."""

    __slots__ = ()
    is_preemptive = False


class ScheduledRLock:
    """`threading.RLock`, with the private methods that `threading.Condition` calls."""

    __module__ = "_thread"  # Trio asserts this.
    __slots__ = ("__weakref__", "_count", "_lock", "_owner")
    lock_class: ClassVar[type[ScheduledLock]] = ScheduledLock

    def __init__(self) -> None:
        self._at_fork_reinit()

    def _at_fork_reinit(self) -> None:
        self._lock = self.lock_class()
        self._owner: ScheduledThread | None = None
        self._count = 0

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        thread = Waitable.scheduler.current
        if self._owner is not thread and not self._lock.acquire(blocking, timeout):
            return False
        self._owner = thread
        self._count += 1
        return True

    def release(self) -> None:
        if not self._is_owned():
            raise RuntimeError("cannot release un-acquired lock")
        self._count -= 1
        if not self._count:
            self._owner = None
            self._lock.release()

    def locked(self) -> bool:
        return self._lock.locked()

    __enter__ = acquire

    def __exit__(self, *exception: object) -> None:
        self.release()

    def _is_owned(self) -> bool:
        return self._owner is Waitable.scheduler.current

    def _recursion_count(self) -> int:
        return self._count if self._is_owned() else 0

    def _release_save(self) -> int:
        count, self._count = self._count, 1
        self.release()
        return count

    def _acquire_restore(self, count: int) -> None:
        self.acquire()
        self._count = count


class QuietRLock(ScheduledRLock):
    __slots__ = ()
    lock_class = QuietLock


class Empty(Exception):  # noqa: N818 - this is `queue.Empty`
    """The queue has no item."""


class ScheduledQueue(Waitable):
    """`queue.SimpleQueue`. Its version in pure Python would also work, but executors would be much slower."""

    __slots__ = ("_items",)
    __class_getitem__ = classmethod(GenericAlias)  # type: ignore[var-annotated]

    def __init__(self) -> None:
        super().__init__()
        self._items: deque[Any] = deque()

    def put(self, item: Any, block: bool = True, timeout: float | None = None) -> None:
        self._items.append(item)
        self._wake_one()
        self.scheduler.preempt()

    def get(self, block: bool = True, timeout: float | None = None) -> Any:
        if block and timeout is not None and timeout < 0:
            raise ValueError("'timeout' must be a non-negative number")
        scheduler = self.scheduler
        deadline = scheduler.deadline_after(timeout if block else 0)
        while not self._items:
            if scheduler.has_passed(deadline):
                scheduler.poll()
                raise Empty
            self._wait(deadline)
        return self._items.popleft()

    def put_nowait(self, item: Any) -> None:
        self.put(item)

    def get_nowait(self) -> Any:
        return self.get(False)

    def qsize(self) -> int:
        self.scheduler.preempt()
        return len(self._items)

    def empty(self) -> bool:
        return not self.qsize()
