"""Follows one task, request or other item through the messages, timers and attributes that mention it."""

from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from typing import Any, NamedTuple

from engine.declarations.notes import ENGINE_NOTE_KINDS, note_items
from engine.runtime.events import KIND, MESSAGE, NOBODY, TARGET, Event, Kind
from engine.runtime.trace.timer_labels import split_timer_name
from engine.runtime.trace.trace import Noted
from engine.runtime.trace.value_text import SCALARS, record_fields
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.states import AttributeChange
from engine.views.summaries import Summary

MAX_LEARNED_CHANGES = 100
MAX_PARTS = 2  # of an identifier in a note
MIN_NAME_LENGTH = 3  # for a name to match a longer one, as `job` matches `job_id`

COLLECTIONS = (Mapping, Set, list, deque)

Parts = tuple[int | str, ...]
"""An identifier, such as `(2, 1)` for part 1 of run 2."""


def parts_of(key: Any) -> Parts:
    """Return the identifier in a key or an item of a collection. That of a record is its first field."""
    if isinstance(key, int | str):
        return () if isinstance(key, bool) else (key,)
    if isinstance(key, tuple) and not hasattr(key, "_fields"):
        return tuple([part for part in key if type(part) in (int, str)])
    fields = None if isinstance(key, SCALARS + COLLECTIONS) else record_fields(key)
    if isinstance(key, Mapping):
        fields = list(key.items())
    return parts_of(fields[0][1]) if fields and isinstance(fields[0][1], int | str) else ()


def are_alike(first: str, second: str) -> bool:
    """Return whether two names of fields or attributes probably mean the same thing."""
    shorter, longer = sorted((first.lower(), second.lower()), key=len)
    return shorter == longer or (len(shorter) >= MIN_NAME_LENGTH and shorter in longer)


class TracedSubject(NamedTuple):
    """An item with the identifier `parts`. `names` has the fields that carry each part, as far as they are known.

    A small number can mean many things, so a match only guides the selection of facts.
    """

    parts: Parts
    names: tuple[frozenset[str], ...]

    def __str__(self) -> str:
        return ", ".join(map(str, self.parts))

    def is_key(self, key: Any) -> bool:
        """Return whether `key` identifies the subject, a part of it, or the whole to which it belongs."""
        parts = parts_of(key)
        if parts and all(own == other for own, other in zip(self.parts, parts, strict=False)):
            return True
        return len(self.parts) == 1 and isinstance(self.parts[0], str) and self.parts[0] in parts

    def is_value(self, name: str, value: Any) -> bool:
        """Return whether the field or attribute `name` has a `value` that refers to the subject."""
        if isinstance(value, Mapping):
            return any(self.is_entry(key, one) for key, one in value.items())
        if type(value) is int:
            return value == self.parts[0] and self.is_named(name)
        if isinstance(value, COLLECTIONS):
            return any(map(self.is_key, value))
        if type(value) is tuple and len(self.parts) == 1 and self.is_named(name):
            return self.parts[0] in value
        if not isinstance(value, SCALARS) and (fields := record_fields(value)):
            return self.is_in(fields)
        return self.is_key(value)

    def is_entry(self, key: Any, value: Any) -> bool:
        """Return whether an entry of a dict is about the subject."""
        return self.is_key(key) or (not isinstance(value, (int, *COLLECTIONS)) and self.is_value("", value))

    def is_in(self, fields: list[tuple[str, Any]]) -> bool:
        """Return whether one of `fields` refers to the subject."""
        return any(self.is_value(name, value) for name, value in fields if isinstance(value, (int, str, tuple, list)))

    def is_timer(self, name: Any) -> bool:
        """Return whether the timer `name` is about the subject, as `("lock", 2, 1)` and `"lock-2"` are."""
        label, arguments = split_timer_name(name)
        if arguments:
            return self.is_key(arguments[0]) if type(arguments[0]) is tuple else self.is_key(tuple(arguments))
        return isinstance(label, str) and label.endswith(tuple([f"{mark}{self.parts[0]}" for mark in " -_:"]))

    def is_changed_by(self, change: AttributeChange) -> bool:
        """Return whether `change` concerns the subject."""
        before, after = (self.is_value(change.attribute, value) for value in (change.before, change.after))
        return before != after if isinstance(change.after, Set | list | deque) else before or after

    def is_named(self, name: str) -> bool:
        """Return whether a field or an attribute called `name` carries the first part of the identifier."""
        return any(are_alike(name, known) for known in self.names[0])


def message_fields(log: RunLog, message: Any, receiver: int) -> list[tuple[str, Any]]:
    """Return the names and values of the fields of `message`, without those of its envelope."""
    content = Summary.of(log.sim, message, receiver if log.sim.network.is_agent(receiver) else NOBODY).layers()[-1]
    if isinstance(content, Mapping):
        return [(str(name), value) for name, value in content.items()]
    return [] if isinstance(content, SCALARS) else record_fields(content) or []


def is_about(log: RunLog, message: Event, subjects: Iterable[TracedSubject]) -> bool:
    """Return whether `message` mentions one of `subjects`."""
    fields = message_fields(log, message[MESSAGE], message[TARGET])
    return any(subject.is_in(fields) for subject in subjects)


def subjects_at(log: RunLog, index: int, subjects: Sequence[TracedSubject]) -> Sequence[TracedSubject]:
    """Return `subjects`, or the other item of the same kind if the message `index` is about that instead."""
    if not (subjects and log.is_message(index)) or is_about(log, log[index], subjects):
        return subjects
    names = subjects[0].names[:1]
    fields = message_fields(log, log[index][MESSAGE], log[index][TARGET])
    others = [value for name, value in fields if name in names[0] and type(value) in (int, str)]
    return [TracedSubject((others[0],), names)] if others else subjects


def keys_of(log: RunLog, index: int) -> list[TracedSubject]:
    """Return the values with which the event `index` may look up an entry: its fields, or its timer's arguments."""
    event = log[index]
    if log.is_message(index):
        values = [value for _, value in message_fields(log, event[MESSAGE], event[TARGET])]
    else:
        values = list(split_timer_name(event[MESSAGE])[1])
    return [TracedSubject((value,), (frozenset(),)) for value in values if type(value) in (int, str)]


def fields_of(log: RunLog, index: int) -> Iterator[tuple[str, Any]]:
    """Yield the fields of the message that the event `index` received, of its notes and of the messages it sent."""
    for event in (*([log[index]] if log.is_message(index) else []), *log.sent_during(index)):
        yield from message_fields(log, event[MESSAGE], event[TARGET])
    for note in log.notes_of(index):
        if note.kind not in ENGINE_NOTE_KINDS:
            yield from note_items(note.data)


def changed_keys(change: AttributeChange) -> list[Parts]:
    """Return the identifiers of the entries or items that `change` added, removed or altered."""
    before, after = (
        list(map(parts_of, one)) if isinstance(one, COLLECTIONS) else [] for one in (change.before, change.after)
    )
    keys = dict.fromkeys([*before, *after])
    return [key for key in keys if key and (isinstance(change.after, Mapping) or (key in before) != (key in after))]


def key_names(log: RunLog, agent: int, attribute: str, position: int = 0) -> frozenset[str]:
    """Return the fields whose value was the part `position` of the key whenever the collection `attribute` changed."""
    matches: Counter[str] = Counter()
    misses: Counter[str] = Counter()
    changes = [(index, one) for index, all_ in log.states.history(agent) for one in all_ if one.attribute == attribute]
    for index, change in changes[:MAX_LEARNED_CHANGES]:
        if parts := [key[position] for key in changed_keys(change) if len(key) > position]:
            for name, value in fields_of(log, index):
                if type(value) in (int, str):
                    (matches if value in parts else misses)[name] += 1
    reliable = {name: count for name, count in matches.items() if count > 3 * misses[name]}
    best = max(reliable.values(), default=0)
    return frozenset([name for name, count in reliable.items() if count == best or (count > 2 and not misses[name])])


def violated_subject(log: RunLog) -> TracedSubject | None:
    """Return the item in the notes that violate a safety invariant: their leading fields, as far as they agree."""
    notes = log.conflict.notes or [one for one in log.notes_of(log.symptom.index) if one.kind not in ENGINE_NOTE_KINDS]
    if not notes:
        return None
    last = [log[index] for messages in log.links.values() for index in messages[-MAX_LEARNED_CHANGES:]]
    fields = {name for event in last for name, _ in message_fields(log, event[MESSAGE], event[TARGET])}
    shared = [
        (name, value)
        for name, value in note_items(notes[0].data)
        if type(value) in (int, str) and all(_has_value(note, value) for note in notes)
    ]
    parts = [(name, value) for name, value in shared if any(are_alike(name, field) for field in fields)][:MAX_PARTS]
    if not parts:
        return None
    return TracedSubject(tuple([value for _, value in parts]), tuple([frozenset([name]) for name, _ in parts]))


def _has_value(note: Noted, value: object) -> bool:
    return any(type(one) is type(value) and one == value for _, one in note_items(note.data))


def events_about(log: RunLog, subject: TracedSubject) -> list[int]:
    """Return the messages and timers that mention `subject`, and the events that changed it, oldest first."""
    found = {
        index
        for agent in list(log.states.versions)
        for index, changes in log.states.history(agent)
        if any(map(subject.is_changed_by, changes))
    }
    for index in range(log.states_start + 1, log.symptom.index + 1):
        event = log[index]
        if log.is_message(index):
            if is_about(log, event, [subject]):
                found.add(index)
        elif event[KIND] == Kind.TIMER and subject.is_timer(event[MESSAGE]):
            found.add(index)
    found |= {
        note.index
        for note in log.notes
        if note.kind not in ENGINE_NOTE_KINDS and subject.is_in([*note_items(note.data)])
    }
    return sorted(index for index in found if index in log and log[index][KIND] != Kind.COMMAND)
