"""The dialog that shows a chain of causes, as a sequence diagram and as sentences."""

from __future__ import annotations

from collections.abc import Callable, Sequence, Set
from typing import ClassVar, NamedTuple

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.screen import ModalScreen
from textual.widgets import Static

from app.ui.screens.dialog_keys import DialogKeys
from engine.base.viewdata.panes import SequenceArrow
from engine.runtime.trace.trace import TraceEvent
from engine.simulation import Simulation
from engine.tools.explanation.sentences import narrate_note
from engine.views.causal_chains import Find, causal_chain, describe_cause
from engine.views.messages.sequence import sequence_of
from widgets.kit.glyphs import EVENT_TONE, event_glyph
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, clean, fit, format_count, format_seconds, wrap
from widgets.messages.sequence import SequencePane
from widgets.messages.sequence_layout import message_label

MESSAGE_LABEL_CELLS = 64
MARGIN_CELLS = 7  # of each row, for the glyph, the gaps and the scroll bar
MAX_EXTRA_SENTENCES = 2  # about the last event
FIXED_ROWS = 4  # the border, the heading and a blank row
BOX_WIDTH_PERCENT = 94  # as in screens.tcss


def narrate_event(sim: Simulation, event: TraceEvent) -> list[str]:
    """Return the sentences of the Events pane for the first notes of `event`, without their full stops."""
    sentences = [narrate_note(sim, note) for note in sim.trace.notes if note.index == event.index]
    return list(filter(None, sentences))[:MAX_EXTRA_SENTENCES]


class _Row(NamedTuple):
    """A row of a wrapped sentence. `position` is that of its event in the chain."""

    position: int
    text: str
    is_first: bool
    is_bold: bool


class CauseList(LineList, inherit_bindings=False):
    """A chain of causes as sentences, oldest first. The cursor moves by whole events."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "cursor_up", "Up", show=False, id="why.up"),
        Binding("down,j", "cursor_down", "Down", show=False, id="why.down"),
        Binding("pageup", "page_up", "Page up", show=False, id="why.page_up"),
        Binding("pagedown", "page_down", "Page down", show=False, id="why.page_down"),
        Binding("enter,g", "activate", "Go to event", id="why.go"),
    ]

    def __init__(self) -> None:
        super().__init__(header=1)
        self._events: list[TraceEvent] = []
        self._sentences: list[str] = []
        self._wrapped: list[_Row] = []
        self._relevant: Set[int] = frozenset()

    def show(
        self, events: list[TraceEvent], sentences: list[str], position: int, relevant: Set[int] = frozenset()
    ) -> None:
        """Show a sentence for each event, with the cursor on the event at `position`.

        The events whose indices are `relevant` are bold. By default, the last event is.
        """
        self._events = events
        self._sentences = sentences
        self._relevant = relevant
        self._wrap()
        self.cursor = self._first_row_of(position)
        self.reveal(self.rows - 1 if position == len(events) - 1 else self.cursor)
        self.rows_changed()

    @property
    def text(self) -> str:
        """The chain as plain text, with one line for each event."""
        pairs = zip(self._events, self._sentences, strict=True)
        return "\n".join(f"{format_seconds(event.time, 3)}s  {clean(sentence)}" for event, sentence in pairs)

    @property
    def position(self) -> int:
        """The position in the chain of the event under the cursor."""
        if not self._wrapped:
            return 0
        return self._wrapped[min(self.cursor or 0, self.rows - 1)].position

    def height_for(self, width: int) -> int:
        """Return the rows that the list needs in `width` columns, including its header."""
        return 1 + sum(len(self._wrap_sentence(sentence, width)) for sentence in self._sentences)

    def go_to(self, position: int) -> None:
        """Move the cursor to the event at `position`, and scroll all its rows into view."""
        if self._wrapped:
            self.reveal(max(index for index, row in enumerate(self._wrapped) if row.position == position))
            self.move_cursor(self._first_row_of(position))

    @property
    def _time_cells(self) -> int:
        return len(format_seconds(self._events[-1].time, 3)) + 1

    def _wrap_sentence(self, sentence: str, width: int) -> tuple[str, ...]:
        return wrap(clean(sentence), max(10, width - MARGIN_CELLS - self._time_cells))

    def _wrap(self) -> None:
        bold = self._relevant or {event.index for event in self._events[-1:]}
        self._wrapped = [
            _Row(position, text, is_first=index == 0, is_bold=self._events[position].index in bold)
            for position, sentence in enumerate(self._sentences)
            for index, text in enumerate(self._wrap_sentence(sentence, self.size.width))
        ]
        self.rows = len(self._wrapped)

    def _first_row_of(self, position: int) -> int:
        return next((index for index, row in enumerate(self._wrapped) if row.position == position), 0)

    def _move_by(self, by: int) -> None:
        self.go_to(max(0, min(self.position + by, len(self._events) - 1)))

    def on_resize(self) -> None:
        position = self.position
        self._wrap()
        self.cursor = self._first_row_of(position) if self._wrapped else None
        super().on_resize()

    def draw_header(self, y: int, width: int) -> Line:
        """Return the rule above the list, with the legend of the bold events."""
        if not self._relevant:
            return [(" " + "─" * max(0, width - 2), "faint")]
        count = f"{format_count(len(self._relevant))} of {format_count(len(self._events))} events"
        legend = f": start with these {count}; the cause may be elsewhere "
        return [(" ── ", "faint"), ("Bold", "title!"), (legend, "dim"), ("─" * (width - len(legend) - 9), "faint")]

    def header_key(self) -> tuple[int, int]:
        return len(self._relevant), len(self._events)

    def row_key(self, index: int) -> _Row:
        return self._wrapped[index]

    def draw_row(self, index: int, width: int) -> Line:
        position, text, is_first, is_bold = self._wrapped[index]
        event = self._events[position]
        time = format_seconds(event.time, 3) + "s" if is_first else ""
        glyph = event_glyph(event.kind) if is_first else " "
        return [
            (" " + fit(time, self._time_cells, "right") + "  ", "dim"),
            (glyph + " ", EVENT_TONE.get(event.kind, "plain")),
            (text, "title!" if is_bold else "plain"),
        ]


class EventListScreen(ModalScreen[int | None]):
    """Events as a diagram and a list. The result is the index of an event to go to, or None. The run continues.

    `events` are oldest first, and `subject` says what they explain. `export` receives their indices; without it, they
    cannot be exported.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Close", id="why.close"),
        Binding("y", "copy", "Copy", id="why.copy"),
        Binding("e", "export", "Export", id="why.export"),
    ]

    def __init__(
        self,
        sim: Simulation,
        events: list[TraceEvent],
        subject: str,
        export: Callable[[Sequence[int]], None] | None = None,
    ) -> None:
        super().__init__()
        self._sim = sim
        self._events = events
        self._subject = subject
        self._export = export
        self._diagram = SequencePane(detail=False, id="why-diagram")
        self._causes = CauseList()

    @property
    def events(self) -> tuple[TraceEvent, ...]:
        """The events that are shown, oldest first."""
        return tuple(self._events)

    def on_mount(self) -> None:
        self._diagram.can_focus = False
        self._causes.focus()

    def _show_events(self, sentences: list[str], position: int, relevant: Set[int] = frozenset()) -> None:
        """Show the events with their `sentences`, and put the cursor on the one at `position`. See `CauseList.show`."""
        self._diagram.styles.height = len(self._events) + 1  # with its header; the stylesheet sets a limit
        self._diagram.show(sequence_of(self._sim, self._events))
        self._diagram.causal_path = sorted(relevant) or [event.index for event in self._events]
        self._causes.show(self._events, sentences, position, relevant)
        self._fit_height()
        self._select_in_diagram()
        self.refresh_bindings()

    def _fit_height(self) -> None:
        """Make the box no taller than its content."""
        raise NotImplementedError

    def on_resize(self) -> None:
        if self.is_mounted:
            self._fit_height()

    def _select_in_diagram(self) -> None:
        if self._events:
            self._diagram.select(self._events[self._causes.position].index)

    @on(LineList.Moved)
    def _follow_cursor_in_diagram(self, event: LineList.Moved) -> None:
        event.stop()
        self._select_in_diagram()

    @on(LineList.Activated)
    def _go_to_chosen_event(self, event: LineList.Activated) -> None:
        event.stop()
        self.dismiss(self._events[self._causes.position].index)

    @on(SequencePane.Selected)
    def _follow_diagram_selection(self, event: SequencePane.Selected) -> None:
        event.stop()
        position = next((position for position, cause in enumerate(self._events) if cause.index == event.index), 0)
        self._causes.go_to(position)

    def action_copy(self) -> None:
        self.app.copy_to_clipboard(self.get_selected_text() or f"Why: {self._subject}\n{self._list_text()}")

    def _list_text(self) -> str:
        return self._causes.text

    def action_export(self) -> None:
        if self._export is not None:
            self._export([event.index for event in self._events])

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        return action != "export" or (self._export is not None and bool(self._events))

    def action_close(self) -> None:
        self.dismiss(None)


class WhyScreen(EventListScreen):
    """A chain of causes. `find_event` looks up earlier causes."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("w", "extend", "Further back", id="why.further")]

    def __init__(
        self,
        sim: Simulation,
        events: list[TraceEvent],
        find_event: Find,
        subject: str,
        export: Callable[[Sequence[int]], None] | None = None,
    ) -> None:
        super().__init__(sim, events, subject, export)
        self._find_event = find_event

    def compose(self) -> ComposeResult:
        with Vertical(id="why-box"):
            yield Static(id="why-title", markup=False)
            yield self._diagram
            yield self._causes
        yield DialogKeys()

    def on_mount(self) -> None:
        self._show(len(self._events) - 1)

    def _show(self, position: int) -> None:
        """Show the chain, with the cursor on the event at `position`."""
        view = sequence_of(self._sim, self._events)
        sentences = [
            describe_cause(
                event,
                self._find_event,
                first=index == 0,
                message=message_label(item, MESSAGE_LABEL_CELLS) if isinstance(item, SequenceArrow) else item.text,
                reason=item.reason if isinstance(item, SequenceArrow) else "",
            )
            for index, (event, item) in enumerate(zip(self._events, view.items, strict=True))
        ]
        sentences[-1] = ". ".join([sentences[-1], *narrate_event(self._sim, self._events[-1])])
        length = f"{format_count(len(self._events))} {'event' if len(self._events) == 1 else 'events'}"
        self.query_one("#why-title", Static).update(f"Why: {clean(self._subject)}  ·  {length}")
        self._show_events(sentences, position)

    def _fit_height(self) -> None:
        """Make the box no taller than its content. The stylesheet sets a limit."""
        diagram_rows = min(len(self._events) + 1, self.size.height // 2)
        list_rows = self._causes.height_for(self.size.width * BOX_WIDTH_PERCENT // 100 - 2)
        self.query_one("#why-box").styles.height = FIXED_ROWS + diagram_rows + list_rows

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        """Disable "Further back" if the first event has no cause."""
        return self._events[0].cause is not None if action == "extend" else super().check_action(action, parameters)

    def action_extend(self) -> None:
        """Prepend the causes of the first event, which start with the event that set its timer."""
        first = self._events[0]
        earlier = causal_chain(first.cause, self._find_event) if first.cause else []
        if earlier:
            self._events = [*earlier, *self._events]
            self._show(len(earlier) - 1)
        elif first.cause:
            self.notify(f"Event {format_count(first.cause)} is older than the trace.", markup=False)
