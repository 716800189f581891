"""Checkpoints along the run without faults, from which trials with late faults start.

Some bugs need a state that takes long to reach, such as a compacted log. Running to it in every trial would take most
of the search's time.
"""

from collections.abc import Callable
from typing import NamedTuple

from msgspec.structs import replace

from engine.base.streams import Stream
from engine.declarations.describe import kind_of
from engine.runtime.checkpoints.encoding import Checkpoint
from engine.runtime.events import KIND, MESSAGE
from engine.simulation import Simulation
from engine.tools.hunt.event_faults import DELIVERIES, longest_pending_timeout
from engine.tools.hunt.survey import SURVEY_EVENTS, Survey, distinct_timeouts

MAX_EVENTS = 250_000  # bounds the time and the memory that the checkpoints take
GAP_FRACTION = 16  # the gap between two checkpoints is at least this fraction of the events before them
MAX_NEW_STRETCHES = 16
NEW_STRETCH_CHANCE = 0.4


class Stretch(NamedTuple):
    """A piece of the run that is as long as a survey. It begins at `checkpoint`, at the time `start` (µs)."""

    checkpoint: Checkpoint
    events: int
    """The events before it."""
    start: int
    survey: Survey
    """The profile of this piece, with times that count from `start`."""
    is_new: bool
    """Whether it has a kind of note or message that the run has not had before."""


class LaterRun:
    """Executes a run as far as trials ask for it. Its stretches do not depend on the order of those requests."""

    def __init__(self, new_simulation: Callable[[], Simulation], survey: Survey) -> None:
        self._new_simulation = new_simulation
        self._survey = survey
        self._stretches: list[Stretch] = []
        self._kinds: set[str] = set()  # of all notes and messages so far
        self._events = 0  # executed so far
        self._end: Checkpoint | None = None  # after those events
        self._is_over = survey.is_whole_run

    def choose(self, stream: Stream, events: int) -> Stretch | None:
        """Choose a stretch that begins within the first `events` events, or None if the window covers the run."""
        self._extend(min(events, MAX_EVENTS))
        stretches = [stretch for stretch in self._stretches if stretch.events < events]
        if not stretches:
            return None
        if (new := [stretch for stretch in stretches if stretch.is_new]) and stream.chance(NEW_STRETCH_CHANCE):
            return stream.choice(new)
        event = stream.between(stretches[0].events, stretches[-1].events + SURVEY_EVENTS)
        return next((stretch for stretch in stretches if event < stretch.events + SURVEY_EVENTS), stretches[-1])

    def skip_towards(self, sim: Simulation, time: int) -> None:
        """Restore the last checkpoint before `time` (µs) into the new simulation `sim`, if there is one yet."""
        if earlier := [stretch for stretch in self._stretches if stretch.start < time]:
            sim.restore(earlier[-1].checkpoint)

    def _extend(self, events: int) -> None:
        if self._is_over or self._events >= events:
            return
        sim = self._new_simulation()
        if self._end is not None:
            sim.restore(self._end)
        while not self._is_over and sim.events < events:
            self._run_stretch(sim)
        self._events, self._end = sim.events, sim.checkpoint()

    def _run_stretch(self, sim: Simulation) -> None:
        """Run one stretch, and keep it if it is new, the last one, or far enough from the previous one."""
        checkpoint, first, start = sim.checkpoint(), sim.events, sim.now
        timeout = longest_pending_timeout(sim)
        sim.finish(events=SURVEY_EVENTS)
        has_failed = bool(sim.invariant_checker.broken or sim.failures)  # the whole run reports that
        self._is_over = has_failed or sim.events < first + SURVEY_EVENTS
        notes = [note for _, note in sim.trace.notes.newest(SURVEY_EVENTS) if note.index > first]
        messages = [event[MESSAGE] for _, event in sim.trace.ring.newest(SURVEY_EVENTS) if event[KIND] in DELIVERIES]
        kinds = {note.kind for note in notes} | {f"message {kind_of(message)}" for message in messages}
        is_new = not kinds <= self._kinds and sum(stretch.is_new for stretch in self._stretches) < MAX_NEW_STRETCHES
        self._kinds |= kinds
        is_far = not self._stretches or first - self._stretches[-1].events >= first // GAP_FRACTION
        if first and sim.now > start and not has_failed and (is_new or is_far or self._is_over):
            survey = replace(
                self._survey,
                window=sim.now - start,
                note_times=tuple(sorted({note.time - start for note in notes})) or (0,),
                timeouts=distinct_timeouts([*self._survey.timeouts, timeout]),
            )
            self._stretches.append(Stretch(checkpoint, first, start, survey, is_new))
