"""The one-line summary of a note, such as `task-done task=37 queueTime=2.81s`."""

from functools import lru_cache
from typing import Any

from engine.declarations.display import Field
from engine.declarations.labels import note_display_of
from engine.declarations.notes import Note
from engine.runtime.trace.value_text import MAX_TEXT_LENGTH, ValueFormatter, is_empty
from engine.views.summaries import FieldValue, printable


def note_fields(note: Note, formatter: ValueFormatter) -> tuple[str, ...]:
    """Return `label=value` for each field of `note` that is neither hidden, empty nor at its default."""
    defaults = _field_defaults(type(note))
    values = [FieldValue(*one, formatter) for one in formatter.field_values(shown_fields(note, formatter), note)]
    return tuple(
        [
            printable(one.summary(MAX_TEXT_LENGTH))
            for one in values
            if one.is_in_summary and not is_empty(one.value) and one.value != defaults.get(one.field.path)
        ]
    )


def shown_fields(note: Note, formatter: ValueFormatter) -> list[Field]:
    """Return the fields of `note` that are not hidden, in the order of its class, and then the computed ones."""
    display = note_display_of(type(note))
    declared = {field.path or field.label: field for field in display.fields}
    fields = [
        declared.pop(name) if name in declared else Field(name, "", format=formatter.format_in(note, name))
        for name in note.__struct_fields__
        if name not in display.hidden
    ]
    return [*fields, *declared.values()]


@lru_cache(maxsize=512)
def _field_defaults(kind: Any) -> dict[str, Any]:
    """Return the default value of each field of the note class `kind` that has one."""
    defaults = kind.__struct_defaults__
    return dict(zip(kind.__struct_fields__[-len(defaults) :], defaults, strict=True)) if defaults else {}
