"""The timeline widget: one line per branch, with keyboard and mouse navigation."""

from collections.abc import Callable
from typing import ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.message import Message
from textual.reactive import var

from engine.base.viewdata.panes import TimelineView
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.text import Line, clean, format_seconds
from widgets.timeline.branch_layout import branch_rows
from widgets.timeline.drawing import TimelinePicture, TimelineRenderer, key_event_at, legend_entries

DEFAULT_MAX_ROWS = 4
JUMP_COLUMNS = 10  # for Shift with an arrow key


class Timeline(CachedDrawing, can_focus=True):
    """A timeline with a line per branch, up to `max_rows`. It only posts requests; the screen moves the run."""

    DEFAULT_CSS = "Timeline { height: 1; width: 1fr; }"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(key, action, label, show=False, id=f"timeline.{name}", tooltip=tooltip)
        for key, action, label, name, tooltip in (
            ("left", "seek(-1)", "Back", "back", "Go back one column"),
            ("right", "seek(1)", "Forward", "on", "Go forward one column"),
            ("shift+left", f"seek({-JUMP_COLUMNS})", "Jump back", "far-back", f"Go back {JUMP_COLUMNS} columns"),
            ("shift+right", f"seek({JUMP_COLUMNS})", "Jump forward", "far-on", f"Go forward {JUMP_COLUMNS} columns"),
            ("up", "switch(-1)", "Branch above", "branch-above", "Switch to the branch above"),
            ("down", "switch(1)", "Branch below", "branch-below", "Switch to the branch below"),
            ("escape", "leave", "Leave", "leave", "Leave the timeline"),
        )
    ]

    max_rows: var[int] = var(DEFAULT_MAX_ROWS, init=False)
    """The maximum number of branches to draw."""

    class SeekRequested(Message):
        """A request to go to `moment` (µs) on `branch`, or to the key event `index` if that is given."""

        def __init__(self, branch: int, moment: int, index: int | None = None) -> None:
            super().__init__()
            self.branch = branch
            self.moment = moment
            self.index = index

    class StepRequested(Message):
        """A request to go to the next (1) or previous (-1) key event."""

        def __init__(self, by: int) -> None:
            super().__init__()
            self.by = by

    class BranchSelected(Message):
        """A request to switch to the branch with this number."""

        def __init__(self, branch: int) -> None:
            super().__init__()
            self.branch = branch

    class Dismissed(Message):
        """A request to move the focus away from the timeline."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.view = TimelineView(0, 0, ())
        self._renderer = TimelineRenderer(self.key_of)
        self._picture: TimelinePicture | None = None
        self._height = 1
        self._dragged: tuple[int, int] | None = None  # branch and column during a drag
        self.show_legend: Callable[[list[Line]], None] = lambda entries: None
        """Receives the entries of the legend while the timeline has the focus, and none while it does not."""

    def show(self, view: TimelineView) -> None:
        """Draw `view`. Only the lines that changed are repainted."""
        if view == self.view:
            return
        self.view = view
        self._update_height()
        self.redraw_changed()

    def watch_max_rows(self) -> None:
        """Resize and redraw the timeline."""
        self._update_height()
        self.redraw_changed()

    # Drawing

    def clear_cache(self) -> None:
        self._picture = None
        super().clear_cache()

    @property
    def has_odds(self) -> bool:
        """Whether the odds of a condition are drawn below the bars."""
        return self.view.odds is not None

    def lay_out(self, width: int, height: int) -> list[Line]:
        self._picture = None
        picture = self._current_picture()
        self.show_legend(legend_entries(picture.bars) if self.has_focus else [])
        return picture.lines

    def watch_has_focus(self, _has_focus: bool) -> None:
        """Show the key hints and the legend only with the focus."""
        self.redraw_changed()

    def _current_picture(self) -> TimelinePicture:
        """Return the cached picture, drawing it first if necessary."""
        if self._picture is None:
            width = max(1, self.size.width)
            self._picture = self._renderer.compose(self.view, width, self.max_rows, focused=self.has_focus)
        return self._picture

    def _update_height(self) -> None:
        """Set the height to one line per drawn branch, plus one for the odds."""
        height = max(1, min(len(self.view.branches), self.max_rows)) + (self.view.odds is not None)
        if height != self._height:
            self._height = height
            self.styles.height = height

    # Mouse

    def on_mouse_down(self, event: events.MouseDown) -> None:
        """Seek to the pressed column and start a drag. A press on a branch number switches to that branch."""
        hit = self._hit_test(event.x, event.y)
        if event.button != 1 or hit is None:
            return
        branch, column = hit
        if column < 0:
            self.post_message(self.BranchSelected(branch))
            return
        self.capture_mouse()
        self._dragged = hit
        self._seek(branch, column)

    def on_mouse_move(self, event: events.MouseMove) -> None:
        """Seek during a drag, and otherwise update the tooltip."""
        if self._dragged is None:
            self._set_tooltip(self._tooltip_at(event.x, event.y))
            return
        branch, before = self._dragged
        column = self._clamp_to_bar(branch, event.x - self._current_picture().left)
        if column != before:
            self._dragged = (branch, column)
            self._seek(branch, column)

    def on_mouse_up(self) -> None:
        """End the drag."""
        if self._dragged is not None:
            self._dragged = None
            self.release_mouse()

    def on_mouse_release(self) -> None:
        """End the drag when the mouse capture is lost."""
        self._dragged = None

    def on_leave(self) -> None:
        """Remove the tooltip."""
        self._set_tooltip("")

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        """Go to the previous key event."""
        event.stop()
        self.post_message(self.StepRequested(-1))

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Go to the next key event."""
        event.stop()
        self.post_message(self.StepRequested(1))

    def _hit_test(self, x: int, y: int) -> tuple[int, int] | None:
        """Return the (branch, column) at cell (x, y), or None outside the bars. Column -1 is the branch number."""
        picture = self._current_picture()
        if not 0 <= y < len(picture.bars):
            return None
        branch, column = picture.bars[y].row.number, x - picture.left
        if column < -1 or column > picture.scale.width:
            return (branch, -1) if column < -1 and len(picture.bars) > 1 else None
        return branch, self._clamp_to_bar(branch, column)

    def _clamp_to_bar(self, branch: int, column: int) -> int:
        """Return the column of `branch`'s bar that is nearest to `column`."""
        picture = self._current_picture()
        row = next((bar.row for bar in picture.bars if bar.row.number == branch), None)
        if row is None:
            return column
        return min(max(column, picture.scale.column(row.start)), picture.scale.column(row.end))

    def _seek(self, branch: int, column: int) -> None:
        """Request the key event in `column`, or else that column's time."""
        picture = self._current_picture()
        y = next((y for y, bar in enumerate(picture.bars) if bar.row.number == branch), -1)
        if y < 0:  # the branch lost its row during the drag
            return
        mark = key_event_at(picture, y, column)
        row = picture.bars[y].row
        if mark is not None:
            self.post_message(self.SeekRequested(branch, mark.time, mark.index))
        elif column == picture.scale.column(row.end):
            self.post_message(self.SeekRequested(branch, row.end))
        elif column == picture.scale.column(row.start):
            self.post_message(self.SeekRequested(branch, row.start))
        else:
            self.post_message(self.SeekRequested(branch, picture.scale.time(column)))

    def _tooltip_at(self, x: int, y: int) -> str:
        """Return the tooltip for cell (x, y), or ""."""
        hit = self._hit_test(x, y)
        if hit is None or hit[1] < 0:
            return "" if hit is None else f"Switch to branch {hit[0]}"
        picture = self._current_picture()
        mark = key_event_at(picture, y, hit[1])
        if mark is None:
            return f"at {format_seconds(picture.scale.time(hit[1]), 1)}s"
        return f"{format_seconds(mark.time, 1)}s  {clean(mark.text)}"

    def _set_tooltip(self, text: str) -> None:
        tooltip = Content(text) if text else None  # a command's text must not be parsed as markup
        if tooltip != self.tooltip:
            self.tooltip = tooltip

    # Keys

    def action_seek(self, columns: int) -> None:
        """Request the time that is `columns` columns later, or earlier if negative."""
        view = self.view
        branch = next((candidate for candidate in view.branches if candidate.number == view.current), None)
        if branch is None:
            return
        time = min(max(0, view.now + columns * self._current_picture().scale.step), max(branch.end, view.now))
        if time != view.now:
            self.post_message(self.SeekRequested(branch.number, time))

    def action_switch(self, by: int) -> None:
        """Request the branch above (-1) or below (1) the current one."""
        numbers = [row.number for row in branch_rows(self.view, self.max_rows)]
        if self.view.current in numbers and 0 <= (target := numbers.index(self.view.current) + by) < len(numbers):
            self.post_message(self.BranchSelected(numbers[target]))

    def action_leave(self) -> None:
        """Give up the focus."""
        self.post_message(self.Dismissed())
