"""The menu's footer, which lists the keys that work for the selected entry and the focused widget."""

from enum import Enum, auto

from textual.widget import Widget

from app.base.system.platforms import IS_BROWSER
from app.ui.bindings.actions import BY_ID, MENU_FOOTER, Action
from app.ui.screens.key_hints import GAP_CELLS, Hint, KeyHints, displayed_key
from app.ui.screens.menu.entries import MenuEntry
from widgets.kit.clickable import hint_line
from widgets.kit.text import Line

ENTER_ID = "menu.go-on"
WITHOUT_ENTRY = ("menu.find", "menu.next-tab", "menu.help", "menu.quit")
"""The ids of the footer's actions that need no selected entry."""


class Focus(Enum):
    """The part of the menu that receives the keys. Letters and digits are shortcuts only in the list."""

    LIST = auto()
    SEARCH = auto()
    FIELD = auto()
    FOLD = auto()
    """The row of the form that shows or hides the parameters without effect."""

    @classmethod
    def of(cls, widget: Widget) -> Focus:
        """Return the part of the menu that `widget` belongs to."""
        by_id = {"menu-list": cls.LIST, "menu-find": cls.SEARCH, "parameter-fold": cls.FOLD}
        return by_id.get(widget.id or "", cls.FIELD)


class MenuFooter(KeyHints):
    """The menu's actions while the list has the focus, and otherwise the keys of the search or the form."""

    def __init__(self) -> None:
        super().__init__(MENU_FOOTER)
        self._entry: MenuEntry | None = None
        self._focus = Focus.LIST

    def show(self, entry: MenuEntry | None, focus: Focus) -> None:
        """Show the keys for the selected `entry` while `focus` receives them."""
        self._entry = entry
        self._focus = focus
        self.redraw_changed()

    def _fill_line(self, line: Line, width: int) -> None:
        if self._focus is Focus.LIST:
            super()._fill_line(line, width)
        else:
            hints = [f"`{key}` {label}" for key, label in self._field_keys() if len(key) > 1]  # a character is typed
            line += hint_line((" " * GAP_CELLS).join(hints), self.key_of)

    def _hints(self) -> list[Hint]:
        """Omit the actions that need an entry, unless the selected entry supports them."""
        hints = super()._hints()
        if self._entry is None:
            hints = [hint for hint in hints if hint.action.id in WITHOUT_ENTRY]
            if IS_BROWSER:  # A touch screen can press only the keys that it shows.
                open_file = BY_ID["menu.open"]
                hints.insert(0, Hint(displayed_key(self.app, open_file), open_file))
            return hints
        if not self._entry.launcher.can_load:
            return [hint for hint in hints if hint.action.id in (ENTER_ID, *WITHOUT_ENTRY)]
        return hints

    def _with_current_label(self, action: Action) -> Action:
        return action._replace(label=self._enter_label) if action.id == ENTER_ID else action

    @property
    def _enter_label(self) -> str:
        """The verb with which the entry's heading describes Enter."""
        labels = dict(self._entry.hints) if self._entry else {}
        return labels.get(ENTER_ID, BY_ID[ENTER_ID].label).split()[0]

    def _field_keys(self) -> list[tuple[str, str]]:
        """Return the keys of the search or the form, each with its label."""
        back, next_tab = (displayed_key(self.app, BY_ID[name]) for name in ("menu.list", "menu.next-tab"))
        if self._focus is Focus.SEARCH:
            for_entry = [("enter", self._enter_label), ("↑↓", "Select")] if self._entry else []
            return [*for_entry, (next_tab, "Next tab"), (back, "Clear")]
        return [("enter", "Show or hide" if self._focus is Focus.FOLD else "Run"), ("↑↓", "Move"), (back, "Close")]
