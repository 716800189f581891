"""Ranks the events of all agents by rarity. Under load, a bug usually acts in a path that the run seldom takes."""

from collections.abc import Container, Hashable, Iterator, Mapping, Sequence
from typing import Any

from engine.runtime.events import KIND, MESSAGE, TARGET, Kind
from engine.tools.explanation.violations.actions import is_ack
from engine.tools.explanation.violations.awaited import checked_attributes, last_progress
from engine.tools.explanation.violations.requests import repeats_of
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.subject_events import type_of_event
from engine.tools.explanation.violations.subjects import TracedSubject, is_about

MAX_RARE = 3  # events of a rare kind
MAX_CRASHES = 2
MIN_IDLE_REPEATS = 10  # after the last progress and the last command


class EventKinds:
    """The events whose states are known, grouped by what they did."""

    def __init__(self, log: RunLog) -> None:
        self._log = log
        kinds: dict[Hashable, list[int]] = {}
        for index in range(log.states_start + 1, log.symptom.index + 1):
            if kind := _kind_of(log, index):
                kinds.setdefault(kind, []).append(index)
        self._kinds = list(kinds.values())
        self.counts = {index: len(events) for events in kinds.values() for index in events}
        """For each event, the number of events of its kind."""

    def is_rare(self, index: int) -> bool:
        return self.counts.get(index, 0) <= MAX_RARE

    def routine_series(self, events: Container[int]) -> list[list[int]]:
        """Return the `events` of each kind that keeps repeating after a run is stuck, such as heartbeats."""
        log = self._log
        if not log.symptom.is_overdue:
            return []
        progress = [last_progress(log, agent, names) for agent, names in checked_attributes(log).items()]
        idle_since = max([0, *progress, *log.faults.texts])
        alike = [[index for index in kind if index in events] for kind in self._kinds]
        return [series for series in alike if sum(index > idle_since for index in series) >= MIN_IDLE_REPEATS]

    def ranked(self) -> list[int]:
        """Return all events, those of the rarest kinds first, and among them those nearest to a fault or the end."""
        landmarks = [*self._log.faults.commands, *([] if self._log.symptom.is_overdue else [self._log.symptom.index])]
        return sorted(
            self.counts,
            key=lambda index: (self.counts[index], min([abs(index - one) for one in landmarks], default=-index)),
        )

    def rare(self, subjects: Sequence[TracedSubject]) -> list[int]:
        """Return the rare events from the first fault on, ranked, with those about `subjects` first.

        The run without faults has the earlier events too, so of those only the sources of the state that a crash erased
        are added. A dropped message counts only if no copy arrived later.
        """
        log, start = self._log, min(self._log.faults.commands, default=0)
        events = [index for index in self.ranked() if index > start and self.is_rare(index)]
        events = [one for one in events if log.is_handled(one) or not any(map(log.is_delivered, repeats_of(log, one)))]
        events.sort(key=lambda index: not _mentions(log, index, subjects))
        return list(dict.fromkeys([*_sources_of_lost_state(log), *events]))


def _sources_of_lost_state(log: RunLog) -> Iterator[int]:
    """For each of the last crashes, yield the event that had set the rarest of the variables that it erased."""
    states, crashes = log.states, [one for fault in log.faults.commands for one in log.faults.crashes_by(fault)]
    for agent, crash, restart in crashes[-MAX_CRASHES:]:
        lost = {change.attribute for change in states.changes(agent, crash, restart) or ()}
        sources = [states.last_change(agent, name, crash) for name in states.variables(agent) if name in lost]
        yield from filter(log.is_handled, sources[:1])


def _kind_of(log: RunLog, index: int) -> Hashable:
    """Return the role, the message or timer, and the shape of the effects, or None if the event is not ranked."""
    event = log[index]
    if not log.is_handled(index):
        is_dropped = log.is_message(index) and event[KIND] != Kind.HELD and not is_ack(event)
        return (log.label_of(index), "dropped") if is_dropped else None
    changes = log.states.changes(event[TARGET], index)
    if changes is None or (is_ack(event) and not changes):
        return None
    return (
        type_of_event(log, index),
        frozenset([one.attribute for one in changes if any(_decreases(one.before, one.after))]),
        frozenset([type(one[MESSAGE]) for one in log.sent_during(index) if not is_ack(one)]),
        frozenset([note.kind for note in log.notes_of(index)]),
    )


def _decreases(before: Any, after: Any) -> Iterator[bool]:
    """Yield whether an integer, or each integer in a dict, has gone down. Terms and offsets seldom do."""
    if isinstance(before, Mapping) and isinstance(after, Mapping):
        for key in before.keys() & after.keys():
            yield from _decreases(before[key], after[key])
    yield type(before) is int is type(after) and after < before


def _mentions(log: RunLog, index: int, subjects: Sequence[TracedSubject]) -> bool:
    if log.is_message(index):
        return is_about(log, log[index], subjects)
    return any(subject.is_timer(log[index][MESSAGE]) for subject in subjects)
