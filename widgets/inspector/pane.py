"""The inspector: one agent's state, timers and messages as a collapsible tree, or two agents side by side."""

from collections.abc import Collection, Iterator, Sequence
from typing import Any, ClassVar, NamedTuple

from textual.binding import Binding, BindingType

from engine.base.duration import spaced_duration
from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow, Inspection, Item
from widgets.inspector.value_diff import format_differences, format_state_change, pair_items, preview_contents
from widgets.kit.glyphs import CLOSED, DIFFERS, DURABLE, EVENT_TONE, HEALTH, HEALTH_TONE, LOST, OPEN, event_glyph
from widgets.kit.line_list import LineList
from widgets.kit.palette import text_ink
from widgets.kit.text import (
    Line,
    cells,
    clean,
    clip,
    fit_line,
    fitting_fields,
    format_count,
    format_seconds,
    line_cells,
)

_NAME_WIDTH = 14  # the column of names, before the values
_INDENT = 2
_MAX_VALUE_WIDTH = 44  # the column of the declared values, before their meanings
_MIN_VALUE_WIDTH = 12
_MEANING_GAP = 3

STATE, OTHER_STATE, LAST_CHANGE = "State", "Other state", "Last change"
TIMERS, MESSAGES, LAST_EVENTS = "Timers", "Messages", "Last events"
_DOWN = (Health.CRASHED, Health.FAILED)

Path = tuple[str, ...]


class _Row(NamedTuple):
    path: Path
    depth: int
    name: tuple[tuple[str, str], ...]
    value: tuple[tuple[str, str], ...] = ()
    other: tuple[tuple[str, str], ...] | None = None  # side by side, the other agent's value
    mark: str = ""  # "≠" if the two agents differ, "→" if the last event changed the value
    is_expandable: bool = False
    is_expanded: bool = False
    meaning: str = ""  # of a declared field
    fields: tuple[str, ...] = ()  # of a message; as many follow the value as fit


class _Compared(NamedTuple):
    """A value, and its counterpart in another agent or at an earlier time. `shown` is one that is not None."""

    shown: Item
    item: Item | None
    other: Item | None


class _Columns(NamedTuple):
    """The widths of the longest name, value and meaning among the declared fields."""

    name: int = 0
    value: int = 0
    meaning: int = 0


class Inspector(LineList):
    """The inspector's tree. Enter or a double click toggles a node; left collapses it and right expands it."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(
            "left",
            "collapse",
            "Collapse",
            show=False,
            id="inspector.close",
            tooltip="Collapse the node, or go to its parent",
        ),
        Binding("right", "expand", "Expand", show=False, id="inspector.open", tooltip="Expand the node"),
    ]

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(header=2, id=id)
        self._inspection: Inspection | None = None
        self._beside: Inspection | None = None
        self._rows: list[_Row] = []
        self._columns = _Columns()
        self._collapsed: set[Path] = {(OTHER_STATE,)}
        self._expanded: set[Path] = set()

    @property
    def agent(self) -> int | None:
        """The id of the agent shown."""
        return self._inspection.row.id if self._inspection is not None else None

    def show(self, inspection: Inspection, beside: Inspection | None = None) -> None:
        """Draw `inspection`, and optionally a second one `beside` it. Keep the cursor and the collapsed nodes."""
        path = self._rows[self.cursor].path if self.cursor is not None and self.cursor < len(self._rows) else None
        if inspection.row.id != self.agent:
            self._columns = _Columns()
        self._inspection, self._beside = inspection, beside
        self._lay_out()
        if path is not None:
            self.cursor = next((index for index, row in enumerate(self._rows) if row.path == path), self.cursor)
        elif self._rows:
            self.cursor = 0
        self.rows_changed()

    def _lay_out(self) -> None:
        self._rows = list(self._all_rows()) if self._inspection is not None else []
        self.rows = len(self._rows)
        declared = [row for row in self._rows if row.meaning]
        self._columns = _Columns(
            max([line_cells(list(row.name)) for row in declared], default=0),
            max([self._columns.value, *[line_cells(list(row.value)) for row in declared]]),  # it never shrinks
            max([cells(row.meaning) for row in declared], default=0),
        )

    def _is_expanded(self, path: Path) -> bool:
        return path in self._expanded or (len(path) == 1 and path not in self._collapsed)

    # Rows

    def _all_rows(self) -> Iterator[_Row]:
        inspection, beside = self._inspection, self._beside
        if inspection is None:
            return
        yield from self._state_rows(inspection, beside)
        if beside is None:
            yield from self._change_rows(inspection)
        yield from self._timer_rows(inspection, beside)
        if beside is None:
            yield from self._message_rows(inspection)
            yield from self._event_rows(inspection)

    def _section_row(self, name: str, size: int, note: Sequence[tuple[str, str]] = ()) -> _Row:
        title = ((name, "title!"), (f"  {format_count(size)}   ", "dim"), *note)
        return _Row((name,), 0, title, is_expandable=True, is_expanded=self._is_expanded((name,)))

    def _change_rows(self, inspection: Inspection) -> Iterator[_Row]:
        """Yield the section that shows what the agent's last event changed, as old → new."""
        event = inspection.changed_by
        if event is None:
            return
        cause = (
            f"{event.summary} from {event.peer or 'itself'}" if event.message_kind else f"{event.kind} {event.summary}"
        )
        note = ((clean(cause), "plain"), (f" at {format_seconds(event.time, 3)} s", "dim"))
        yield self._section_row(LAST_CHANGE, sum([change.more or 1 for change in inspection.changes]), note)
        if self._is_expanded((LAST_CHANGE,)):
            for position, change in enumerate(inspection.changes):
                name = (("  ", "plain"), (clean(change.path), "plain"))
                yield _Row((LAST_CHANGE, str(position)), 1, name, tuple(format_state_change(change)))

    def _state_rows(self, inspection: Inspection, beside: Inspection | None) -> Iterator[_Row]:
        """Yield the section of the declared fields, and then that of the other attributes.

        If the agent's class declares no fields, the first section has all attributes.
        """
        down = inspection.row.health in _DOWN
        legend = " survived the crash, " if down else " durable (survives a crash)"
        note: Line = [(DURABLE, "plain"), (legend, "dim")] if inspection.durable else []
        if down:
            note.append((f"{LOST} lost", "dim"))
        if beside is not None:
            note += [(f"   {DIFFERS}", "warn"), (" differs", "dim")]
        declared: list[_Compared] = []
        others: list[_Compared] = []
        for item, other in pair_items(inspection.state, inspection.before if beside is None else beside.state):
            shown = item if beside is None else item or other  # removed values are listed under the last change
            if shown is not None:
                (declared if shown.meaning else others).append(_Compared(shown, item, other))
        durable = {*inspection.durable, *(beside.durable if beside else ())}
        yield from self._attribute_rows(STATE, declared or others, durable, note)
        if declared and others:
            yield from self._attribute_rows(OTHER_STATE, others, durable, [])

    def _attribute_rows(
        self, section: str, values: Sequence[_Compared], durable: Collection[str], note: Line
    ) -> Iterator[_Row]:
        """Yield one section of the state. Empty attributes share its last row, unless they are declared fields."""
        yield self._section_row(section, len(values), note)
        if not self._is_expanded((section,)):
            return
        empty = []
        for shown, item, other in values:
            is_durable = shown.attribute in durable
            if shown.text == "none" and not shown.meaning and (item == other or not (item and other)):
                empty.append(f"{DURABLE} {clean(shown.name)}" if is_durable else clean(shown.name))
            else:
                yield from self._value_rows((section, shown.name), 1, item, other, is_durable)
        if empty:
            yield _Row((section, "∅"), 1, (("  empty: ", "dim"), (", ".join(empty), "dim")))

    def _value_rows(
        self, path: Path, depth: int, item: Item | None, other: Item | None, durable: bool
    ) -> Iterator[_Row]:
        shown = item or other
        assert shown is not None
        is_down = self._inspection is not None and self._inspection.row.health in _DOWN
        lost = is_down and not durable and bool(shown.attribute)  # a computed value may come from durable ones
        if depth > 1:
            prefix = ""
        elif lost:
            prefix = f"{LOST} "
        else:
            prefix = f"{DURABLE} " if durable else "  "
        name = ((prefix, "bad" if lost else "plain"), (clean(shown.name) or "·", "plain" if shown.name else "dim"))
        has_parts = bool(item and item.parts) or bool(other and other.parts)
        is_expanded = has_parts and self._is_expanded(path)
        if self._beside is not None:
            mark = DIFFERS if item and other and item != other else ""
            sides = _format_value(item, is_expanded, other), _format_value(other, is_expanded, item)
            yield _Row(path, depth, name, *sides, mark, has_parts, is_expanded)
        else:
            compared = bool(self._inspection and self._inspection.before)
            mark = "→" if compared and item != other else ""
            value = _format_value(item, is_expanded)
            yield _Row(path, depth, name, value, None, mark, has_parts, is_expanded, clean(shown.meaning))
        if is_expanded:
            yield from self._child_rows(path, depth, item, other)

    def _child_rows(self, path: Path, depth: int, item: Item | None, other: Item | None) -> Iterator[_Row]:
        omitted = item.left_out if item else 0
        if omitted:
            yield _Row((*path, "⋯"), depth + 1, ((f"{format_count(omitted)} older", "dim"),))
        paired = pair_items(item.parts if item else (), other.parts if other else ())
        for index, (child, counterpart) in enumerate(paired, omitted):
            shown = child or counterpart
            if child is None and self._beside is None:
                continue
            key = shown.name if shown and shown.name else str(index)
            yield from self._value_rows((*path, key), depth + 1, child, counterpart, durable=False)

    def _timer_rows(self, inspection: Inspection, beside: Inspection | None) -> Iterator[_Row]:
        yield self._section_row(TIMERS, len(inspection.timers))
        if not self._is_expanded((TIMERS,)):
            return
        own = {name: _time_remaining(due - inspection.now) for name, due in inspection.timers}
        others = {name: _time_remaining(due - beside.now) for name, due in beside.timers} if beside else {}
        for name in dict.fromkeys((*own, *others)):
            left = ((own.get(name, "–"), "title"),)
            right = ((others.get(name, "–"), "title"),) if beside else None
            mark = DIFFERS if beside and (name in own) != (name in others) else ""
            yield _Row((TIMERS, name), 1, (("  ", "plain"), (clean(name), "plain")), left, right, mark)

    def _message_rows(self, inspection: Inspection) -> Iterator[_Row]:
        yield self._section_row(MESSAGES, len(inspection.mail), (("in flight to this agent", "dim"),))
        if not self._is_expanded((MESSAGES,)):
            return
        for message in inspection.mail:
            sender = clean(inspection.senders.get(message.source, str(message.source)))
            value: Line = [
                ("from ", "dim"),
                (sender, "plain"),
                (f" {_time_remaining(message.due - inspection.now)}", "dim"),
            ]
            if message.lost:
                value.append((f"  {event_glyph('lost')} will be dropped", "bad"))
            value.append((f"  {clean(message.summary.label)}", "plain"))
            name = (("  ", "plain"), (f"m{message.number}", "dim"))
            yield _Row((MESSAGES, str(message.number)), 1, name, tuple(value), fields=message.summary.fields)

    def _event_rows(self, inspection: Inspection) -> Iterator[_Row]:
        yield self._section_row(LAST_EVENTS, len(inspection.events), (("newest first", "dim"),))
        if not self._is_expanded((LAST_EVENTS,)):
            return
        for position, event in enumerate(reversed(inspection.events)):
            tone = event.tone if event.tone != "plain" else EVENT_TONE.get(event.kind, "plain")
            is_own = event.agent == inspection.row.name
            action = f"{event_glyph(event.kind)} {clean(event.kind)} "
            peer = event.peer
            if event.kind == "deliver":
                action, peer = ("← from ", event.peer or "itself") if is_own else ("→ to ", event.agent)
            elif not is_own:
                peer = event.agent
            description = (
                (action, text_ink(tone)),
                (f"{clean(peer)}  " if peer else "", "plain"),
                (clean(event.summary), "plain"),
            )
            name = (("  ", "plain"), (f"{format_seconds(event.time, 3)} s", "dim"))
            yield _Row((LAST_EVENTS, f"{event.index}.{position}"), 1, name, description, fields=event.fields)

    # Drawing

    def header_key(self) -> Any:
        return [
            (inspection.row, inspection.reach, inspection.now)
            for inspection in (self._inspection, self._beside)
            if inspection is not None
        ]

    def draw_header(self, y: int, width: int) -> Line:
        """Return the agent's name, health, state and partition in line 0, and a rule below."""
        inspection, beside = self._inspection, self._beside
        if inspection is None or y:
            return [(" " + "─" * max(0, width - 2), "faint")]
        if beside is not None:
            first, column = _column_widths(width - 1)
            times_differ = inspection.now != beside.now
            left, right = (
                _agent_line(
                    side.row, f"{side.run} {f'at {format_seconds(side.now, 3)} s' if times_differ else ''}".strip()
                )
                for side in (inspection, beside)
            )
            return [(" " * (first - 1), "plain"), *fit_line(left, column), (" ", "plain"), *right]
        line = _agent_line(inspection.row)
        if inspection.reach:
            line.append((f"   ╎ {clean(inspection.reach)}", "warn"))
        return line

    def row_key(self, index: int) -> Any:
        return self._rows[index], self._columns

    def draw_row(self, index: int, width: int) -> Line:
        """Return a row's change mark, indentation, name, and its value with its meaning or two values."""
        row = self._rows[index]
        fold = (OPEN if row.is_expanded else CLOSED) if row.is_expandable else " "
        ink = "warn" if row.mark == DIFFERS else "accent"
        line: Line = [(" ", "plain"), (row.mark or " ", ink), (f"{'':{_INDENT * row.depth}}{fold} ", "dim")]
        if not row.value and row.other is None:
            return [*line, *row.name]
        if row.meaning:
            line += [*fit_line(list(row.name), self._columns.name), ("  ", "plain")]
            return [*line, *self._value_and_meaning(row, width - line_cells(line))]
        if row.other is None:
            used = sum(len(text) for text, _ in row.name)
            line += [*row.name, (" " * max(2, _NAME_WIDTH + 2 - used), "plain"), *row.value]
            return [*line, (fitting_fields(row.fields, width - line_cells(line)), "plain")]
        first, column = _column_widths(width)
        return [
            *fit_line([*line, *row.name], first - 1),
            (" ", "plain"),
            *fit_line(list(row.value), column),
            (" ", "plain"),
            *row.other,
        ]

    def _value_and_meaning(self, row: _Row, width: int) -> Line:
        """Return the last two columns of a declared field. In a narrow pane, a long value displaces its meaning."""
        columns = self._columns
        column = min(columns.value, _MAX_VALUE_WIDTH, max(_MIN_VALUE_WIDTH, width - columns.meaning - _MEANING_GAP))
        used = min(line_cells(list(row.value)), max(column, width - cells(row.meaning) - _MEANING_GAP, width // 2))
        value = fit_line(list(row.value), max(column, used))
        return [*value, (" " * _MEANING_GAP + clip(row.meaning, width - line_cells(value) - _MEANING_GAP), "dim")]

    # Collapsing and expanding

    def _set_collapsed(self, collapsed: bool) -> None:
        if self.cursor is None or self.cursor >= len(self._rows):
            return
        row = self._rows[self.cursor]
        if not row.is_expandable:
            return
        if collapsed:
            self._collapsed.add(row.path)
            self._expanded.discard(row.path)
        else:
            self._collapsed.discard(row.path)
            self._expanded.add(row.path)
        self._lay_out()
        self.rows_changed()

    def action_collapse(self) -> None:
        """Collapse the node under the cursor. If it is not expanded, go to its parent."""
        if self.cursor is None:
            return
        row = self._rows[self.cursor]
        if row.is_expanded:
            self._set_collapsed(True)
        elif len(row.path) > 1:
            parent = row.path[:-1]
            self.move_cursor(
                next((index for index, other in enumerate(self._rows) if other.path == parent), self.cursor)
            )

    def action_expand(self) -> None:
        """Expand the node under the cursor."""
        self._set_collapsed(False)

    def action_activate(self) -> None:
        """Toggle the node under the cursor."""
        if self.cursor is not None and self.cursor < len(self._rows):
            self._set_collapsed(self._rows[self.cursor].is_expanded)

    def on_line_list_moved(self, event: LineList.Moved) -> None:
        """Keep cursor movements from reaching the screen."""
        event.stop()

    def on_line_list_activated(self, event: LineList.Activated) -> None:
        """Toggle the node on a double click."""
        event.stop()
        self.action_activate()


def _agent_line(row: AgentRow, context: str | None = None) -> Line:
    """Return an agent's name, role, health and state.

    In a side-by-side comparison, `context` names the run and the time, and the line is shorter.
    """
    is_up = row.health == Health.UP
    return [
        (f" {HEALTH[row.health]} ", HEALTH_TONE[row.health]),
        (clean(row.name), "chosen!"),
        (f"  {context}" if context else "", "dim"),
        (f"  {clean(row.role)}" if row.role and context is None else "", "dim"),
        (f"  {row.health.value}" if context is None or not is_up else "", HEALTH_TONE[row.health]),
        (f"  {clean(row.state)}" if row.state != row.health.value else "", text_ink(row.tone)),
    ]


def _format_value(item: Item | None, is_expanded: bool, other: Item | None = None) -> tuple[tuple[str, str], ...]:
    """Return the text of a value. A collapsed value also previews its contents, or its differences from `other`."""
    if item is None:
        return (("–", "faint"),)
    if not item.parts or item.is_summarized:
        return ((clean(item.text), "dim" if item.tone == "dim" else "title"),)
    contents = format_differences(item, other) if other and other.parts and other != item else preview_contents(item)
    text = "" if item.text == item.name else f"{clean(item.text)}   "
    return ((text, "plain"), ("" if is_expanded else contents, "dim"))


def _column_widths(width: int) -> tuple[int, int]:
    """Return the width of the name column and of each value column in a side-by-side comparison."""
    first = min(30, max(18, width // 4))
    return first, (width - first - 1) // 2


def _time_remaining(duration: int) -> str:
    """Return a `duration` (µs) as text such as `in 2 s`."""
    return f"in {spaced_duration(max(0, duration))}"
