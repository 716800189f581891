"""The dialog that lists what the user can do in a run."""

from collections.abc import Sequence
from itertools import groupby
from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.widgets import Input, OptionList
from textual.widgets.option_list import Option

from app.ui.bindings.entries import ActionEntry
from app.ui.screens.dialog import Dialog
from app.ui.screens.dialog_keys import DialogKeys
from app.ui.screens.key_hints import displayed_key, has_key
from app.ui.screens.live.action_list.action_search import ActionSearch
from app.ui.textual_internals import is_list_without_lines
from engine.base.errors import abbreviate
from widgets.kit.text import cells, clean, clip

CURSOR = "▸"
MAX_TITLE_CELLS = 40
FRAME_ROWS = 3  # the borders and the input
PLACEHOLDER = "Type to search, for example: loss, slower, undo, theme, a parameter or an agent"
NOTHING_FOUND = "No action matches."
UNUSED_WORDS = "Cannot use “{words}” in this search."
EXAMPLE = "A search that works: {example}"
CANDIDATES = "Several names start like that. Type more, or press ↓ to choose one:"
NEAREST = "Nearest actions (press ↓ to choose one):"


class ActionListDialog(Dialog):
    """Lists `entries` by group, each with its key. Typing lists what `search` finds, and enter runs one."""

    DEFAULT_CLASSES = "-action-list"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("down", "browse('cursor_down')", "Move", key_display="↑↓", priority=True),
        Binding("up", "browse('cursor_up')", show=False, priority=True),
        Binding("pagedown", "browse('page_down')", show=False, priority=True),
        Binding("pageup", "browse('page_up')", show=False, priority=True),
    ]

    def __init__(self, entries: Sequence[ActionEntry], search: ActionSearch) -> None:
        super().__init__()
        self.entries = entries
        self.find = search.find
        self._action_search = search
        self._rows: list[ActionEntry | None] = []  # None is a heading
        self._marked: int | None = None  # the row that has the cursor
        self._key_cells = self._title_cells = 0
        self._options = OptionList(id="actions")
        self._options.can_focus = False

    def compose(self) -> ComposeResult:
        with Vertical(id="dialog") as box:
            box.border_title = "Actions"
            yield Input(placeholder=PLACEHOLDER, id="action-search", compact=True)
            yield self._options
        yield DialogKeys({"submit": "Choose", "accept": "Choose", "cancel": "Close"})

    def on_mount(self) -> None:
        self._show("")
        self.query_one("#dialog").styles.height = len(self._rows) + FRAME_ROWS  # a search does not move the box
        self.watch(self._options, "scroll_y", self._count_entries_below)
        self.screen_layout_refresh_signal.subscribe(self, lambda _: self._count_entries_below())

    def _count_entries_below(self) -> None:
        """Say in the bottom border how many entries follow the last visible one."""
        first_hidden = round(self._options.scroll_y) + self._options.size.height
        below = len([entry for entry in self._rows[first_hidden:] if entry is not None])
        self.query_one("#dialog").border_subtitle = f"↓ {below} more" if below else ""

    @on(Input.Changed)
    def _search(self, event: Input.Changed) -> None:
        self._show(event.value)

    def _show(self, query: str) -> None:
        """List the entries that match `query`, or all groups if it is blank.

        Highlight the first entry only if it uses every word, so that enter never runs a guess.
        """
        rows: list[ActionEntry | str] = []
        is_guess = False
        if query.strip():
            found = self.find(query)
            rows += found
            if not found:
                rows = [NOTHING_FOUND, self._example()]
            elif unused := " ".join(found[0].ignores):
                rows = [UNUSED_WORDS.format(words=abbreviate(unused)), self._example(), NEAREST, *found]
                is_guess = True
            elif is_guess := found[0].is_candidate:
                rows = [CANDIDATES, *found]
        else:
            for group, entries in groupby([one for one in self.entries if one.group], key=lambda one: one.group):
                rows += [group, *entries]
        self._rows = [None if isinstance(row, str) else row for row in rows]
        shown = [entry for entry in (*self._rows, *[one for one in self.entries if one.group]) if entry is not None]
        self._key_cells = max([cells(self._key_of(entry)) for entry in shown], default=0)
        self._title_cells = min(MAX_TITLE_CELLS, max([cells(entry.title) for entry in shown], default=0))
        self._marked = None
        self._options.set_options([self._option_for(row) for row in rows])
        if not is_guess:
            self._options.action_first()
        self._options.scroll_home(animate=False)
        self._count_entries_below()

    def _example(self) -> str:
        return EXAMPLE.format(example=self._action_search.example)

    def _option_for(self, row: ActionEntry | str) -> Option:
        if isinstance(row, str):
            return Option(Content.styled(clean(row), "bold $quiet"), disabled=True)
        return Option(self._line_for(row, is_highlighted=False))

    def _line_for(self, entry: ActionEntry, *, is_highlighted: bool) -> Content:
        key, title = self._key_of(entry), clip(clean(entry.title), self._title_cells)
        return Content.assemble(
            CURSOR if is_highlighted else " ",
            (" " * (self._key_cells - cells(key)) + key, "bold $accent"),
            f"  {title}{' ' * (self._title_cells - cells(title))}  ",
            (clean(entry.help), "$quiet"),
        )

    @on(OptionList.OptionHighlighted)
    def _move_cursor(self) -> None:
        """Mark the highlighted entry, so that colour is not its only sign."""
        highlighted = self._options.highlighted
        for index in (self._marked, highlighted):
            if index is not None and (entry := self._rows[index]) is not None:
                line = self._line_for(entry, is_highlighted=index == highlighted)
                self._options.replace_option_prompt_at_index(index, line)
        self._marked = highlighted

    def _key_of(self, entry: ActionEntry) -> str:
        action = entry.action if entry.shows_key else None
        return displayed_key(self.app, action) if action is not None and has_key(self.app, action) else ""

    async def action_browse(self, action: str) -> None:
        if is_list_without_lines(self._options):
            return
        await self._options.run_action(action)
        if not any(self._rows[: self._options.highlighted]):  # keep the first heading in view
            self._options.scroll_home(animate=False)

    @on(OptionList.OptionSelected)
    def action_accept(self) -> None:
        highlighted = self._options.highlighted
        entry = None if highlighted is None else self._rows[highlighted]
        if entry is not None and self.is_active:
            self.dismiss()
            self.app.call_later(entry.run)
