"""The message list: one row per flow, such as `miner-5 → miner-7  inv block=00a3…d691`."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Cause
from widgets.kit.glyphs import LOST
from widgets.kit.text import Line, cells, clean, fit, format_seconds, line_cells
from widgets.kit.viewport import CAUSE_INK
from widgets.messages.traffic.flows import Flow, is_in_flight
from widgets.messages.traffic.row_text import ARROW_WIDTH, GROUP_WIDTH, RowText, choose_text, fields_and_note

DELIVERED, IN_FLIGHT = "→", "▷"
DOWN = (Health.CRASHED, Health.FAILED)
TIMES_MIN_WIDTH = 50
"""Narrower rows have no time."""
_CONTENT_WIDTH = 40  # columns for the label and the fields, before groups are named more exactly
_GROUP_EXTRA_WIDTH = 8  # columns that a group may take beyond one name


class Columns(NamedTuple):
    """The widths of the time, of one end of a flow at most, and of a row. They do not depend on the rows shown."""

    time: int
    names: int
    width: int


class Row(NamedTuple):
    """A drawn flow, with the column of its arrow and the columns of its senders and its receivers."""

    line: Line
    arrow_column: int
    source_columns: range
    target_columns: range


def plan_columns(view: NetworkView, width: int) -> Columns:
    """Divide `width` cells among the columns."""
    time = len(format_seconds(view.now, 2)) + 1 if width >= TIMES_MIN_WIDTH else 0
    longest = max(map(len, view.names), default=0)
    room = (width - time - ARROW_WIDTH - _CONTENT_WIDTH) // 2
    return Columns(time, max(GROUP_WIDTH, longest, min(room, longest + _GROUP_EXTRA_WIDTH)), width)


def highlight_inks(view: NetworkView, selected: int | None) -> dict[int, str]:
    """Return the inks of the agents that do not have their own colour: the selected one, and those that are down."""
    inks = {} if selected is None else {selected: "chosen!"}
    return inks | {node.id: "bad" for node in view.nodes if node.health in DOWN}


def flow_rows(view: NetworkView, flows: Sequence[Flow], columns: Columns, inks: Mapping[int, str]) -> list[Row]:
    """Draw each flow: time, senders, arrow, receivers, label, fields, and how many of its messages were dropped."""
    width = columns.width - columns.time
    texts = _align([choose_text(view, flow, columns.names, width) for flow in flows], columns.names, width)
    return [_flow_row(view, flow, text, columns, inks) for flow, text in zip(flows, texts, strict=True)]


def _align(texts: Sequence[RowText], end_width: int, width: int) -> list[RowText]:
    """Pad the names so that the arrows and the labels line up, or else only the labels. Content outranks padding."""
    if 2 * end_width + ARROW_WIDTH + _CONTENT_WIDTH <= width:  # room for columns that never move
        source = target = end_width
    else:
        source = max([cells(text.source) for text in texts])
        target = max([cells(text.target) for text in texts])
    if all(source + ARROW_WIDTH + target + text.content_width <= width for text in texts):
        return [one._replace(source=fit(one.source, source, "right"), target=fit(one.target, target)) for one in texts]
    route = max([text.route_width for text in texts])
    if all(route + text.content_width <= width for text in texts):
        return [one._replace(target=one.target + " " * (route - one.route_width)) for one in texts]
    return list(texts)


def _flow_row(view: NetworkView, flow: Flow, text: RowText, columns: Columns, inks: Mapping[int, str]) -> Row:
    is_dropped = flow.dropped_count == len(flow.messages)
    arrow = LOST if is_dropped else IN_FLIGHT if any(map(is_in_flight, flow.messages)) else DELIVERED
    line: Line = [
        (fit(f"{format_seconds(flow.sent, 2)} ", columns.time, "right") if columns.time else "", "dim"),
        (text.source, _end_ink(flow.sources, inks)),
        (f" {arrow} ", "bad!" if is_dropped else "plain"),
        (text.target, _end_ink(flow.targets, inks)),
        (" ", "plain"),
        (text.label, "bad" if is_dropped else kind_ink(view, flow.kind)),
    ]
    shown, note = fields_and_note(flow, text.fields, columns.width - line_cells(line))
    source_end = columns.time + cells(text.source)
    return Row(
        [*line, (shown, "dim"), (note, "bad")],
        source_end + 1,
        range(columns.time, source_end),
        range(source_end + ARROW_WIDTH, columns.time + text.route_width),
    )


def _end_ink(agents: Sequence[int], inks: Mapping[int, str]) -> str:
    return "title" if len(agents) > 1 else inks.get(agents[0], f"@{agents[0]}")


def cause_row(view: NetworkView, number: int, cause: Cause, columns: Columns) -> Line:
    """Draw one numbered step of a trace."""
    line: Line = [(str(number), CAUSE_INK), (" ", "plain")]
    if columns.time:
        line.append((fit(f"{format_seconds(cause.sent, 2)} ", columns.time, "right"), "dim"))
    route = f" {DELIVERED} ".join([clean(view.names[agent]) for agent in cause.way])
    return [*line, (route, "chosen!"), (f" {clean(cause.label)}", "plain")]


def kind_ink(view: NetworkView, kind: str) -> str:
    """Return the ink of a message kind."""
    tone = next((declared.tone for declared in view.kinds if declared.kind == kind), "accent")
    return "plain" if tone == "dim" else tone
