"""Enforce the limits of pytest-timeout with one thread.

The plugin itself starts a thread for each test, which takes about 3% of the CPU time of `make test`.
"""

from dataclasses import dataclass
from threading import Thread
from time import monotonic, sleep

import pytest
from pytest_timeout import Settings, timeout_timer

POLL_INTERVAL_S = 1


@dataclass(frozen=True)
class _RunningTest:
    item: pytest.Item
    settings: Settings
    deadline: float


class Watchdog:
    """A pytest plugin that ends the process, with the stack of each thread, when a test exceeds its time limit."""

    def __init__(self) -> None:
        self._running: _RunningTest | None = None
        Thread(target=self._watch, name="watchdog", daemon=True).start()

    def pytest_timeout_set_timer(self, item: pytest.Item, settings: Settings) -> bool:
        self._running = _RunningTest(item, settings, monotonic() + settings.timeout)
        return True

    def pytest_timeout_cancel_timer(self) -> bool:
        self._running = None
        return True

    def _watch(self) -> None:
        while True:
            sleep(POLL_INTERVAL_S)
            if (test := self._running) and monotonic() > test.deadline:
                timeout_timer(test.item, test.settings)
