"""The details of one message: its outcome, each field with its meaning, and the rule that its receiver applies."""

from __future__ import annotations

from collections.abc import Mapping
from itertools import islice
from typing import TYPE_CHECKING

from engine.base.duration import SECOND, spaced_duration
from engine.base.tone import Tone
from engine.base.viewdata.panes import Item, MessageDetails
from engine.declarations.describe import kind_of
from engine.declarations.display import receiver_rule
from engine.declarations.envelope import ENVELOPE_DISPLAYS, Envelope
from engine.declarations.labels import display_of, is_declared
from engine.runtime.events import IN_FLIGHT, KIND, NOBODY, SOURCE, TARGET, Event, Kind
from engine.runtime.trace.value_text import SCALARS, ordered_items, record_fields
from engine.views.summaries import FieldValue, Summary

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_ITEMS = 8  # that are listed below a field that counts them

_OUTCOMES: dict[int, tuple[str, Tone]] = {
    Kind.DELIVER: ("delivered", "good"),
    Kind.ENVELOPE: ("delivered", "good"),
    Kind.LOST: ("lost in transit", "bad"),
    Kind.CUT: ("blocked by the partition", "bad"),
    Kind.DROPPED: ("dropped by the receiver", "bad"),
    Kind.HELD: ("queued for a frozen receiver", "warn"),
}


def is_message(sim: Simulation, event: Event) -> bool:
    """Return whether `event` carries a message from one agent to another."""
    return event[KIND] in _OUTCOMES and event[SOURCE] != NOBODY and sim.network.is_agent(event[TARGET])


def describe_outcome(sim: Simulation, event: Event, *, is_pending: bool) -> tuple[str, Tone]:
    """Describe what happened to the message of `event`, or for how long it has been in flight."""
    due, number, _, _, kind, _, _, sent = event
    if is_pending and kind in IN_FLIGHT:
        return f"in flight for {spaced_duration(sim.now - sent)}", "accent"
    outcome, tone = _OUTCOMES[kind]
    if kind == Kind.HELD and number in sim.holds.recently_held:
        outcome = "held by a command"
    return f"{outcome} at {due / SECOND:,.3f} s, after {spaced_duration(due - sent)}", tone


def message_details(sim: Simulation, event: Event, index: int) -> MessageDetails:
    """Return the details of the message of `event`. `index` is that of the event, or 0 while it is in flight."""
    _, number, target, source, kind, message, _, _ = event
    summary = Summary.of(sim, message, target)
    content = summary.layers()[-1]
    words = " ".join(summary.unnamed_content())
    outcome, tone = describe_outcome(sim, event, is_pending=not index)
    return MessageDetails(
        number=number,
        label=summary.label,
        kind=kind_of(message),
        sender=sim.names[source],
        receiver=sim.names[target],
        outcome=outcome,
        tone=tone,
        is_delivered=index > 0 and kind in (Kind.DELIVER, Kind.ENVELOPE),
        purpose=_purpose(type(content)),
        fields=(*([Item("content", words)] if words else []), *map(_field_item, summary.field_values())),
        rule=" ".join(filter(None, [_rule(layer, sim.params) for layer in summary.layers()])),
    )


def _purpose(kind: type) -> str:
    """Return the first paragraph of the docstring of a declared message class, with labels for the fields in it."""
    text = " ".join((kind.__doc__ or "").partition("\n\n")[0].split()) if is_declared(kind) else ""
    for field in display_of(kind).fields:
        text = text.replace(f"`{field.path}`", field.label)
    return text.replace("`", "")


def _rule(layer: object, params: object) -> str:
    display = ENVELOPE_DISPLAYS[layer.purpose] if isinstance(layer, Envelope) else display_of(type(layer))
    return receiver_rule(display, params)


def _field_item(one: FieldValue) -> Item:
    """Return the row of a field. If the field counts the items of a collection, the first ones are its children."""
    field, value, formatter = one
    text = formatter.field_text(field, value)
    if not field.count or isinstance(value, SCALARS):
        return Item(field.label, text, meaning=field.meaning)
    if isinstance(value, Mapping):
        items = [{key: value[key]} for key in islice(value, MAX_ITEMS)]
    else:
        items = list(islice(ordered_items(value), MAX_ITEMS)) if record_fields(value) is None else []
    parts = tuple([Item("", formatter.text(item, field.format)) for item in items])
    return Item(field.label, text, parts, len(value) - len(parts) if parts else 0, meaning=field.meaning)
