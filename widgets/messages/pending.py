"""The pending view of the Messages pane: each agent's incoming messages and timers, and the keys that act on them."""

from typing import Any, ClassVar

from textual.actions import SkipAction
from textual.binding import Binding, BindingType
from textual.message import Message

from engine.base.duration import brief_duration
from engine.base.viewdata.panes import HOLD_GLYPH, PendingItem, PendingView
from widgets.kit.glyphs import EVENT
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, cells, clean, clip, fit, fitting_fields, format_count, line_cells, shorten

NEW_GLYPH = "+"
MAX_NAME_WIDTH = 14
STATE_WIDTH = 8  # as in `in 120ms`
MIN_WIDTH_FOR_STATE = 44
_EMPTY = PendingView(items=(), total=0, now=0, is_manual=False)


class PendingPane(LineList):
    """The pending messages and timers. The selection stays on its item while other rows come and go."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(key, f"request('{verb}')", verb.capitalize(), show=False, id=f"pending.{verb}", tooltip=tooltip)
        for key, verb, tooltip in (
            ("enter", "deliver", "Deliver the message, or fire the timer"),
            ("x,delete", "drop", "Drop the message"),
            ("H", "hold", "Hold the message or the timer, or release it"),
            ("D", "duplicate", "Duplicate the message"),
            ("equals_sign", "edit", "Edit the fields of the message"),
            ("o", "open", "Show the details of the message, or inspect the timer's agent"),
        )
    ]
    BINDINGS.append(Binding("end", "select_last", "Last", show=False, id="pending.last", tooltip="Go to the last row"))

    class Requested(Message):
        """Posted when a key or a double click asks for the action `verb` on the selected item."""

        def __init__(self, verb: str) -> None:
            super().__init__()
            self.verb = verb

    class Selected(Message):
        """Posted when the user selects an item."""

    def __init__(self) -> None:
        super().__init__()
        self.view = _EMPTY
        self.is_playing = False
        """Whether the run is playing. The selection then ends with its item, so that no key hits another by chance."""
        self._name_widths = (0, 0)  # of receivers and senders

    @property
    def selected(self) -> PendingItem | None:
        """The item under the cursor."""
        return None if self.cursor is None else self.view.items[self.cursor]

    @property
    def corner(self) -> str:
        """The text for the title bar: the mode, and how many items are listed if some are not."""
        view = self.view
        cut = f"{format_count(self.rows)} of {format_count(view.total)}" if view.total > self.rows else ""
        return " · ".join(filter(None, ("manual mode" if view.is_manual else "", cut)))

    def show(self, view: PendingView) -> None:
        """Draw `view`. If the selected item is gone from a paused run, select the nearest remaining one."""
        if self.cursor is not None:
            old, cursor = self.view.items, self.cursor
            rows = {item.number: row for row, item in enumerate(view.items)}
            nearest = [old[cursor]] if self.is_playing else [*old[cursor:], *reversed(old[:cursor])]
            self.cursor = next((rows[item.number] for item in nearest if item.number in rows), None)
            if self.cursor is not None and self.cursor != cursor:
                self.reveal(self.cursor)
        self.view, self.rows = view, len(view.items)
        receivers = max([self._name_widths[0], *(cells(clean(item.agent)) for item in view.items)])
        senders = max([self._name_widths[1], *(cells(clean(item.sender)) for item in view.items)])
        self._name_widths = receivers, senders
        self.rows_changed()

    def select(self, number: int) -> bool:
        """Select the item with this number, without posting a message. Return False if it is not listed."""
        row = next((row for row, item in enumerate(self.view.items) if item.number == number), None)
        if row is not None:
            self.move_cursor(row, announce=False)
        return row is not None

    def select_new_message(self) -> None:
        """Select the first message that the latest event sent, or else the next message, or else a timer.

        Repeating the key that delivers therefore fires no timeout while messages wait.
        """
        items, cursor = self.view.items, self.cursor or 0
        rows = [row for row, item in enumerate(items) if item.is_new]
        if rows:
            self.reveal(rows[-1])
        messages = [row for row, item in enumerate(items) if not item.is_timer]
        self.move_cursor([*rows, *[row for row in messages if row >= cursor], *messages, cursor][0], announce=False)

    def clear_selection(self) -> None:
        """Clear the selection without posting a message."""
        self.cursor = None
        self.rows_changed()

    def placeholder(self) -> str:
        return "No message or timer is pending."

    def row_key(self, index: int) -> Any:
        item = self.view.items[index]
        return item, describe_state(item, self.view), self._starts_group(index), self._name_widths

    def _starts_group(self, index: int) -> bool:
        return index in (0, self.top) or self.view.items[index - 1].agent != self.view.items[index].agent

    def draw_row(self, index: int, width: int) -> Line:
        """Return an item's agent, sender, label and fields, and when it is due. A narrow row only marks a hold."""
        item = self.view.items[index]
        agent_width, sender_width = (min(one, MAX_NAME_WIDTH, width // 4) for one in self._name_widths)
        agent = fit(shorten(clean(item.agent), agent_width), agent_width)
        line: Line = [(" ", "plain"), (agent, "title!" if self._starts_group(index) else "faint")]
        line.append((f" {NEW_GLYPH}" if item.is_new else "  ", "accent!"))
        if item.is_timer:
            line.append((f"{EVENT['timer']} ", "dim"))
        else:
            line += [("◂ ", "dim"), (fit(shorten(clean(item.sender), sender_width), sender_width) + " ", "plain")]
        is_marked = item.is_held and not self.view.is_manual
        if width >= MIN_WIDTH_FOR_STATE:
            state = " " + describe_state(item, self.view).rjust(STATE_WIDTH)
        else:
            state = f" {HOLD_GLYPH}" if is_marked else ""
        room = max(0, width - line_cells(line) - cells(state))
        label, fields = clean(item.label), ""
        if item.summary is not None:
            label = label if cells(label) <= room else clean(item.summary.short_label)
            fields = fitting_fields([clean(field) for field in item.summary.fields], room - cells(label))
        elif item.timer_name.casefold() not in label.casefold():
            fields = fitting_fields([f"({clean(item.timer_name)})"], room - cells(label))
        label = clip(label, room)
        line += [(label, "plain" if item.is_timer else "title"), (fit(fields, room - cells(label)), "dim")]
        return [*line, (state, "warn" if is_marked else "dim")]

    def action_select_last(self) -> None:
        """Select the last row. On that row, pass the key on, so that it still goes to the latest event."""
        if not self.rows or self.cursor == self.rows - 1:
            raise SkipAction
        self.action_last()

    def action_request(self, verb: str) -> None:
        self.post_message(self.Requested(verb))

    def on_line_list_moved(self, event: LineList.Moved) -> None:
        event.stop()
        self.post_message(self.Selected())

    def on_line_list_activated(self, event: LineList.Activated) -> None:
        event.stop()
        self.action_request("deliver")


def describe_state(item: PendingItem, view: PendingView) -> str:
    """Return `held`, or when `item` is due. In manual mode everything is held, so the time says more."""
    if item.is_held and (item.due <= view.now or not view.is_manual):
        return f"{HOLD_GLYPH} held"
    return f"in {brief_duration(item.due - view.now)}" if item.due > view.now else "now"
