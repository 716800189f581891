"""Finds the faults that caused a line of Events, which is usually a warning.

`RepairSearch` first looks for a fault that withheld a message. Other faults, such as an attack or a load spike,
withhold none. Such a fault is named if warnings of that kind are far more frequent with it than without it.
"""

from collections.abc import Iterator, Sequence, Set
from functools import partial
from statistics import fmean

from app.runs.cause_search.repair_search import RepairSearch
from app.runs.cause_search.replays import OVERRUN_SHARE, ReplayPlan, Replays, Steps
from app.runs.cause_search.seed_comparison import compare_seeds
from app.runs.rewinding.history import History
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.causes.likeness import Likeness, TargetNote
from engine.tools.explanation.causes.sentences import RepairEvidence, describe_causes, describe_repair_evidence
from engine.tools.explanation.causes.suspects import faults_before
from engine.tools.explanation.shared.faults import RecordedFault
from engine.tools.explanation.shared.trace_queries import has_notes_since
from engine.views.events import lines_of_event

MAX_FAULTS = 12  # the latest ones
MAX_LOOKBACK_EVENTS = 30_000
MIN_RATE_RATIO = 4
"""How many times as frequent a fault must make a warning. It then explains at least three in four of them."""

UNKNOWN_CAUSE = "The cause is unknown: no replay showed that one fault was needed."


def search_for_event(history: History, index: int, serial: int = 0) -> EventSearch | None:
    """Return the search for the event `index`. Return None if it is a command, or precedes the first fault.

    `serial` is that of a note, and selects its line if the event has several.
    Two kinds of the scenario's lines get a search: a warning, and a highlighted line, such as a state transfer, if the
    trace shows that its kind did not occur before the first fault. Return None for all other lines.
    """
    sim = history.sim
    faults = faults_before(sim, index)
    is_command = any(command.index == index for command in sim.series.latest_commands)
    if is_command or not faults:
        return None
    if not has_notes_since(sim, index):
        sim = history.simulation_at(index)
    try:
        lines = lines_of_event(sim, index)
    except SCENARIO_ERRORS:  # the Events pane reports a failing `narrate`
        return None
    lines = [(note, line) for note, line in lines if note.serial == serial] or lines
    lines = [(note, line) for note, line in lines if note.kind not in ENGINE_NOTE_KINDS]
    for note, line in lines:
        if line.tone in ("warn", "bad"):
            return EventSearch(history, TargetNote(sim, note), faults, is_warning=True)
    for note, line in lines:
        if line.tone == "accent" and has_notes_since(sim, 0):
            if any(other.kind == note.kind for other in sim.trace.notes if other.index < faults[0].start_event):
                return None
            return EventSearch(history, TargetNote(sim, note), faults, is_warning=False)
    return None


class EventSearch:
    """Searches for the causes of `target` on the current branch of `history`. `faults` are sorted by their start."""

    def __init__(
        self, history: History, target: TargetNote, faults: Sequence[RecordedFault], *, is_warning: bool
    ) -> None:
        self.replays = Replays(history)
        self.note = target.note
        self.repair_evidence: RepairEvidence | None = None
        """The evidence for the fault that withheld a message, once `steps` is exhausted."""
        self._frequency_causes: list[RecordedFault] = []  # the faults that make such warnings far more frequent
        earlier = [note for note in history.sim.trace.notes if note.index < faults[0].start_event]
        self._is_routine = any(map(target.is_same_kind, earlier))
        """Whether such notes occur before the first fault, or in a replay without the only fault that is tested."""
        self._is_warning = is_warning
        self._sim = history.sim
        self._target = target
        self._faults = [fault for fault in faults if not self._is_superseded(fault, faults[-1])][-MAX_FAULTS:]

    @property
    def causes(self) -> list[RecordedFault]:
        """The faults that the answer names."""
        return [*([self.repair_evidence.fault] if self.repair_evidence else []), *self._frequency_causes]

    @property
    def answer(self) -> list[str]:
        """A paragraph for each cause, and one if a replay failed.

        Without either, a warning gets `UNKNOWN_CAUSE`. A routine warning gets an empty answer instead, because that
        sentence would suggest that a fault is to blame.
        """
        paragraphs = [describe_repair_evidence(self._sim, self.repair_evidence)] if self.repair_evidence else []
        if self._frequency_causes:
            paragraphs.append(describe_causes(self._sim, self._frequency_causes))
        if self.replays.failure:
            paragraphs.append(self.replays.failure)
        return paragraphs or ([UNKNOWN_CAUSE] if self._is_warning and not self._is_routine else [])

    def name_causes(self, known: Set[int]) -> list[str]:
        """Return the sentence that names the causes, unless they all started in the `known` events."""
        is_news = any(fault.start_event not in known for fault in self.causes)
        return [describe_causes(self._sim, self.causes)] if is_news else []

    def steps(self) -> Iterator[None]:
        """Run the replays, and yield periodically.

        A failed replay ends the search, and the answer names its error. A bug in the search itself raises.
        """
        return self.replays.run_search(self._search())

    def _search(self) -> Steps[None]:
        note, replays = self.note, self.replays
        first_event = max(self._faults[0].start_event, note.index - MAX_LOOKBACK_EVENTS, replays.earliest_event)
        if first_event > note.index:
            return
        recorded = yield from replays.record_run(first_event, note.index)
        self._target.items = recorded.items_of(note)
        faults = [fault for fault in self._faults if fault.end_time >= recorded.start]
        repair_search = RepairSearch(replays, recorded, self._target, is_warning=self._is_warning)
        self.repair_evidence = yield from repair_search.search_among(faults)
        if not self._is_warning:
            return
        for fault in reversed(faults):
            is_worth_testing = fault.start_event >= first_event and self._may_be_another_cause(fault)
            if is_worth_testing and (yield from self._makes_warnings_frequent(fault)):
                self._frequency_causes.insert(0, fault)

    def _is_superseded(self, fault: RecordedFault, latest: RecordedFault) -> bool:
        """Return whether `fault` is too old to test.

        Such a fault ended before the `latest` fault started, and also more than the metrics' window before the note.
        """
        return fault.end_time < min(latest.start_time, self.note.time - self._sim.meters.window)

    def _may_be_another_cause(self, fault: RecordedFault) -> bool:
        """Return whether `fault` may be a cause besides those that were found.

        The fault must be active or recent: the time from its end to the note is at most its own duration, or half the
        metrics' window. A cause that started after the fault had ended also rules it out.
        """
        duration = fault.end_time - fault.start_time
        is_recent = self.note.time - fault.end_time <= max(duration, self._sim.meters.window // 2)
        return is_recent and all(cause is not fault and cause.start_time <= fault.end_time for cause in self.causes)

    def _makes_warnings_frequent(self, fault: RecordedFault) -> Steps[bool]:
        """Return whether warnings of the target's kind are `MIN_RATE_RATIO` times as frequent with `fault` as without.

        One replay with the user's seed comes first. If it still has the target, or several warnings of its kind, the
        fault is not the cause, and no further seeds are needed. A single other warning may be chance.
        """
        without = ReplayPlan.without(fault)
        start, end = self._counting_period(fault)
        is_only_tested_fault = len(self._faults) == 1
        notes = yield from self._notes_between(start, end, without)
        has_target = self._target.closest_likeness(self.replays.sim, notes) is Likeness.SAME_ITEMS
        if has_target or self._count_same_kind(notes) > 1:
            self._is_routine |= is_only_tested_fault
            return False
        measure = partial(self._count_warnings, start, end)
        any_difference = {0: 0.0}  # for the only harm
        counts = yield from compare_seeds(measure, without.with_fault(), without, any_difference)
        self._is_routine |= is_only_tested_fault and any(counts.sizes_without)
        return counts.is_clear and fmean(counts.sizes_with_fault) >= MIN_RATE_RATIO * fmean(counts.sizes_without)

    def _counting_period(self, fault: RecordedFault) -> tuple[int, int]:
        """Return the times (µs) between which warnings count: from the start of `fault` until shortly after the note.

        If the fault was repaired before the note, only the time around the note counts. The warnings during the fault
        do not show that it also caused a much later one.
        """
        time, step = self.note.time, self._sim.meters.step
        if fault.start_time < fault.end_time < time:
            margin = max(step, int(OVERRUN_SHARE * (time - fault.end_time)))
            return max(fault.end_time, time - margin), time + margin
        return fault.start_time, time + max(step, int(OVERRUN_SHARE * (time - fault.start_time)))

    def _count_warnings(self, start: int, end: int, plan: ReplayPlan) -> Steps[Sequence[float]]:
        """Return the only harm that `compare_seeds` compares here: the number of warnings of the target's kind."""
        return [self._count_same_kind((yield from self._notes_between(start, end, plan)))]

    def _count_same_kind(self, notes: Sequence[Noted]) -> int:
        return sum(map(self._target.is_same_kind, notes))

    def _notes_between(self, start: int, end: int, plan: ReplayPlan) -> Steps[list[Noted]]:
        """Return the notes of the replay `plan` from `start` to `end` (µs) that may resemble the target."""
        yield from self.replays.start(plan)
        notes: list[Noted] = []
        trace_notes = self.replays.sim.trace.notes
        notes_read = trace_notes.total
        for _ in self.replays.run_until(end):  # the trace keeps only its latest notes
            notes += trace_notes.after_serial(notes_read, lambda payload: not self._target.may_resemble(payload))
            notes_read = trace_notes.total
            yield
        return [note for note in notes if note.time >= start]
