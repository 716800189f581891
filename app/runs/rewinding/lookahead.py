"""Searches a run's future in a copy of the simulation, so that the run itself does not change."""

from collections.abc import Callable

from app.runs.rewinding.history import History
from engine.base.garbage_collection import gc_paused

CHUNK = 16  # events between two clock checks

EventTest = Callable[[History], bool]
"""Returns whether the latest event of a history is the one being searched for."""


class Lookahead:
    """A search from the current position up to the time `until` (µs).

    With `to_the_end`, it stops when the scenario finishes.
    """

    def __init__(self, history: History, is_target: EventTest, until: int, *, to_the_end: bool) -> None:
        self.ahead = history.copy_at_position()
        """The copy of the run, where the search stands."""
        self._is_target = is_target
        self._until = until
        self._to_the_end = to_the_end
        self.found = 0
        """The index of the event that was found; 0 until then."""

    @property
    def now(self) -> int:
        """The virtual time in µs that the search has reached."""
        return self.ahead.sim.now

    def search(self, budget_s: float) -> bool:
        """Search for about `budget_s` seconds. Return True if the search is finished."""
        ahead = self.ahead
        end = ahead.clock() + budget_s
        with gc_paused():
            while True:
                for _ in range(CHUNK):
                    if not ahead.advance(self._until, 1, to_the_end=self._to_the_end):
                        return True
                    if self._is_target(ahead):
                        self.found = ahead.sim.events
                        return True
                if ahead.clock() >= end:
                    return False


def is_key_event(history: History) -> bool:
    """Return whether the latest event of `history` is a key event."""
    marks = history.branch.key_events
    return bool(marks) and marks[-1].index == history.sim.events
