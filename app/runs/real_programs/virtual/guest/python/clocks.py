"""Replaces the clocks of `time` and `datetime`, and the timers of `signal`."""

from __future__ import annotations

import datetime
import signal
import time
from functools import partial
from types import SimpleNamespace
from typing import Any

from app.runs.real_programs.virtual.guest.channel import SECOND
from app.runs.real_programs.virtual.guest.python.builtin_types import set_type_attribute
from app.runs.real_programs.virtual.guest.python.scheduler import ThreadScheduler

_REAL = SimpleNamespace(**vars(time))
_WALL_CLOCKS = {getattr(time, name) for name in ("CLOCK_REALTIME", "CLOCK_TAI") if hasattr(time, name)}


class TimeFunctions:
    """The functions of `time` that depend on the present. A process seems to use the processor all the time."""

    def __init__(self, scheduler: ThreadScheduler) -> None:
        self._scheduler = scheduler
        self._channel = scheduler.channel

    def monotonic_ns(self) -> int:
        self._scheduler.count_poll()
        return self._channel.read_clock()

    def time_ns(self) -> int:
        return self.monotonic_ns() + self._channel.wall_offset

    def process_time_ns(self) -> int:
        return self.monotonic_ns() - self._channel.started_at

    def clock_gettime_ns(self, clock: int) -> int:
        return self.time_ns() if clock in _WALL_CLOCKS else self.monotonic_ns()

    def monotonic(self) -> float:
        return self.monotonic_ns() / SECOND

    def time(self) -> float:
        return self.time_ns() / SECOND

    def process_time(self) -> float:
        return self.process_time_ns() / SECOND

    def clock_gettime(self, clock: int) -> float:
        return self.clock_gettime_ns(clock) / SECOND

    perf_counter, perf_counter_ns = monotonic, monotonic_ns
    thread_time, thread_time_ns = process_time, process_time_ns

    def sleep(self, seconds: float) -> None:
        if seconds < 0:
            raise ValueError("sleep length must be non-negative")
        if not seconds:
            self._scheduler.poll()
        deadline = self._scheduler.deadline_after(seconds)
        while not self._scheduler.has_passed(deadline):
            self._scheduler.wait(deadline)

    def gmtime(self, seconds: float | None = None) -> Any:
        return _REAL.gmtime(self.time() if seconds is None else seconds)

    def localtime(self, seconds: float | None = None) -> Any:
        return _REAL.localtime(self.time() if seconds is None else seconds)

    def ctime(self, seconds: float | None = None) -> Any:
        return _REAL.ctime(self.time() if seconds is None else seconds)

    def asctime(self, moment: Any = None) -> Any:
        return _REAL.asctime(moment or self.localtime())

    def strftime(self, format: str, moment: Any = None) -> Any:
        return _REAL.strftime(format, moment or self.localtime())


class AlarmFunctions:
    """The functions of `signal` that send SIGALRM after some time, or wait for it."""

    def __init__(self, scheduler: ThreadScheduler) -> None:
        self._scheduler = scheduler
        self._timer = 0
        self._deadline: int | None = None
        self._interval_s = 0.0

    def getitimer(self, which: int) -> tuple[float, float]:
        left = 0 if self._deadline is None else self._deadline - self._scheduler.channel.now
        return left / SECOND, self._interval_s

    def setitimer(self, which: int, seconds: float, interval: float = 0.0) -> tuple[float, float]:
        if which != signal.ITIMER_REAL:
            self._scheduler.channel.refuse("set a timer on its processor time")
        previous = self.getitimer(which)
        self._scheduler.cancel(self._timer)
        self._deadline, self._interval_s = self._scheduler.deadline_after(seconds or None), interval
        if self._deadline is not None:
            self._timer = self._scheduler.call_at(self._deadline, self._expire)
        return previous

    def alarm(self, seconds: int) -> int:
        return round(self.setitimer(signal.ITIMER_REAL, seconds)[0])

    def pause(self) -> None:
        self._scheduler.wait(None)

    def _expire(self) -> None:
        self.setitimer(signal.ITIMER_REAL, self._interval_s, self._interval_s)
        self._scheduler.main.interrupt = partial(signal.raise_signal, signal.SIGALRM)
        self._scheduler.wake(self._scheduler.main)


def install_clocks(scheduler: ThreadScheduler) -> None:
    """Make all clocks read virtual time, and `sleep` and alarms wait for it."""
    for module, functions in ((time, TimeFunctions(scheduler)), (signal, AlarmFunctions(scheduler))):
        vars(module).update({name: getattr(functions, name) for name in dir(functions) if not name.startswith("_")})
    wall_clock = time.time

    def now(cls: type[datetime.datetime], tz: datetime.tzinfo | None = None) -> datetime.datetime:
        return cls.fromtimestamp(wall_clock(), tz)

    def utcnow(cls: type[datetime.datetime]) -> datetime.datetime:
        return now(cls, datetime.UTC).replace(tzinfo=None)

    def today(cls: type[datetime.date]) -> datetime.date:
        return cls.fromtimestamp(wall_clock())

    set_type_attribute(datetime.datetime, "now", classmethod(now))
    set_type_attribute(datetime.datetime, "utcnow", classmethod(utcnow))
    set_type_attribute(datetime.date, "today", classmethod(today))
