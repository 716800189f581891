"""The footer of a dialog."""

from collections.abc import Mapping
from dataclasses import replace

from textual.binding import Binding
from textual.geometry import Size
from textual.screen import Screen

from app.ui.screens.key_hints import GAP_CELLS, hint_pieces
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.clickable import clickable
from widgets.kit.text import Line, line_cells

FIRST_ACTIONS = ("submit", "take_choice", "accept", "move(1)", "cancel")
"""The keys of all forms come first, so that they stay in place when the focus moves."""


class DialogKeys(CachedDrawing):
    """The keys of the dialog and of its focused widget, in as many lines as they need. Each can be clicked.

    `labels` replaces the descriptions of bindings, by their actions.
    """

    DEFAULT_CSS = "DialogKeys { dock: bottom; width: 1fr; height: auto; background: $panel; }"

    def __init__(self, labels: Mapping[str, str] | None = None) -> None:
        super().__init__()
        self._labels = labels or {}
        self._shown: dict[str, Binding] = {}  # by label

    def on_mount(self) -> None:
        self.screen.bindings_updated_signal.subscribe(self, self._show_keys)
        self._show_keys(self.screen)

    def _show_keys(self, screen: Screen[object]) -> None:
        """List the enabled keys. Of several keys with one label, only the first is shown."""
        shown = [active.binding for active in screen.active_bindings.values() if active.binding.show and active.enabled]
        first = [binding for action in FIRST_ACTIONS for binding in shown if binding.action == action]
        self._shown = {}
        for binding in [*first, *shown]:
            self._shown.setdefault(self._labels.get(binding.action) or binding.description, binding)
        self.clear_cache()
        self.refresh(layout=True)

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        return len(self.lay_out(width, container.height))

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Return the lines, each with a blank at both ends."""
        lines: list[Line] = [[(" ", "plain")]]
        for label, binding in self._shown.items():
            target = self.app.get_key_display(replace(binding, key_display=None))  # one key, where the hint has several
            hint = clickable(target, hint_pieces(self.app.get_key_display(binding), label))
            if len(lines[-1]) > 1 and line_cells(lines[-1]) + line_cells(hint) >= width:
                lines.append([(" ", "plain")])
            lines[-1] += [*hint, (" " * GAP_CELLS, "plain")]
        return lines
