"""`--narrate`: print the events of a run as plain text, for screen readers, logs and pipes."""

from __future__ import annotations

from typing import TYPE_CHECKING

from app.base.reports.plaintext import print_text
from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_metric
from engine.base.viewdata.panes import NarrationLine
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.observers.evidence import Evidence
from engine.views.events import event_error_line, event_line, is_routine
from engine.views.metrics import listed_metric_views
from engine.views.verdict import plain_sentence, verdict_headline

if TYPE_CHECKING:
    from engine.runtime.trace.trace import TraceEvent
    from engine.simulation import Simulation


class Narrator:
    """Prints one line per event: the virtual time, the `label` of the run if it has one, and the text.

    A line that repeats within a streak of events of one kind is printed once, and again with its count when the streak
    ends.
    """

    def __init__(self, sim: Simulation, label: str = "") -> None:
        self.sim = sim
        self._label = f"{label}: " if label else ""
        self._last_serial = 0  # The serial number of the last note printed.
        self._kind = ""
        self._printed_time = 0
        self._repeats: dict[str, tuple[int, int]] = {}  # The count and last time of each text in this streak.
        self._failed_kinds: set[str] = set()  # Note kinds whose formatting raised an exception.
        self._judged_time = 0  # That of the latest reading of the work that the judge has had.
        self._verdict: object = None  # What the latest verdict has said, apart from its running counts.

    def print_intro(self) -> None:
        """Print the scenario's title, its number of agents and the seed."""
        sim = self.sim
        agents = plural(len(sim.present()), "agent")
        self._print(sim.now, f"{type(sim.scenario).title} begins, with {agents} and seed {sim.seed}.")

    def advance(self, events: int) -> bool:
        """Run up to `events` events and print each line right after its event. Return False if the run has ended."""
        for _ in range(events):
            is_running = self.sim.advance(1)
            self.print_new_events()
            if not is_running:
                return False
        return True

    def print_new_events(self) -> None:
        """Print the notes that were recorded since the last call, and any new verdict of the judge."""
        self._print_new_notes()
        if self.sim.fault_log.periods and self.sim.series.work.time != self._judged_time:
            self._judged_time = self.sim.series.work.time
            self._print_new_verdict()

    def _print_new_verdict(self) -> None:
        headline = verdict_headline(self.sim)
        if headline is None:
            self._verdict = None
            return
        said = headline.kind, headline.harm, headline.has_obstacle
        if said != self._verdict:
            self._print_repeats()
            self._print(self.sim.now, plain_sentence(headline.texts))
        self._verdict = said

    def _print_new_notes(self) -> None:
        trace = self.sim.trace
        if trace.note_count == self._last_serial:
            return
        last_serial = self._last_serial
        self._last_serial = trace.note_count
        for note in [note for note in trace.notes if note.serial > last_serial]:
            event = trace.describe_note(note)
            if (line := self._describe_event(event)) is not None:
                self._print_unless_repeated(event.kind, line)

    def _describe_event(self, event: TraceEvent) -> NarrationLine | None:
        try:
            return event_line(self.sim, event)
        except SCENARIO_ERRORS as error:
            if event.kind in self._failed_kinds:
                return None
            self._failed_kinds.add(event.kind)
            return event_error_line(event, error)

    def _print_unless_repeated(self, kind: str, line: NarrationLine) -> None:
        if kind != self._kind and not is_routine(kind, line):
            self._print_repeats()
            self._kind = kind
        times, _ = self._repeats.get(line.text, (0, 0))
        if kind not in ENGINE_NOTE_KINDS:
            self._repeats[line.text] = times + 1, line.time
        if not times:
            self._print(line.time, line.text)

    def _print_repeats(self) -> None:
        """Print the counts in time order. If other lines have followed the last repeat, its count takes their time."""
        for text, (times, last) in sorted(self._repeats.items(), key=lambda item: item[1][1]):
            if times > 1:
                self._print(max(last, self._printed_time), f"{text.removesuffix('.')} ({times:,} times).")
        self._repeats.clear()

    def print_ending(self, reason: str) -> None:
        """Print the `reason` why the run ended, and the final metrics."""
        self._print_repeats()
        self._print(self.sim.now, f"The run is over; {reason}.")
        try:
            metrics = [metric for metric in listed_metric_views(self.sim) if metric.value != format_metric(None)]
        except SCENARIO_ERRORS:  # The run's outcome reports this error.
            return
        for metric in metrics:
            unit = metric.unit if metric.unit in ("", "%") else f" {metric.unit}"
            self._print(self.sim.now, f"{metric.label}: {metric.value}{unit}.")

    def print_evidence(self, evidence: Evidence) -> None:
        """Print what a run without a violation has checked, without the symbols of the headline."""
        for line in evidence.report().splitlines():
            self._print(self.sim.now, f"{line.lstrip('✓?! ').removesuffix('.')}.")

    def _print(self, moment: int, text: str) -> None:
        self._printed_time = moment
        print_text(f"{brief_duration(moment)}  {self._label}{text}")
