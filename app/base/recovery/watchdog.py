"""Interrupts scenario code that does not return, which would otherwise block keys, signals or a worker forever."""

import _thread
import math
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType

from app.base.system.platforms import IS_BROWSER

TIMEOUT_S = 5.0  # without progress; a stuck handler is detected within twice this time
MAX_IMPORT_TIMEOUTS = 12  # a lazy import of a large library can take several timeouts on a loaded machine
POLL_INTERVAL_S = 0.05  # of the timer on Windows


class StuckError(Exception):
    """A handler did not return in time. The engine records this like any other exception in a handler."""

    def __str__(self) -> str:
        return f"the code did not return within {TIMEOUT_S:g} s; look for an infinite loop or a blocking call"


class FatalStuckError(BaseException):
    """A handler did not return in time. The engine does not catch this exception, so it aborts the run."""


_progress_reports = 0


def report_progress() -> None:
    """Tell `raise_if_stuck` that a slow handler is not stuck, because it has a time limit of its own."""
    global _progress_reports
    _progress_reports += 1


@contextmanager
def raise_if_stuck(
    progress: Callable[[], object], error: type[BaseException] = StuckError, timeout_s: float | None = None
) -> Iterator[None]:
    """Raise `error` inside the block if `progress()` returns the same value for `timeout_s` seconds.

    Importing a module counts as progress, and a single import may take `MAX_IMPORT_TIMEOUTS` times as long.
    This has no effect outside the main thread, or in a browser, where the page offers a restart instead. On Windows,
    it interrupts a loop, but not a blocking call.
    """
    if IS_BROWSER or threading.current_thread() is not threading.main_thread():
        yield
        return
    previous: object = None
    timeouts = 0  # in a row without progress
    was_importing = False
    caller = sys._getframe(2)  # beyond this generator and its `__enter__`

    def on_alarm(signal_number: int, frame: FrameType | None) -> None:
        nonlocal previous, timeouts, was_importing
        current = progress(), len(sys.modules), _progress_reports
        timeouts = timeouts + 1 if current == previous else 0
        is_importing = _count_imports(frame) > _count_imports(caller)
        if timeouts >= (MAX_IMPORT_TIMEOUTS if is_importing or was_importing else 1):
            raise error
        previous = current
        was_importing = is_importing

    old_handler = signal.signal(_ALARM, on_alarm)
    _set_timer(timeout_s or TIMEOUT_S)
    try:
        yield
    finally:
        _set_timer(math.inf)
        signal.signal(_ALARM, old_handler)


if sys.platform == "win32":

    class _Timer:
        """Stands in for `setitimer`, which Windows lacks. A thread simulates SIGFPE, which Python does not use."""

        def __init__(self) -> None:
            self._interval_s = self._due = math.inf
            self._thread = threading.Thread(target=self._ring, daemon=True)

        def set(self, interval_s: float) -> None:
            self._interval_s = interval_s
            self._due = time.monotonic() + interval_s
            if self._thread.ident is None:
                self._thread.start()

        def _ring(self) -> None:
            while True:
                time.sleep(POLL_INTERVAL_S)
                if time.monotonic() >= self._due:
                    self._due = time.monotonic() + self._interval_s
                    _thread.interrupt_main(_ALARM)

    _ALARM = signal.SIGFPE
    _set_timer = _Timer().set

else:
    _ALARM = signal.SIGALRM

    def _set_timer(interval_s: float) -> None:
        """Send `_ALARM` at this interval, which may be infinite."""
        seconds = 0 if interval_s == math.inf else interval_s
        signal.setitimer(signal.ITIMER_REAL, seconds, seconds)


def _count_imports(frame: FrameType | None) -> int:
    """Return the number of frames of Python's import system among `frame` and its callers."""
    count = 0
    while frame is not None:
        count += frame.f_code.co_filename.startswith("<frozen importlib")
        frame = frame.f_back
    return count
