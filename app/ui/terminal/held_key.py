"""Recognizes a held key by its timing, because a terminal does not report when a key is released.

A keyboard sends a held key once, waits, and then repeats it quickly and steadily. Separate presses are slower than the
repeats, and keys that arrive together over a network or from a program have no gaps. If a connection stalls while a key
is held, the delayed repeats arrive together, and the key is still held.
"""

import math

MIN_DELAY_S = 0.15  # before the first repeat
MIN_INTERVAL_S, MAX_INTERVAL_S = 0.005, 0.1  # between two repeats
MIN_REPEATS = 3  # at such intervals
MAX_STALL_S = 10.0  # of a connection


class HeldKey:
    """Follows the keys as they arrive."""

    def __init__(self) -> None:
        self._key = ""
        self._time = -math.inf
        self._repeats: int | None = None  # since the delay; None if there was no delay
        self._was_held = False  # before the latest delay, which may therefore be a stall
        self.repeating_since = math.inf
        """The time (s) at which the latest delay ended."""

    @property
    def is_held(self) -> bool:
        """Whether the latest key is being held down."""
        return self._repeats is not None and self._repeats >= MIN_REPEATS

    def record(self, key: str, time: float) -> None:
        """Record that `key` has arrived at `time` (s)."""
        gap = time - self._time if key == self._key else math.inf
        self._key, self._time = key, time
        if gap >= MIN_DELAY_S:
            self.repeating_since = time
            self._was_held = self.is_held and gap <= MAX_STALL_S
            self._repeats = 0 if gap <= MAX_STALL_S else None
        elif self._was_held and gap < MIN_INTERVAL_S:
            self._repeats = MIN_REPEATS
        elif self._repeats is not None and MIN_INTERVAL_S <= gap <= MAX_INTERVAL_S:
            self._repeats += 1
