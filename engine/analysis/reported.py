"""The detector for anomalies that a scenario recognizes itself."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from engine.analysis.detector import Correction, Report, TraceDetector
from engine.analysis.window import TracePoint, Window
from engine.declarations.notes import AnomalyNote, Note, note_items
from engine.runtime.events import NOBODY

if TYPE_CHECKING:
    from engine.simulation import Simulation


class ReportedAnomalies(TraceDetector):
    """Turns each `AnomalyNote` into a finding."""

    reads_every_window = True

    def __init__(self, sim: Simulation) -> None:
        self._serial = 0  # of the last note that was read

    def read(self, window: Window) -> Iterator[Report]:
        sim = window.sim
        notes = sim.trace.notes.after_serial(self._serial, unless=lambda kind: not issubclass(kind, AnomalyNote))
        self._serial = sim.trace.note_count
        for note in notes:
            if isinstance(note.data, AnomalyNote):
                message = Note.sentence(note.data, sim.name_of(note.agent), sim.name_of)
                agents = () if note.agent == NOBODY else (note.agent,)
                moment = TracePoint(note.index, note.time)
                evidence = {"type": note.kind, **dict(note_items(note.data))}
                corrected = note.data.corrects()
                key = Correction(corrected) if corrected else ("reported", note.serial)
                yield key, window.finding("anomaly", agents, moment, message, **evidence)
