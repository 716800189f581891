"""The containers that hold the panes of the live screen."""

from typing import NamedTuple

from textual import events
from textual.containers import Container
from textual.geometry import NULL_OFFSET, NULL_SPACING, Region, Size
from textual.layout import ArrangeResult, Layout, WidgetPlacement
from textual.message import Message
from textual.widget import Widget

from app.ui.screens.live.layout.layout_presets import Division, pane_numbers, path_to_pane
from app.ui.screens.live.layout.pane_geometry import Border, Sizes, lay_out, lengths_after_move, size_key

LEFT_BUTTON = 1


class _Drag(NamedTuple):
    """A border that the mouse holds, and the column or row at which the button was pressed."""

    border: Border
    start: int


class PaneContainer(Container):
    """Places the panes according to a division and hides the others. The mouse can drag the borders."""

    BLANK = True  # the panes cover it, but Textual would render its background for every frame

    class Resized(Message):
        """The user dragged a border. The new sizes are in `sizes`."""

    def __init__(self, panes: dict[int, Widget]) -> None:
        super().__init__(*panes.values(), id="panes")
        self.sizes: dict[str, tuple[int, ...]] = {}
        self.panes = panes
        self._division: Division = ()
        self._frame_rows = 1
        self._drag: _Drag | None = None
        self._division_layout = _DivisionLayout()

    def set_division(self, division: Division, sizes: Sizes, frame_rows: int) -> None:
        """Place the panes according to `division`, with the user's `sizes` in place of its shares."""
        new_sizes = {path: tuple(lengths) for path, lengths in sizes.items()}
        if (division, new_sizes, frame_rows) == (self._division, self.sizes, self._frame_rows):
            return
        self._division = division
        self.sizes = new_sizes
        self._frame_rows = frame_rows
        self._drag = None
        shown = pane_numbers(division)
        for number, pane in self.panes.items():
            pane.display = number in shown
        self._invalidate_layout()

    @property
    def layout(self) -> Layout:
        return self._division_layout

    def regions(self, size: Size) -> dict[Widget, Region]:
        """Return the region of each displayed pane in a container of `size`."""
        regions = lay_out(self._division, size.region, self.sizes, self._frame_rows).regions
        return {self.panes[number]: region for number, region in regions.items()}

    def _invalidate_layout(self) -> None:
        # Textual caches the positions of a container's children until one of the children asks for a layout.
        next(iter(self.panes.values())).refresh(repaint=False, layout=True)
        self.refresh()

    # Borders

    def _borders(self) -> list[Border]:
        return lay_out(self._division, self.size.region, self.sizes, self._frame_rows).borders

    def move_border(self, number: int, columns: int, rows: int) -> bool:
        """Move the border after a pane, or else the one before it. Return True if it moved."""
        path = path_to_pane(self._division, number)
        borders = [border for border in self._borders() if border.is_vertical == bool(columns)]
        for offset in (0, 1):
            for depth in reversed(range(len(path))):  # find the innermost division in the requested direction
                for border in borders:
                    if (border.path, border.part_before) == (path[:depth], int(path[depth]) - offset):
                        return self._move(border, columns or rows)
        return False

    def _move(self, border: Border, cells: int) -> bool:
        """Move `border`. A vertical one also fixes the other widths, whose defaults follow another arrangement."""
        lengths = lengths_after_move(border, cells)
        vertical = [other for other in self._borders() if border.is_vertical and other.is_vertical]
        widths = {size_key(other.path, len(other.lengths)): other.lengths for other in vertical}
        self.sizes = {**self.sizes, **widths, size_key(border.path, len(lengths)): lengths}
        self._invalidate_layout()
        return lengths != border.lengths

    def on_mouse_down(self, event: events.MouseDown) -> None:
        """Prepare to drag the border under the mouse. A click there keeps its usual effect."""
        x, y = event.screen_offset - self.region.offset
        border = next((border for border in self._borders() if border.region.contains(x, y)), None)
        if border is None or event.button != LEFT_BUTTON:
            self._drag = None
        else:
            self._drag = _Drag(border, x if border.is_vertical else y)

    def on_mouse_move(self, event: events.MouseMove) -> None:
        if self._drag is None:
            return
        if not event.button:
            self._end_drag()
            return
        self.capture_mouse()  # not on mouse down, because a captured mouse sends no clicks to other widgets
        border, start = self._drag
        x, y = event.screen_offset - self.region.offset
        self._move(border, (x if border.is_vertical else y) - start)
        event.stop()

    def on_mouse_up(self) -> None:
        self._end_drag()

    def _end_drag(self) -> None:
        if self._drag is not None and self.app.mouse_captured is self:
            self.release_mouse()
            self.post_message(self.Resized())
        self._drag = None


class MainViewContainer(Container):
    """Holds a main view for each side. Stacked views get the same height, so that they can be compared."""

    def on_resize(self, event: events.Resize) -> None:
        """Leave the rows empty that cannot be shared equally."""
        if len(self.children) < 2:
            return
        for view in self.children:
            view.styles.max_height = None if self.has_class("-beside") else event.size.height // len(self.children)


class _DivisionLayout(Layout):
    name = "division"

    def arrange(self, parent: Widget, children: list[Widget], size: Size, greedy: bool = True) -> ArrangeResult:
        assert isinstance(parent, PaneContainer)
        regions = parent.regions(size)
        return [
            WidgetPlacement(regions[child], NULL_OFFSET, NULL_SPACING, child) for child in children if child in regions
        ]
