"""Follows the protocol's own response to a fault, which `N` shows before the repair."""

from __future__ import annotations

from collections.abc import Sequence

from engine.declarations.stages import Response, Stage
from engine.simulation import Simulation
from engine.views.responses import ReachedStage, ResponseTracker


class AwaitedResponse:
    """The `responses` of `sims` to a fault that started at the event `starts` of each, up to the time `limit` (µs).

    Of several sides, each that has detected the fault must get back to work.
    """

    def __init__(
        self, sims: Sequence[Simulation], responses: Sequence[Response], starts: Sequence[int], limit: int
    ) -> None:
        self._sim = sims[0]
        self._limit = limit
        self._trackers = [
            ResponseTracker(sim, response, start)
            for sim, start in zip(sims, starts, strict=True)
            for response in responses
        ]

    @property
    def has_started(self) -> bool:
        """Whether the protocol has detected the fault."""
        return any(tracker.has_started for tracker in self._trackers)

    @property
    def reached(self) -> list[ReachedStage]:
        """The stages that the run has reached. Of several sides, they are those of the one that is behind."""
        return self._slowest().reached()

    @property
    def awaited(self) -> Stage | None:
        """The next stage at which `N` stops; None if none is left, or if the time is up."""
        return None if self._sim.now >= self._limit else self._next_stop()

    @property
    def is_missed(self) -> bool:
        """Whether the time is up, and a stage has not occurred."""
        return self._sim.now >= self._limit and self._next_stop() is not None

    def count_stops(self) -> int:
        """Return how many of the `reached` stages are stops of `N`."""
        return sum([bool(one.stage.title) for one in self.reached])

    def _next_stop(self) -> Stage | None:
        tracker = self._slowest()
        return None if tracker.has_missed_notes else next((stage for stage in tracker.remaining() if stage.title), None)

    def _slowest(self) -> ResponseTracker:
        started = [tracker for tracker in self._trackers if tracker.has_started] or self._trackers
        return max(started, key=lambda one: (len(one.remaining()), [stage.note.time for stage in one.reached()][-1:]))
