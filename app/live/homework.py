"""What somebody hands in: of which lesson a recording is, and how far through it the run went."""

from __future__ import annotations

from typing import NamedTuple

from app.live.guide import PRESS, Guide
from app.recordings.format import Recording
from app.recordings.replay import begin
from engine.declarations import Experiment
from engine.params import read_params

MOST = 8
"""How many branches are looked at: the last ones."""
FAR = 100_000
"""Events of each after which no step of a lesson is expected any more."""


class TourProgress(NamedTuple):
    """A tour, and how many of its steps a run has shown, one after the other."""

    tour: Experiment
    steps: int

    @property
    def share(self) -> float:
        """How much of the tour that is."""
        return self.steps / len(self.tour.steps)


def lesson_of(recording: Recording) -> TourProgress | None:
    """The tour of which a recorded run shows most, among those that are set up like it; None where there is none. What
    was only pressed or read leaves no trace in a recording, and counts as done."""
    kind = recording.kind
    params = read_params(kind.Params, recording.params, kind.name)
    tours = [one for one in kind.experiments if one.steps and read_params(kind.Params, one.params) == params]
    found = [one for branch in recording.branches[-MOST:] for one in _shown(recording, branch.number, tours)]
    return max([one for one in found if one.steps], key=lambda one: one.share, default=None)


def _shown(recording: Recording, number: int, tours: list[Experiment]) -> list[TourProgress]:
    """How much of each tour a branch shows."""
    history, end = begin(recording, number), recording.end_of(number)
    last = min(end.events, FAR)
    guides = [Guide(history.sim, tour, lambda id: (id, id)) for tour in tours]
    goes_on = bool(guides)
    while goes_on:
        goes_on = history.sim.events < last and history.go_on(end.now, 1) > 0
        for guide in guides:
            guide.look()
            while guide.step and (guide.is_read or guide.step.when.startswith(PRESS)):
                guide.go_on()
    return [TourProgress(guide.tour, guide.number) for guide in guides]
