"""Handles termination signals: at once, or when the program can stop safely."""

import os
import signal
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from types import FrameType

from app.program import EXIT_SIGNAL_BASE

INTERRUPT = (signal.SIGINT,)
TERMINATION_SIGNALS = tuple(
    signal.Signals[name] for name in ("SIGINT", "SIGTERM", "SIGHUP", "SIGBREAK") if hasattr(signal, name)
)
"""The termination signals that this platform supports. SIGBREAK is Ctrl+Break on Windows."""


class SignalError(Exception):
    """Raised at a safe point after a deferred signal has arrived."""

    def __init__(self, number: int) -> None:
        super().__init__(f"ended by signal {number}")
        self.number = number


def handle_termination_signals(handler: Callable[[int], object]) -> None:
    """Call `handler` with the number of each termination signal, in the running event loop and until that closes."""
    import asyncio  # slow to import, and most commands need no event loop

    loop = asyncio.get_running_loop()

    def pass_to_loop(number: int, frame: FrameType | None) -> None:
        if loop.is_closed():
            signal.signal(number, signal.default_int_handler if number == signal.SIGINT else signal.SIG_DFL)
            signal.raise_signal(number)
        else:
            loop.call_soon_threadsafe(handler, number)

    for number in TERMINATION_SIGNALS:
        try:
            loop.add_signal_handler(number, handler, int(number))
        except NotImplementedError:  # Windows
            signal.signal(number, pass_to_loop)
            # A wakeup that cannot be sent would print a traceback, although an earlier one wakes the loop.
            signal.set_wakeup_fd(signal.set_wakeup_fd(-1), warn_on_full_buffer=False)


@contextmanager
def exiting_on_termination(clean_up: Callable[[], None]) -> Iterator[None]:
    """Call `clean_up` and exit at once on a termination signal other than Ctrl+C, wherever the block is.

    Outside the main thread, no handlers are installed.
    """

    def exit_now(number: int, frame: FrameType | None) -> None:
        try:
            clean_up()
        finally:
            os._exit(EXIT_SIGNAL_BASE + number)  # scenario code or Textual could catch an exception

    is_main_thread = threading.current_thread() is threading.main_thread()
    numbers = [number for number in TERMINATION_SIGNALS if is_main_thread and number not in INTERRUPT]
    previous_handlers = {number: signal.signal(number, exit_now) for number in numbers}
    try:
        yield
    finally:
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)


@contextmanager
def defer_signals(signals: Sequence[signal.Signals] = INTERRUPT) -> Iterator[Callable[[], int]]:
    """Defer the first of `signals`, and yield a function that returns its number, or 0 if none has arrived.

    A second signal has its normal effect. Outside the main thread, no handlers are installed.
    """
    received = 0
    previous_handlers: dict[signal.Signals, Callable[[int, FrameType | None], object] | int | None] = {}

    def restore_handlers() -> None:
        for signum, handler in previous_handlers.items():
            signal.signal(signum, handler)
        previous_handlers.clear()

    def record_signal(number: int, frame: FrameType | None) -> None:
        nonlocal received
        received = number
        restore_handlers()

    if threading.current_thread() is threading.main_thread():
        previous_handlers.update({signum: signal.signal(signum, record_signal) for signum in signals})
    try:
        yield lambda: received
    finally:
        restore_handlers()
