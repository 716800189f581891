"""The offer of the next suggested fault, to the right of the timeline."""

from app.ui.bindings.actions import BY_ID
from app.ui.screens.key_hints import Hint, KeyHints, displayed_key
from widgets.kit.text import Line, cells, clean, clip

MIN_TITLE_CELLS = 26  # for the titles of repairs and stops, which are not known in advance
REMARK_CELLS = len("Skipped 10.5 s. ")
MIN_COLUMNS_FOR_REMARK = 110
LEAD_IN = "Try: "  # a key that stands alone is not recognized as one
FINISHED = "No more faults"


class FaultOffer(KeyHints):
    """The key for the next suggested fault, and what it does next. Its width is fixed, so the timeline stays still."""

    def __init__(self) -> None:
        super().__init__((BY_ID["next-fault"],))
        self._title: str | None = None
        self._remark = ""
        self._lead_in_cells = 0

    def show(self, title: str, widest: int, remark: str = "", *, is_compact: bool = False) -> None:
        """Offer `title`, or say that no fault is left if it is empty. `widest` is the width of the longest title.

        A `remark` about the latest press comes first, if there is room and the offer need not be compact.
        """
        lead_in_cells = REMARK_CELLS if self.app.size.width >= MIN_COLUMNS_FOR_REMARK and not is_compact else 0
        if (title, remark, lead_in_cells) != (self._title, self._remark, self._lead_in_cells):
            self._title, self._remark, self._lead_in_cells = title, remark, lead_in_cells
            self.styles.width = lead_in_cells + cells(f" {self._key}  ") + max(widest, MIN_TITLE_CELLS)
            self.redraw_changed()

    def has_room_for(self, remark: str) -> bool:
        """Return whether `remark` fits before the offer."""
        return self.display and cells(f"{remark} ") <= self._lead_in_cells

    @property
    def _key(self) -> str:
        return displayed_key(self.app, self._actions[0])

    def _fill_line(self, line: Line, width: int) -> None:
        if self._title is None:
            return
        label = clip(clean(self._title), width - cells(f"{self._key} "))
        if self._remark and self.has_room_for(self._remark):
            line.append((f"{self._remark} ".rjust(self._lead_in_cells), "warn"))
        elif self._title and cells(f"{LEAD_IN}{self._key} {label}") <= width:
            line.append((LEAD_IN.rjust(self._lead_in_cells), "dim"))
        if self._title:
            self._append_hints(line, [Hint(self._key, self._actions[0]._replace(label=label))])
        else:
            line.append((FINISHED, "dim"))
