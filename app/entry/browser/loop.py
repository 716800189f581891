"""Event loops for a browser, which has no sockets and no threads.

Pyodide's own loop makes each callback a task of the browser. That is several times slower, and hides whether callbacks
are waiting, which the application needs to know (see `app.base.system.loop_activity`).
"""

import asyncio
import math
import time
from collections.abc import Callable, Sequence
from typing import Any

STEP_S = 0.004  # The worker receives input only between two steps.


class BlockingLoop(asyncio.BaseEventLoop):
    """asyncio's scheduler, with itself in place of a selector. It sleeps while it has nothing to do."""

    _ready: Sequence[asyncio.Handle]
    _scheduled: Sequence[asyncio.TimerHandle]  # a heap

    def __init__(self) -> None:
        super().__init__()
        self._selector = self

    def select(self, timeout: float | None) -> None:
        """Wait for the next timer. asyncio calls this before each round of callbacks."""
        time.sleep(timeout or 0)

    def _process_events(self, events: None) -> None:
        """Do nothing: there is no I/O."""

    def _write_to_self(self) -> None:
        """Do nothing: there is no other thread that could wake the loop."""

    def run_in_executor(self, executor: Any, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:  # type: ignore[override]
        """Call `func` at once, and return its outcome as a future."""
        future = self.create_future()
        try:
            future.set_result(func(*args))
        except Exception as error:
            future.set_exception(error)
        return future


class SteppedLoop(BlockingLoop):
    """A loop that returns to its caller instead of sleeping."""

    def __init__(self) -> None:
        super().__init__()
        self._end_of_step = 0.0

    def step(self) -> float:
        """Run callbacks until none is due, or for about `STEP_S`. Return the seconds until the next step is due."""
        self._end_of_step = self.time() + STEP_S
        self.run_forever()
        if self._ready:
            return 0
        return max(0, self._scheduled[0].when() - self.time()) if self._scheduled else math.inf

    def select(self, timeout: float | None) -> None:
        if timeout != 0 or self.time() >= self._end_of_step:
            self.stop()
