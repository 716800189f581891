"""Exceptions raised by scenario code. They are recorded, so that a failed run is never reported as a success."""

from typing import Any

from msgspec import Struct

MAX_STORED_FAILURES = 100  # failures that are stored; all are counted


class Failure(Struct, frozen=True):
    """An exception in scenario code: the agent's name (empty for the scenario class), the event's index and time (µs),
    and the error message.
    """

    agent: str
    event: int
    time: int
    error: str


class Failures:
    """The first failures of a run, and the total count."""

    def __init__(self) -> None:
        self.first: list[Failure] = []
        self.count = 0

    def add(self, failure: Failure) -> None:
        """Count `failure`, and store it unless the limit is reached."""
        self.count += 1
        if len(self.first) < MAX_STORED_FAILURES:
            self.first.append(failure)

    def state(self) -> tuple[Any, ...]:
        """Return the stored failures and the count for a checkpoint."""
        return tuple(self.first), self.count

    def load(self, state: tuple[Any, ...]) -> None:
        """Restore the failures and the count from a checkpoint."""
        first, self.count = state
        self.first = list(first)
