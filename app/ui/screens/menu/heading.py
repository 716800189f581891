"""The heading of the selected entry: its title, its summary and the keys that apply to it."""

from textual.geometry import Size

from app.ui.bindings.actions import BY_ID
from app.ui.screens.key_hints import displayed_key, hint_pieces
from app.ui.screens.menu.entries import MenuEntry
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.clickable import clickable
from widgets.kit.pane import Pane
from widgets.kit.text import Line, clean, wrap


class EntryHeading(Pane):
    """A pane with the entry's title, whose height follows its text."""

    def __init__(self) -> None:
        self._summary = _Summary()
        super().__init__(self._summary, id="menu-heading", classes="-fitted")

    def show(self, entry: MenuEntry | None, count: str = "") -> None:
        """Describe `entry`. Its subtitle and the `count` of its tutorials are at the right end of the title bar."""
        self._summary.show(entry)
        if entry is not None:
            self.heading = entry.title
            self.set_corner(" · ".join(filter(None, (entry.subtitle, count))), entry.subtitle, count)


class _Summary(CachedDrawing):
    """The summary of an entry, and its keys."""

    def __init__(self) -> None:
        super().__init__()
        self._entry: MenuEntry | None = None

    def show(self, entry: MenuEntry | None) -> None:
        self._entry = entry
        self.clear_cache()
        self.refresh(layout=len(self.lay_out(*self.size)) != self.size.height)

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        return len(self.lay_out(width, container.height))

    def lay_out(self, width: int, height: int) -> list[Line]:
        entry = self._entry
        if entry is None or width < 4:
            return []
        lines: list[Line] = []
        for paragraph in entry.summary:
            lines += [[(f" {text}", "plain")] for text in wrap(clean(paragraph), width - 1)]
        if entry.hints:
            hints: Line = []
            for action_id, label in entry.hints:
                action = BY_ID[action_id]
                hint = hint_pieces(displayed_key(self.app, action), label)
                hints += [("  " if hints else " ", "plain"), *clickable(action.target, hint)]
            lines.append(hints)
        return lines
