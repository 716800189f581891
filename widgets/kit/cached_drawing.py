"""A widget that is laid out as a whole and repaints only the lines that changed."""

from itertools import zip_longest

from widgets.kit.drawing import Drawing
from widgets.kit.strips import LeanStrip
from widgets.kit.text import Line


class CachedDrawing(Drawing):
    """A drawing whose subclass implements `lay_out`, and calls `redraw_changed` when its result may have changed."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self._lines: list[Line] | None = None
        self._strips: dict[int, LeanStrip] = {}

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Return the lines for `width` by `height` cells. Missing lines at the end are drawn blank."""
        raise NotImplementedError

    def redraw_changed(self) -> None:
        """Lay the widget out again and refresh the lines that differ."""
        old_lines = self._lines
        if old_lines is None or not all(self.size):  # there is nothing to compare with
            self.clear_cache()
            self.refresh()
            return
        new_lines = self._lines = self.lay_out(*self.size)
        changed = [y for y, (old, new) in enumerate(zip_longest(old_lines, new_lines)) if old != new]
        for y in changed:
            self._strips.pop(y, None)
        self.refresh_lines(changed)

    def clear_cache(self) -> None:
        self._lines = None
        self._strips.clear()

    def draw_line(self, y: int) -> LeanStrip:
        if self._lines is None:
            self._lines = self.lay_out(*self.size)
        strip = self._strips.get(y)
        if strip is None:
            line = self._lines[y] if y < len(self._lines) else []
            strip = self._strips[y] = self.strip(line, self.size.width)
        return strip
