"""Describes how an event changed its agent: its notes and its state."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import accumulate

from engine.base.plural import abbreviate_list
from engine.declarations.notes import ENGINE_NOTE_KINDS
from engine.runtime.events import MESSAGE, TARGET
from engine.runtime.trace.value_text import SCALARS, mapping_formats, record_fields
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.sentences import abbreviate, describe_note, narrate_note
from engine.tools.explanation.violations.states import AttributeChange, change_of, is_equal
from engine.tools.explanation.violations.subjects import TracedSubject, key_names, keys_of, parts_of
from engine.tools.explanation.violations.values import formatter_for, relevant_items
from engine.views.summaries import Summary

MAX_VALUE_LENGTH = 44
MAX_CHANGES_LENGTH = 140  # characters
MAX_ATTRIBUTES = 3  # unchanged ones
MAX_DEPTH = 3  # of a change within nested values
MAX_PARTS_LENGTH = 90  # of the changed entries or fields of one value


def describe_notes(log: RunLog, index: int) -> list[str]:
    """Describe the notes of the event `index` that the invariant checked, and the first one of the Events pane."""
    notes = [note for note in log.notes_of(index) if note.kind not in ENGINE_NOTE_KINDS]
    narrated = [note for note in notes if narrate_note(log.sim, note)]
    checked = [note for note in notes if note in log.conflict.notes]
    checked = checked or [note for note in notes if note.kind in log.checked_kinds][:1]
    return [describe_note(log.sim, note) for note in notes if note in checked or note in narrated[:1]]


def describe_handling(
    log: RunLog, index: int, shown: Iterable[int], subjects: Sequence[TracedSubject], *, is_repeated: bool = False
) -> list[str]:
    """Describe how the event `index` changed its agent, and the state that the agent kept.

    `shown` are the other events of the explanation. Of a collection, the entries about `subjects` are described.
    With `is_repeated`, the event stands for earlier ones too, during which the state may have been different.
    """
    agent = log[index][TARGET]
    changes = log.states.changes(agent, index)
    if changes is None:
        return []
    if index in log.states.starts:
        state = log.states.after(agent, index) or {}
        names = [name for name, value in state.items() if any(one.is_value(name, value) for one in subjects)]
        names += [name for name in log.states.reads.get(index, ()) if isinstance(state.get(name), int)]
        text = describe_state(log, agent, index, list(dict.fromkeys(names))[:MAX_ATTRIBUTES], subjects)
        return [f"State: {text}"] if text else []
    kept = describe_kept(log, index, subjects)
    if not changes and is_repeated:
        return ["None of them changes the state", *([f"At the last: {kept}"] if kept else [])]
    if not changes:
        is_expected = index in log.faults.interruptions or (log.is_message(index) and not log.sent_during(index))
        return [f"State unchanged: {kept}"] if kept else ["State unchanged"] if is_expected else []
    changed = describe_changes(log, agent, index, index, shown, subjects)
    if kept and not changed:  # only attributes changed that are usually left out
        changed = f"{changes[0].attribute} changes"
    texts = {"State": changed, "Unchanged": kept}
    return [f"{label}: {text}" for label, text in texts.items() if text]


def describe_kept(log: RunLog, index: int, subjects: Sequence[TracedSubject]) -> str:
    """Describe the attributes that the event `index` did not change, but that may have decided its outcome.

    They are those that differ from the message's field of the same name, such as a term, and the variables it read.
    """
    states, agent = log.states, log[index][TARGET]
    state, changed = states.after(agent, index) or {}, states.changed_attributes(agent, index)
    fields = Summary.of(log.sim, log[index][MESSAGE], agent).field_values() if log.is_message(index) else []
    values = {one.field.path: one.value for one in fields if isinstance(one.value, int | str | tuple)}
    differing = [name for name, value in values.items() if name in state and not is_equal(value, state[name])]
    variables = states.variables(agent) if log.symptom.invariant else state  # a constant can cause an exception
    read = [name for name in states.reads.get(index, ()) if name in variables]
    names = [name for name in dict.fromkeys([*differing, *read]) if name not in changed]
    return describe_state(log, agent, index, names[:MAX_ATTRIBUTES], subjects, keys=keys_of(log, index))


def describe_changes(
    log: RunLog, agent: int, first: int, last: int, shown: Iterable[int], subjects: Sequence[TracedSubject] = ()
) -> str:
    """Describe how the events `first` to `last` changed `agent`, as in `leader s1 → none`.

    The changes of `subjects` come first, and then the attributes that the agent's other `shown` events read or changed.
    """
    states = log.states
    others = [index for index in shown if index != first and log[index][TARGET] == agent]
    read = {name for index in others if index > first for name in states.reads.get(index, ())}
    changed = {name for index in others for name in states.changed_attributes(agent, index)}
    rarity = {name: position for position, name in enumerate(states.variables(agent))}

    def rank(change: AttributeChange) -> tuple[int, ...]:
        is_relevant = any(subject.is_changed_by(change) for subject in subjects)
        return not is_relevant, change.attribute not in read, change.attribute not in changed, rarity[change.attribute]

    changes = sorted([one for one in states.changes(agent, first, last) or () if one.attribute in rarity], key=rank)
    changes = [_with_relevant_items_first(change, subjects) for change in changes]
    texts = [_describe_change(log, agent, change, change.attribute) for change in changes]
    while len(texts) > 1 and len("; ".join(texts)) > MAX_CHANGES_LENGTH:
        texts.pop()
    if others_changed := [change.attribute for change in changes[len(texts) :]]:
        texts.append(f"{abbreviate_list(others_changed)} also {'changes' if len(others_changed) == 1 else 'change'}")
    return "; ".join(texts)


def _with_relevant_items_first(change: AttributeChange, subjects: Sequence[TracedSubject]) -> AttributeChange:
    """Reorder the entries of a dict, so that an abbreviation keeps those about `subjects`."""
    before, after = (
        relevant_items(one, subjects) | one if type(one) is dict else one for one in (change.before, change.after)
    )
    return change._replace(before=before, after=after)


def _describe_change(log: RunLog, agent: int, change: AttributeChange, path: str, depth: int = 0) -> str:
    """Describe `change` under the name `path`. Of a dict or a record, describe the parts that differ."""
    if _value_text(log, agent, change.attribute, change.after).endswith("…") and not change.is_partial:
        change = change_of(change.attribute, change.before, change.after, whole_items=0)
    before, after = (_value_text(log, agent, change.attribute, value) for value in (change.before, change.after))
    inner = _inner_changes(log, agent, change) if depth < MAX_DEPTH else []
    is_record = not isinstance(change.after, Mapping)
    has_own_text = is_record and before != after and not after.startswith("(")
    if inner and not has_own_text:
        if len(inner) == 1 or not (is_record or depth):
            return _listed([_describe_change(log, agent, one, path + suffix, depth + 1) for one, suffix in inner])
        names = [suffix.strip(".[]") for _, suffix in inner]
        parts = [
            _describe_change(log, agent, one, name, MAX_DEPTH) for (one, _), name in zip(inner, names, strict=True)
        ]
        return f"{path} ({_listed(parts)})"
    if before == after:
        return f"{path} changes"
    if change.is_partial and not any(is_equal(old, new) for old in change.before for new in change.after):
        parts = [f"loses {before}" if change.before else "", f"gains {after}" if change.after else ""]
        return f"{path} {' and '.join(filter(None, parts))}"
    if change.after is None and before.endswith("…"):
        return f"{path} is cleared"
    return f"{path} {before} → {after}"


def _listed(parts: Sequence[str]) -> str:
    """Join the first `parts` of a change, and count the rest."""
    count = max(1, sum(length <= MAX_PARTS_LENGTH for length in accumulate(len(part) + 2 for part in parts)))
    return abbreviate_list(parts, count)


def _inner_changes(log: RunLog, agent: int, change: AttributeChange) -> list[tuple[AttributeChange, str]]:
    """Return the changed entries of a dict or fields of a record, each with the suffix that selects it.

    The result is empty unless both values have the same keys.
    """
    if type(change.before) is not type(change.after) or isinstance(change.after, SCALARS):
        return []
    is_dict = isinstance(change.after, Mapping)
    before, after = (one if is_dict else dict(record_fields(one) or ()) for one in (change.before, change.after))
    keys = [key for key in before if not is_equal(before[key], after[key])] if before.keys() == after.keys() else []
    if is_dict:
        name = change.attribute
        return [(change_of(name, before[key], after[key]), _key_text(log, agent, name, key)) for key in keys]
    return [(change_of(key, before[key], after[key]), f".{key}") for key in keys]


def describe_state(
    log: RunLog,
    agent: int,
    index: int,
    names: Sequence[str],
    subjects: Sequence[TracedSubject],
    *,
    keys: Sequence[TracedSubject] = (),
    length: int = MAX_VALUE_LENGTH,
) -> str:
    """Describe the attributes `names` of `agent` after the event `index`.

    Of a collection that has entries about `subjects` and others, describe only the former. Of another that is longer
    than `length` characters, describe the entries for `keys`.
    """
    state = log.states.after(agent, index) or {}
    texts = []
    for name in filter(state.__contains__, names):
        value = state[name]
        relevant = relevant_items(value, subjects)
        whole = _value_text(log, agent, name, value, length)
        is_whole_shown = not whole.endswith(("…", " more]"))
        if not (relevant or is_whole_shown) and (entries := relevant_items(value, keys)):
            relevant = entries
        if subjects and relevant == {} and not is_whole_shown and _could_have(log, agent, name, value, subjects[0]):
            texts.append(f"{name} has no entry for {subjects[0]}")
        elif not relevant or len(relevant) == len(value) or (is_whole_shown and not isinstance(value, Mapping)):
            texts.append(f"{name} {whole}")
        else:
            texts.append(f"{name} includes {_value_text(log, agent, name, relevant, 2 * MAX_VALUE_LENGTH)}")
    return "; ".join(texts)


def _could_have(log: RunLog, agent: int, name: str, entries: Mapping[object, object], subject: TracedSubject) -> bool:
    """Return whether the keys of the attribute `name` identify the same kind of thing as `subject`."""
    has_same_types = all([*map(type, parts_of(key))] == [*map(type, subject.parts)] for key in entries)
    return has_same_types and any(map(subject.is_named, {name, *key_names(log, agent, name)}))


def _key_text(log: RunLog, agent: int, name: str, key: object) -> str:
    formatter = formatter_for(log, agent)
    text = formatter.text(key, mapping_formats({key: True}, formatter.format_of(name))[1])
    return text if text.startswith("[") and isinstance(key, tuple) else f"[{text}]"


def _value_text(log: RunLog, agent: int, name: str, value: object, length: int = MAX_VALUE_LENGTH) -> str:
    formatter = formatter_for(log, agent)
    format = formatter.format_of(name)
    if not isinstance(value, Mapping):  # the value of an entry has the second half of a format such as `agent: time`
        format = format.rpartition(":")[2].strip()
    return abbreviate(formatter.text(value, format), length)
