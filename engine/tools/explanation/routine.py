"""Finds the events that continue after a run is stuck, such as heartbeats, so that they do not displace the others."""

from __future__ import annotations

from collections.abc import Hashable, Iterable

from engine.runtime.events import TARGET
from engine.tools.explanation.awaited import checked_attributes
from engine.tools.explanation.run_log import RunLog
from engine.tools.explanation.subject_events import type_of_event

MIN_IDLE_REPEATS = 10  # after the last progress and the last command


def routine_series(log: RunLog, events: Iterable[int]) -> list[list[int]]:
    """Return the series of like `events` that keep repeating while a liveness invariant is pending, oldest first.

    Like events have the same agent, type and kinds of note, and change the same attributes. None of those is an
    attribute that the invariant reads, because its last change precedes the repeats.
    """
    if not log.symptom.is_overdue:
        return []
    end = log.symptom.index + 1
    progress = [
        log.states.last_change(agent, name, end) for agent, names in checked_attributes(log).items() for name in names
    ]
    idle_since = max([0, *progress, *log.faults.texts])
    alike: dict[Hashable, list[int]] = {}
    for index in events:
        if log.is_handled(index):
            notes = frozenset(note.kind for note in log.notes_of(index))
            alike.setdefault((log[index][TARGET], type_of_event(log, index), notes), []).append(index)
    return [series for series in alike.values() if sum(index > idle_since for index in series) >= MIN_IDLE_REPEATS]
