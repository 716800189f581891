"""Finds the faults that caused a line of Events.

`RepairSearch` names a fault that withheld a message. Any other fault is named if such warnings are far more frequent
with it than without it, around the time of the line.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from statistics import fmean

from app.runs.cause_search.likeness import Likeness, RealNote
from app.runs.cause_search.repair_search import RepairSearch
from app.runs.cause_search.replays import OVERRUN, RepairReplays, ReplayLimitError, ReplayPlan, Steps
from app.runs.cause_search.seed_comparison import compare_seeds
from app.runs.rewinding.history import History
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.causes.sentences import (
    RepairEvidence,
    describe_causes,
    describe_repair_evidence,
)
from engine.tools.explanation.shared.faults import Fault, end_of, faults_until
from engine.views.events import lines_of_event

MAX_FAULTS = 12  # the latest ones
MAX_LOOKBACK_EVENTS = 30_000
MIN_RATE_RATIO = 4  # with the fault to without it. At a lower one, chance would explain too many single warnings.

UNKNOWN_CAUSE = "The cause is unknown: no replay showed that one fault was needed."


def search_for(history: History, index: int, text: str) -> CauseSearch | None:
    """Return the search for the event `index`. If the event has several lines, `text` begins with the one to explain.

    Return None for a fault itself, for an event before the first fault, and for a routine event. An event is routine
    unless it is a warning, or a highlight of a kind that did not occur before the first fault.
    """
    sim = history.sim
    faults = faults_until(sim, index)
    if not faults or any(given.index == index for given in sim.series.latest_commands):
        return None
    if not has_notes_since(sim, index):
        sim = history.simulation_at(index)
    try:
        lines = lines_of_event(sim, index)
    except SCENARIO_ERRORS:  # the Events pane reports a failing `narrate`
        return None
    lines = [(note, line) for note, line in lines if text.startswith(line.text.removesuffix("."))] or lines
    lines = [(note, line) for note, line in lines if note.kind not in ENGINE_NOTE_KINDS]
    for note, line in lines:
        if line.tone in ("warn", "bad"):
            return CauseSearch(history, RealNote(sim, note), faults, is_warning=True)
    for note, line in lines:
        if line.tone == "accent" and has_notes_since(sim, 0):
            usual = {one.kind for one in sim.trace.notes if one.index < faults[0][0].start.event}
            return None if note.kind in usual else CauseSearch(history, RealNote(sim, note), faults, is_warning=False)
    return None


def has_notes_since(sim: Simulation, index: int) -> bool:
    """Return whether the trace still has all notes of the event `index`."""
    notes = sim.trace.notes
    return notes.total <= len(notes) or notes[0].index < index


class CauseSearch:
    """Searches among the `faults` for the causes of `real`, on the current branch of `history`."""

    def __init__(self, history: History, real: RealNote, faults: Sequence[Fault], *, is_warning: bool) -> None:
        self.replays = RepairReplays(history)
        self.repair: RepairEvidence | None = None
        """The fault that withheld a message, once `steps` is exhausted."""
        self._counted: list[Fault] = []
        earlier = [note for note in history.sim.trace.notes if note.index < faults[0][0].start.event]
        self._is_routine = any(map(real.is_same_kind, earlier))  # whether such warnings also occur without a fault
        self._is_warning = is_warning
        self._sim = history.sim
        self._real = real
        self.note = real.note
        self._faults = [fault for fault in faults if not self._is_superseded(fault, faults[-1])][-MAX_FAULTS:]

    @property
    def causes(self) -> list[Fault]:
        """The faults that the answer names."""
        return [*([self.repair.fault] if self.repair else []), *self._counted]

    @property
    def answer(self) -> list[str]:
        """A paragraph for each cause. Without one, only a warning that is not routine gets `UNKNOWN_CAUSE`."""
        paragraphs = [describe_repair_evidence(self._sim, self.repair)] if self.repair else []
        paragraphs += [describe_causes(self._sim, self._counted)] if self._counted else []
        return paragraphs or ([UNKNOWN_CAUSE] if self._is_warning and not self._is_routine else [])

    def steps(self) -> Iterator[None]:
        """Run the replays, and yield after each few events."""
        with suppress(ReplayLimitError, *SCENARIO_ERRORS):  # a replay can fail where the run did not
            note, replays = self.note, self.replays
            first = max(self._faults[0][0].start.event, note.index - MAX_LOOKBACK_EVENTS, replays.earliest_event)
            if first > note.index:
                return
            recorded = yield from replays.record_run(first, note.index)
            self._real.items = recorded.items_of(note)
            faults = [fault for fault in self._faults if end_of(fault) >= recorded.start]
            search = RepairSearch(replays, recorded, self._real, is_warning=self._is_warning)
            self.repair = yield from search.search_among(faults)
            for fault in reversed(faults) if self._is_warning else ():
                is_open = fault[0].start.event >= first and self._may_be_another_cause(fault)
                if is_open and (yield from self._makes_frequent(fault)):
                    self._counted.insert(0, fault)

    def _is_superseded(self, fault: Fault, latest: Fault) -> bool:
        """Return whether `fault` had ended before the `latest` one started, and a window before the note."""
        return end_of(fault) < min(latest[0].start.time, self.note.time - self._sim.meters.window)

    def _may_be_another_cause(self, fault: Fault) -> bool:
        """Return whether `fault` is not named yet, and has ended neither long ago nor before a named one started."""
        end = end_of(fault)
        is_recent = self.note.time - end <= max(end - fault[0].start.time, self._sim.meters.window // 2)
        return is_recent and all(cause is not fault and cause[0].start.time <= end for cause in self.causes)

    def _makes_frequent(self, fault: Fault) -> Steps[bool]:
        """Return whether a replay without `fault` lacks the note, and if its kind is rare without `fault`."""
        plan, (start, end) = ReplayPlan(fault[0].start.time, fault), self._window(fault)
        is_only_fault = len(self._faults) == 1
        notes = yield from self._notes_between(start, end, plan)
        if self._real.likeness_of(self.replays.sim, notes) is Likeness.SAME_ITEMS or self._count_alike(notes) > 1:
            self._is_routine |= is_only_fault
            return False
        measure = partial(self._measure, start, end)
        comparison = yield from compare_seeds(measure, plan._replace(is_repaired=False), plan, {0: 0})
        self._is_routine |= is_only_fault and any(comparison.without)
        return comparison.is_clear and fmean(comparison.with_fault) >= MIN_RATE_RATIO * fmean(comparison.without)

    def _window(self, fault: Fault) -> tuple[int, int]:
        """Return the times (µs) between which warnings count: from the fault, or from its repair if that came first.

        Long after a repair, the warnings that followed it say nothing about this one.
        """
        time, start, end = self.note.time, fault[0].start.time, end_of(fault)
        step = self._sim.meters.step
        if start < end < time:
            margin = max(step, int(OVERRUN * (time - end)))
            return max(end, time - margin), time + margin
        return start, time + max(step, int(OVERRUN * (time - start)))

    def _measure(self, start: int, end: int, plan: ReplayPlan) -> Steps[Sequence[float]]:
        return [self._count_alike((yield from self._notes_between(start, end, plan)))]

    def _count_alike(self, notes: Sequence[Noted]) -> int:
        return sum(map(self._real.is_same_kind, notes))

    def _notes_between(self, start: int, end: int, plan: ReplayPlan) -> Steps[list[Noted]]:
        """Return the notes of the replay `plan` from `start` to `end` (µs) that may resemble the real one."""
        yield from self.replays.start(plan)
        notes: list[Noted] = []
        kept = self.replays.sim.trace.notes
        serial = kept.total
        for _ in self.replays.run_until(end):
            notes += kept.after_serial(serial, lambda payload: not self._real.may_resemble(payload))
            serial = kept.total
            yield
        return [note for note in notes if note.time >= start]
