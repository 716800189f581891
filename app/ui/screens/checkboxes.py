"""Checkboxes that show a check mark, and whose labels are not markup. Textual's show their state by colour alone."""

from typing import Any, ClassVar

from rich.segment import Segment
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.strip import Strip
from textual.widgets import Checkbox, SelectionList

from widgets.kit.glyphs import CURSOR

TICKED = "✓"
EMPTY = " "


class MarkedCheckbox(Checkbox):
    """A single checkbox."""

    DEFAULT_CSS = "MarkedCheckbox { width: 1fr; }"

    def __init__(self, label: str, value: bool = False, **options: Any) -> None:
        super().__init__(Content(label), value, **options)

    def render(self) -> Content:
        self.BUTTON_INNER = TICKED if self.value else EMPTY
        return Content.assemble(_mark(is_focused=self.has_focus), super().render())


class MarkedSelectionList(SelectionList[str]):
    """A list of checkboxes. Each of `boxes` is a label, a value and whether it is ticked."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("space", "select", "Tick", id="ticks.tick")]

    def __init__(self, *boxes: tuple[str, str, bool], **options: Any) -> None:
        super().__init__(*((Content(label), value, is_ticked) for label, value, is_ticked in boxes), **options)

    def render_line(self, y: int) -> Strip:
        line = super().render_line(y)
        index = self.scroll_offset.y + y
        if index >= self.option_count:
            return line
        left_edge, box, *rest = line
        mark = TICKED if self.get_option_at_index(index).value in self.selected else EMPTY
        cursor = Segment(_mark(is_focused=self.has_focus and index == self.highlighted), self.rich_style)
        return Strip([cursor, left_edge, Segment(mark, box.style), *rest]).crop(0, line.cell_length)


def _mark(*, is_focused: bool) -> str:
    return f"{CURSOR} " if is_focused else "  "
