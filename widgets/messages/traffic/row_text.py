"""Choose the words of a row of the message list, so that its label and its first field fit."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from engine.base.viewdata.panes import NetworkView
from widgets.kit.glyphs import ELLIPSIS, LOST
from widgets.kit.text import cells, clean, clip, fitting_fields, format_count, shorten
from widgets.messages.traffic.flows import Flow
from widgets.messages.traffic.groups import LARGE_GROUP, group_label

ARROW_WIDTH = 3  # columns between sender and receiver
GROUP_WIDTH = 7  # columns of a label such as `8 peers`
_NARROW_GROUP_WIDTHS = (5, 3)
_MIN_WIDTH_FOR_FIELD = 40  # a narrower row does not shorten names or labels to make room for a field
_NAME_WIDTHS = (9, 7, 6)
_MIN_VALUE_WIDTH = 7
_FIRST_ITEM = re.compile(r"[^=]*=(?:[^|\s]+?\||[\[({\"].+? )")  # of a field with several values, items or words


class RowText(NamedTuple):
    """The texts of a row without padding. `reserved` columns after the label hold the first field and the drops."""

    source: str
    target: str
    label: str
    fields: Sequence[str] = ()
    reserved: int = 0

    @property
    def route_width(self) -> int:
        """The columns of the sender, the arrow and the receiver."""
        return cells(self.source) + ARROW_WIDTH + cells(self.target)

    @property
    def content_width(self) -> int:
        """The columns that the row needs after the receiver."""
        return 1 + cells(self.label) + self.reserved


def choose_text(view: NetworkView, flow: Flow, end_width: int, width: int) -> RowText:
    """Return the fullest names and label that leave room for a field, or else that fit in `width` cells.

    No end of the flow takes more than `end_width` cells.
    """
    note = cells(_drop_notes(flow)[-1])
    fields = [clean(field) for field in flow.fields()]
    for first, field in _leading_fields(fields) if width >= _MIN_WIDTH_FOR_FIELD else ():
        reserved = 1 + cells(field) + note
        for text in _wordings(view, flow, end_width, _NAME_WIDTHS if field == _abridge(field) else ()):
            if text.route_width + text.content_width + reserved <= width:
                return text._replace(fields=fields[first:], reserved=reserved)
    for text in _wordings(view, flow, end_width, _NAME_WIDTHS, is_last_resort=True):
        if text.route_width + text.content_width + note <= width:
            return text._replace(fields=fields, reserved=note)
    note = cells(_without_total(_drop_notes(flow)[-1]))
    return text._replace(label=clip(text.label, width - text.route_width - 1 - note), reserved=note)


def fields_and_note(flow: Flow, fields: Sequence[str], width: int) -> tuple[str, str]:
    """Return the fields and the note about drops that fit in `width` cells. The first field outranks a longer note."""
    notes = _drop_notes(flow)
    first = fit_fields(fields[:1], width - cells(notes[-1]))
    note = next((text for text in notes if cells(first) + cells(text) <= width), _without_total(notes[-1]))
    return fit_fields(fields, width - cells(note)), note


def _leading_fields(fields: Sequence[str]) -> Iterator[tuple[int, str]]:
    """Yield the index and the text of each field that could follow the label, the best first."""
    for index, field in enumerate(fields):
        for text in dict.fromkeys([field, _abridge(field), _clip_value(field, 0)]):
            yield index, text


def _wordings(
    view: NetworkView, flow: Flow, end_width: int, name_widths: Sequence[int], *, is_last_resort: bool = False
) -> Iterator[RowText]:
    """Yield ever shorter texts: groups are counted, then the label is short, then names are clipped to `name_widths`.

    A name that ends in a number is clipped only as a last resort.
    """
    label, short_label = clean(flow.label), clean(flow.short_label)
    options = [
        (end_width, end_width, label),
        (GROUP_WIDTH, end_width, label),
        (GROUP_WIDTH, end_width, short_label),
        *[(group_width, end_width, short_label) for group_width in _NARROW_GROUP_WIDTHS],
    ]
    ends = [clean(view.names[end[0]]) for end in (flow.sources, flow.targets) if len(end) == 1]
    protected = 0 if is_last_resort else max([cells(name) for name in ends if name[-1:].isdigit()], default=0)
    options += [(_NARROW_GROUP_WIDTHS[-1], one, short_label) for one in name_widths if protected <= one < end_width]
    for group_width, name_width, text in options:
        source, target = [_name_end(view, end, group_width, name_width) for end in (flow.sources, flow.targets)]
        yield RowText(source, target, text)


def _drop_notes(flow: Flow) -> list[str]:
    """Return the ways to say how many messages were dropped, the longest first."""
    dropped, total = flow.dropped_count, len(flow.messages)
    if not dropped:
        return [""]
    if dropped == total:  # the arrow says so too
        return [" dropped", ""]
    part, whole = format_count(dropped), format_count(total)
    return [f" {part} of {whole} dropped", f" {part} dropped", f" {LOST}{part}/{whole}"]


def _without_total(note: str) -> str:
    """Shorten a note such as `✕2/3` to `✕2`, for a row that has no other room for its label."""
    return note.partition("/")[0]


def fit_fields(fields: Sequence[str], width: int) -> str:
    """Return the whole fields that fit in `width` cells, or else the first one shortened, if that fits."""
    return fitting_fields(fields, width) or fitting_fields([_clip_value(one, width - 1) for one in fields[:1]], width)


def _abridge(field: str) -> str:
    """Keep only the first of several values, items or words in `field`, as in `task=12|…`."""
    match = _FIRST_ITEM.match(field)
    return field if match is None else match[0].rstrip(" ,:") + ELLIPSIS


def _clip_value(field: str, width: int) -> str:
    """Abridge `field`, and clip it towards `width` cells as far as its value stays recognizable."""
    name, equals, value = _abridge(field).partition("=")
    clipped = clip(value, max(_MIN_VALUE_WIDTH, width - cells(name) - 1))
    return name + equals + (clipped if cells(clipped) > _MIN_VALUE_WIDTH // 2 else value)


def _name_end(view: NetworkView, agents: Sequence[int], group_width: int, name_width: int) -> str:
    """Name the senders or the receivers of a flow."""
    if len(agents) == 1:
        return shorten(clean(view.names[agents[0]]), name_width)
    names = [clean(view.names[agent]) for agent in agents[:LARGE_GROUP]]
    return group_label(names, len(view.layout.positions) - 1, group_width)
