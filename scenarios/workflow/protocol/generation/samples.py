"""Turns a slot into a JSON value."""

import base64
from collections.abc import Mapping, Sequence
from enum import Enum
from typing import Any, NamedTuple

from scenarios.workflow.protocol.asl.analysis.slots import Slot
from scenarios.workflow.protocol.asl.analysis.symbols import BASE64, JSON, TEXT, Encoding
from scenarios.workflow.protocol.asl.scope import MISSING
from scenarios.workflow.protocol.asl.values import as_text, to_text

MAX_VALUES = 5_000  # in one sample; after that, arrays get no further items
TRIAL_TAG = "0000"


class Form(Enum):
    """The kind of value in a slot. Different branches of a definition may need different forms of one slot."""

    ARRAY = "array"
    OBJECT = "object"
    STRING = "string"  # that holds another value
    SCALAR = "scalar"
    USUAL = "usual"  # the first of these that the slot needs


class PerItem(NamedTuple):
    """An edit of a slot inside an array, with another of the `values` in each item."""

    values: Sequence[Any]


Edits = Mapping[Slot, Any]
"""Departures from the usual sample: for each slot a JSON value, a Form, a PerItem, or MISSING to leave it out."""


def forms_of(slot: Slot) -> list[Form]:
    """Return the forms that the definition needs of `slot`. The first is its usual form."""
    is_text = slot.example is MISSING or isinstance(slot.example, str)
    needs = (
        (Form.ARRAY, slot.element is not None),
        (Form.OBJECT, bool(slot.members)),
        (Form.SCALAR, not is_text and not (slot.members and isinstance(slot.example, dict))),
        (Form.STRING, bool(slot.contents)),
        (Form.SCALAR, isinstance(slot.example, str) and not slot.contents),
    )
    return [form for form, is_needed in needs if is_needed] or [Form.SCALAR]


def form_with(slot: Slot) -> Form:
    """Return the form that the parent of `slot` must have to contain it."""
    parent = slot.parent
    assert parent is not None
    if slot in (parent.element, parent.size):
        return Form.ARRAY
    return Form.STRING if slot in parent.contents.values() else Form.OBJECT


def sample(slot: Slot, edits: Edits, tag: str = TRIAL_TAG) -> Any:
    """Return a value for `slot`. A string whose content does not matter is the name of its field, and `tag`."""
    return _Sampler(edits).value(slot, tag)


class _Sampler:
    def __init__(self, edits: Edits) -> None:
        self.edits = edits
        self.count = 0
        self.indexes = [0]  # of the items that are being built

    def value(self, slot: Slot, tag: str) -> Any:
        self.count += 1
        form = self.edits.get(slot, Form.USUAL)
        if isinstance(form, PerItem):
            return form.values[self.indexes[-1] % len(form.values)]
        if not isinstance(form, Form):
            return form
        match forms_of(slot)[0] if form is Form.USUAL else form:
            case Form.ARRAY:
                return self.array(slot, tag)
            case Form.OBJECT:
                members = {name: self.value(member, tag) for name, member in slot.members.items()}
                return {name: value for name, value in members.items() if value is not MISSING}
            case Form.STRING:
                contents = {encoding: self.value(content, tag) for encoding, content in slot.contents.items()}
                return "".join([_encode(value, encoding) for encoding, value in contents.items()])
        value = slot.fallback if slot.example is MISSING else slot.example
        return f"{slot.name}-{tag}" if value == TEXT else value

    def array(self, slot: Slot, tag: str) -> list[Any]:
        assert slot.element is not None and slot.size is not None
        items: list[Any] = []
        for index in range(self.value(slot.size, tag)):
            self.indexes.append(index)
            item = self.value(slot.element, f"{tag}{index or ''}")
            self.indexes.pop()
            if item is MISSING or (items and self.count > MAX_VALUES):
                break
            items.append(item)
        return items


def _encode(value: Any, encoding: Encoding) -> str:
    if value is MISSING:
        return ""
    if encoding == JSON:
        return to_text(value)
    if encoding == BASE64:
        return base64.b64encode(as_text(value).encode()).decode()
    return encoding.separator.join(map(as_text, value)) if isinstance(value, list) else as_text(value)
