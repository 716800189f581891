"""Limit how often a pane reorders its content while a run plays."""

MIN_INTERVAL_S = 2.0  # real time


class LayoutThrottle:
    """A gate that allows one layout change per interval while the run plays, and any number while it is paused."""

    def __init__(self) -> None:
        self.play_time_s: float | None = None
        """The real time for which frames have been drawn, or None while the run is paused."""
        self._next_change_s = 0.0

    def allows_change(self) -> bool:
        """Return whether the layout may change. If it may, start a new interval."""
        if self.play_time_s is None:
            return True
        if self.play_time_s < self._next_change_s:
            return False
        self._next_change_s = self.play_time_s + MIN_INTERVAL_S
        return True
