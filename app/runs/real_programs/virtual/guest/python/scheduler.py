"""Lets one thread run at a time, in an order that follows from the seed."""

from __future__ import annotations

import math
from _thread import allocate_lock
from collections.abc import Callable
from heapq import heappop, heappush
from random import Random
from typing import Protocol, TypeVar

from app.runs.real_programs.virtual.guest.channel import NAP, SECOND, BusyWait, SimulationChannel

T = TypeVar("T")

PREEMPTION_CHANCE = 0.25  # at each lock operation
LOCKINGS_PER_POLL = 16  # A loop that only looks at a queue is a busy wait too, but most loops with locks are not.
MAX_TIMEOUT_S = 1e9


class InputPipe(Protocol):
    def feed(self, data: bytes) -> None:
        """Append `data` to the input, and make as much of the input readable as possible."""

    def count_unread(self) -> int:
        """Return the bytes that the program has not read."""


class ScheduledThread:
    """A real thread, which runs only after the scheduler has opened its `gate`."""

    __slots__ = ("busy_wait", "gate", "ident", "interrupt", "is_waiting", "timer")

    def __init__(self, ident: int) -> None:
        self.ident = ident
        self.gate = allocate_lock()
        self.gate.acquire()
        self.busy_wait = BusyWait()
        self.is_waiting = False
        self.timer = 0  # the number of the timer that ends its wait
        self.interrupt: Callable[[], object] | None = None  # to be called in this thread when it next wakes


class ThreadScheduler:
    """Passes the turn among the threads. When all of them wait, it passes the turn to the simulation.

    Times are readings of the monotonic clock in ns.
    """

    def __init__(self, channel: SimulationChannel, pipe: InputPipe) -> None:
        self.channel = channel
        self.rng = Random(0)
        self.main = self.current = ScheduledThread(1)
        self.on_first_wait: Callable[[], object] | None = None
        self._pipe = pipe
        self._thread_count = 1
        self._runnable: list[ScheduledThread] = []
        self._timers: list[tuple[int, int]] = []  # a heap of deadlines and timer numbers
        self._actions: dict[int, Callable[[], object]] = {}  # of the timers that have not been cancelled
        self._timer_count = 0
        self._probes: dict[ScheduledThread, Callable[[], object]] = {}
        self._lockings = 0
        self._is_switching = False  # A finalizer can run at any time, and must not start a second switch.
        self._join_ended_thread: Callable[[], object] | None = None

    # Timers

    def deadline_after(self, seconds: float | None) -> int | None:
        """Return the time at which a timeout ends, or None if it never does."""
        if seconds is None or seconds > MAX_TIMEOUT_S:
            return None
        return self.channel.now + math.ceil(seconds * SECOND)

    def has_passed(self, deadline: int | None) -> bool:
        return deadline is not None and self.channel.now >= deadline

    def call_at(self, deadline: int, action: Callable[[], object]) -> int:
        """Call `action` at `deadline`, between the turns of threads. Return a number for `cancel`."""
        self._timer_count = number = self._timer_count + 1
        self._actions[number] = action
        heappush(self._timers, (deadline, number))
        return number

    def cancel(self, timer: int) -> None:
        self._actions.pop(timer, None)

    # Waiting

    def wait(self, deadline: int | None, probe: Callable[[], object] | None = None) -> None:
        """Suspend the current thread until `wake`, the `deadline` or a true result of `probe`. It may wake sooner."""
        self.current.busy_wait.reset()
        self._suspend(deadline, probe)

    def wake(self, thread: ScheduledThread) -> None:
        if thread.is_waiting:
            thread.is_waiting = False
            self._actions.pop(thread.timer, None)
            self._probes.pop(thread, None)
            self._runnable.append(thread)

    def wait_for(self, probe: Callable[[], T], timeout_s: float | None) -> T:
        """Return the result of `probe` once it is true, or after the timeout. `probe` must have no side effects."""
        if timeout_s is not None and timeout_s <= 0:
            self.poll()
            return probe()
        self.count_poll()
        deadline = self.deadline_after(timeout_s)
        while not (result := probe()) and not self.has_passed(deadline):
            self.wait(deadline, probe)
        return result

    def poll(self) -> None:
        """Let other threads run, because the current one has found nothing to do but does not wait."""
        self.count_poll()
        if self._runnable:
            self._give_way()

    def count_poll(self) -> None:
        """Let time pass if the current thread seems to be in a busy wait."""
        if self.current.busy_wait.needs_nap() and not self._is_switching:
            self._suspend(self.channel.now + NAP)

    def preempt(self) -> None:
        """Let another thread run, by chance."""
        self._lockings += 1
        if not self._lockings % LOCKINGS_PER_POLL:
            self.count_poll()
        if self._runnable and self.rng.random() < PREEMPTION_CHANCE:
            self._give_way()

    def _give_way(self) -> None:
        if not self._is_switching:
            self._is_switching = True
            self._runnable.append(self.current)
            self._switch()

    def _suspend(self, deadline: int | None, probe: Callable[[], object] | None = None) -> None:
        self._is_switching = True
        thread = self.current
        thread.is_waiting = True
        if deadline is not None:
            thread.timer = self.call_at(deadline, lambda: self.wake(thread))
        if probe is not None:
            self._probes[thread] = probe
        self._switch()
        if thread.interrupt is not None:
            interrupt, thread.interrupt = thread.interrupt, None
            interrupt()

    # The life of a thread

    def add_thread(self) -> ScheduledThread:
        """Return a new runnable thread. The real thread must call `await_turn` first, and `end_thread` last."""
        self._thread_count += 1
        thread = ScheduledThread(self._thread_count)
        self._runnable.append(thread)
        return thread

    def await_turn(self, thread: ScheduledThread) -> None:
        thread.gate.acquire()
        if self._join_ended_thread is not None:  # Its finalizers must not run beside this thread.
            self._join_ended_thread()
            self._join_ended_thread = None
        self._is_switching = False

    def end_thread(self, join: Callable[[], object]) -> None:
        """Pass the turn on for good. `join` waits until the real thread has ended."""
        self._is_switching = True
        self.current = self._choose()
        self._join_ended_thread = join
        self.current.gate.release()

    # Passing the turn

    def _switch(self) -> None:
        thread = self.current
        self.current = chosen = self._choose()
        if chosen is thread:
            self._is_switching = False
        else:
            chosen.gate.release()
            self.await_turn(thread)

    def _choose(self) -> ScheduledThread:
        """Remove and return one of the runnable threads, waiting for the simulation until there is one."""
        runnable = self._runnable
        if not runnable:
            self._pipe.feed(b"")
            self._wake_ready_threads()
        while not runnable:
            if self.on_first_wait is not None:
                action, self.on_first_wait = self.on_first_wait, None
                action()
                continue
            self._pipe.feed(self.channel.wait(self._next_deadline(), self._pipe.count_unread()))
            self._wake_ready_threads()
        return runnable.pop(int(self.rng.random() * len(runnable)) if len(runnable) > 1 else 0)

    def _wake_ready_threads(self) -> None:
        timers = self._timers
        while timers and timers[0][0] <= self.channel.now:
            if action := self._actions.pop(heappop(timers)[1], None):
                action()
        for thread, probe in list(self._probes.items()):
            try:
                is_ready = probe()
            except (OSError, ValueError):  # The thread will get the same error.
                is_ready = True
            if is_ready:
                self.wake(thread)

    def _next_deadline(self) -> int | None:
        timers = self._timers
        while timers and timers[0][1] not in self._actions:
            heappop(timers)
        return timers[0][0] if timers else None
