"""The heading of the selected entry: its title, its summary and the keys that apply to it."""

from __future__ import annotations

from textual.geometry import Size

from app.ui.bindings.actions import BY_ID
from app.ui.screens.key_hints import displayed_key, hint_pieces
from app.ui.screens.menu.entries import MenuEntry
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.clickable import clickable
from widgets.kit.text import Line, cells, clean, fit_line, line_cells, wrap


class EntryHeading(CachedDrawing):
    """A titled rule and the lines below it. Its height follows its text."""

    def __init__(self) -> None:
        super().__init__(id="menu-heading")
        self._entry: MenuEntry | None = None
        self._corner = ""

    def show(self, entry: MenuEntry | None, corner: str = "") -> None:
        """Describe `entry`, with the text `corner` at the right end of the rule."""
        self._entry = entry
        self._corner = corner
        self.clear_cache()
        self.refresh(layout=len(self.lay_out(*self.size)) != self.size.height)

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        return len(self.lay_out(width, container.height))

    def lay_out(self, width: int, height: int) -> list[Line]:
        entry = self._entry
        if entry is None or width < 4:
            return []
        lines = [self._title_rule(entry, width)]
        for paragraph in entry.summary:
            lines += [[(f"  {text}", "plain")] for text in wrap(clean(paragraph), width - 3)]
        if entry.hints:
            hints: Line = []
            for action_id, label in entry.hints:
                action = BY_ID[action_id]
                hint = hint_pieces(displayed_key(self.app, action), label)
                hints += [("  ", "plain"), *clickable(action.target, hint)]
            lines.append(hints)
        return lines

    def _title_rule(self, entry: MenuEntry, width: int) -> Line:
        line: Line = [("─", "faint"), (f" {clean(entry.title)} ", "accent!")]
        if entry.subtitle and line_cells(line) + cells(entry.subtitle) + 4 <= width:
            line.append((f" {entry.subtitle} ", "dim"))
        corner: Line = [(f" {self._corner} ", "dim"), ("─", "faint")] if self._corner else []
        if line_cells(line) + line_cells(corner) + 2 > width:
            corner = []
        dashes = "─" * (width - 1 - line_cells(line) - line_cells(corner))
        return fit_line([*line, (dashes, "faint"), *corner], width - 1)
