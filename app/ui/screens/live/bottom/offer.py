"""The offer of the next suggested fault, to the right of the timeline."""

from __future__ import annotations

from app.ui.bindings.actions import BY_ID
from app.ui.screens.key_hints import Hint, KeyHints, displayed_key
from widgets.kit.text import Line, cells, clean, clip

MIN_TITLE_CELLS = 20  # for the titles of repairs, which are not known in advance
LEAD_IN = "Try: "  # a key that stands alone is not recognized as one
FINISHED = "No more faults"


class FaultOffer(KeyHints):
    """The key for the next suggested fault, and what it does next. Its width is fixed, so the timeline stays still."""

    def __init__(self) -> None:
        super().__init__((BY_ID["next-fault"],))
        self._title: str | None = None

    def show(self, title: str, widest: int) -> None:
        """Offer `title`, or say that no fault is left if it is empty. `widest` is the width of the longest title."""
        if title != self._title:
            self._title = title
            self.styles.width = cells(f" {LEAD_IN}{self._key}  ") + max(widest, MIN_TITLE_CELLS)
            self.redraw_changed()

    @property
    def _key(self) -> str:
        return displayed_key(self.app, self._actions[0])

    def _fill_line(self, line: Line, width: int) -> None:
        if self._title:
            label = clip(clean(self._title), width - cells(f"{self._key} "))
            if cells(f"{LEAD_IN}{self._key} {label}") <= width:
                line.append((LEAD_IN, "dim"))
            self._append_hints(line, [Hint(self._key, self._actions[0]._replace(label=label))])
        elif self._title is not None:
            line.append((FINISHED, "dim"))
