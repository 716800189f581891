"""Runs at the start of a user's Python program that has a `FakeClock`. Swarmscope itself never imports it.

It derives the monotonic clock from the wall clock, which stands still during a pause. It also replaces `time.sleep`,
which fails under libfaketime 0.9.10 in Python 3.11 and later.
"""

import select
import time
from collections.abc import Callable

_OFFSET_S = time.time() - time.monotonic()
_wall_clock = time.time
_select = select.select


def _monotonic() -> float:
    return _wall_clock() - _OFFSET_S


def _sleep(seconds: float) -> None:
    deadline = _monotonic() + seconds
    _select([], [], [], seconds)
    while (remaining := deadline - _monotonic()) > 0:  # a pause does not count
        _select([], [], [], remaining)


class _Unbound:
    """A callable that does not become a method when a class stores it, like the built-in functions that it replaces."""

    def __init__(self, function: "Callable[..., object]") -> None:
        self._function = function

    def __call__(self, *arguments: float) -> object:
        return self._function(*arguments)


vars(time).update(
    monotonic=_Unbound(_monotonic),
    monotonic_ns=_Unbound(lambda: int(_monotonic() * 1e9)),
    sleep=_Unbound(_sleep),
)
