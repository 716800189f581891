"""Keeps a run at a fixed speed in step with the real clock, and measures the speed that it reaches if it cannot."""

from engine.base.duration import SECOND

MAX_LAG_S = 0.25  # a run catches up on this much real time, and drops the rest
FAR_BEHIND_S = MAX_LAG_S / 2
RUN_SHARE_FAR_BEHIND = 0.8  # of the real time from one frame to the next; the rest includes the time to paint
MAX_FRAME_GAP_S = 0.4  # a frame waits no longer than this for that share
MEASURING_PERIOD_S = 1.0
KEPT_PACE = 0.95  # a run that reaches this share of its speed counts as keeping up


class PaceKeeper:
    """A run's schedule at `speed` virtual seconds per real second, from the `real` (s) and `virtual` (µs) time."""

    def __init__(self, speed: float, real: float, virtual: int) -> None:
        self._speed = speed
        self._anchor = self._period_start = (real, virtual)
        self._has_dropped_time = False  # in the current period
        self._was_slow = False  # in the previous period
        self._last_frame = real
        self._run_time = 0.0  # seconds in slices since the last frame
        self.lag = 0.0
        """The real seconds by which the last slice left the run behind its schedule."""
        self.speed_reached: float | None = None
        """The speed in the last measuring period, if the run could not keep up in it."""

    @property
    def is_far_behind(self) -> bool:
        """Whether the run lags by more than a few frames explain, so that speed matters more than smooth motion."""
        return self.lag > FAR_BEHIND_S

    def target(self, real: float) -> int:
        """Return the virtual time (µs) that is due at the `real` time."""
        anchor_real, anchor_virtual = self._anchor
        return anchor_virtual + int((real - anchor_real) * self._speed * SECOND)

    def skip_gap(self, real: float, virtual: int) -> None:
        """Continue from these times after a long gap between two slices.

        A single gap means that the process was suspended, and the run does not catch up. Repeated gaps are very slow
        frames, between which the run must still advance.
        """
        self._anchor = (real - MAX_LAG_S if self._was_slow else real, virtual)
        self._has_dropped_time |= self._was_slow

    def allows_frame(self, real: float) -> bool:
        """Return whether a frame may be drawn at the `real` time. A run that is far behind first gets its share."""
        elapsed = real - self._last_frame
        has_had_share = self._run_time >= RUN_SHARE_FAR_BEHIND * elapsed
        return not self.is_far_behind or has_had_share or elapsed > MAX_FRAME_GAP_S

    def record_frame(self, real: float) -> None:
        """Record that a frame starts at the `real` time."""
        self._last_frame = real
        self._run_time = 0.0

    def record_slice(self, began: float, real: float, virtual: int, *, is_complete: bool) -> None:
        """Record a slice from `began` to `real`, up to the time `virtual`. It `is_complete` if no event is due."""
        self._run_time += real - began
        self.lag = 0.0 if is_complete else max(0, self.target(real) - virtual) / (self._speed * SECOND)
        if self.lag > MAX_LAG_S:
            self.lag = MAX_LAG_S
            self._anchor = (real - MAX_LAG_S, virtual)
            self._has_dropped_time = True
        start_real, start_virtual = self._period_start
        if real - start_real >= MEASURING_PERIOD_S:
            speed = (virtual - start_virtual) / SECOND / (real - start_real)
            self._was_slow = speed < KEPT_PACE * self._speed
            self.speed_reached = speed if self._was_slow and self._has_dropped_time else None
            self._period_start = (real, virtual)
            self._has_dropped_time = False
