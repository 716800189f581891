"""The prompt at the bottom of the live screen, with completion and history."""

import re
from collections.abc import Callable

from rich.highlighter import Highlighter
from rich.text import Text
from textual import events, on
from textual.app import ComposeResult
from textual.containers import Horizontal, Vertical
from textual.content import Content
from textual.message import Message
from textual.suggester import Suggester
from textual.widgets import Input, Static

from app.ui.screens.interfaces import app_services
from app.ui.screens.key_hints import hint_content
from engine.base.commands.completion import last_word
from engine.base.errors import CommandError

MAX_LISTED_COMPLETIONS = 12
_WORD = re.compile(r"\S+")
COMPLETION_KEYS = "`tab` completes  ·  `esc` closes"

Completer = Callable[[str], list[str]]
"""Returns the words that can complete the last word of a text."""


class _FirstCompletion(Suggester):
    """Suggests the first completion after the cursor."""

    def __init__(self, completer: Completer) -> None:
        super().__init__(use_cache=False, case_sensitive=True)
        self._completer = completer

    async def get_suggestion(self, value: str) -> str | None:
        completions = self._completer(value) if value else []
        return _replace_last_word(value, completions[0]) if completions else None


def _replace_last_word(text: str, word: str) -> str:
    return text[: len(text) - len(last_word(text))] + word


class _ErrorMark(Highlighter):
    """Marks the word at `column`, counted from 1, while the input still has the `rejected` text."""

    def __init__(self, rejected: str, column: int) -> None:
        self._rejected = rejected
        self._start = column - 1

    def highlight(self, text: Text) -> None:
        if text.plain == self._rejected and (word := _WORD.match(text.plain, self._start)):
            text.stylize("bold reverse", *word.span())


class _PromptInput(Input):
    """An input in which tab completes, and up and down move through `history`."""

    def __init__(self, completer: Completer, history: list[str]) -> None:
        super().__init__(suggester=_FirstCompletion(completer), compact=True, select_on_focus=False)
        self._completer = completer
        self._history = history
        self._history_position = 0
        self._draft = ""  # the text that was typed before the user moved into the history
        self._text_before_tab = ""
        self._text_after_tab = ""
        self._tab_presses = 0

    def start(self, text: str) -> None:
        """Start editing `text`, at the end of the history."""
        self._history_position = len(self._history)
        self.highlighter = None
        self._replace_text(text)

    def mark_error(self, column: int | None) -> None:
        """Mark the word at `column`, if it is known, and move the cursor to the end."""
        self.highlighter = _ErrorMark(self.value, column) if column else None
        self.cursor_position = len(self.value)
        self.refresh()

    def _replace_text(self, text: str) -> None:
        self.value = text
        self.cursor_position = len(text)

    async def on_key(self, event: events.Key) -> None:
        if event.key == "tab":
            event.prevent_default().stop()
            self._complete()
        elif event.key in ("up", "down"):
            event.prevent_default().stop()
            self._recall_history(-1 if event.key == "up" else 1)

    def _complete(self) -> None:
        """Complete the last word. Each further tab replaces it with the next completion."""
        if self.value != self._text_after_tab:
            self._text_before_tab = self.value
            self._tab_presses = 0
        completions = self._completer(self._text_before_tab)
        if completions:
            word = completions[self._tab_presses % len(completions)]
            self._text_after_tab = _replace_last_word(self._text_before_tab, word)
            self._tab_presses += 1
            self._replace_text(self._text_after_tab)

    def on_paste(self, event: events.Paste) -> None:
        """Leave a paste of several lines to the screen, which treats it as a script."""
        if len([line for line in event.text.splitlines() if line.strip()]) > 1:
            event.prevent_default()

    def _recall_history(self, step: int) -> None:
        position = self._history_position + step
        if not 0 <= position <= len(self._history):
            return
        if self._history_position == len(self._history):
            self._draft = self.value
        self._history_position = position
        self._replace_text(self._draft if position == len(self._history) else self._history[position])


class PromptBar(Vertical):
    """A one-line input below a hint. It is hidden until it is opened, and its owner closes it.

    Each time it opens, `prefix` returns a text to put before the `label`, and `status` returns a text that replaces the
    `hint` unless it is empty. `keys` follow the hint, in the markup of `hint_line`.
    """

    class Event(Message):
        """The base of a prompt's messages. `text` is the content of the input."""

        def __init__(self, prompt: PromptBar, text: str = "") -> None:
            super().__init__()
            self.prompt = prompt
            self.text = text

        @property
        def control(self) -> PromptBar:
            """The prompt, for the selectors of `@on`."""
            return self.prompt

    class Submitted(Event):
        """The user pressed enter."""

    class Changed(Event):
        """The text changed."""

    class Cancelled(Event):
        """The user pressed escape."""

    def __init__(
        self,
        label: str,
        hint: str,
        completer: Completer,
        history: list[str],
        *,
        id: str,
        keys: str = COMPLETION_KEYS,
        prefix: Callable[[], str] = str,
        status: Callable[[], str] = str,
    ) -> None:
        super().__init__(id=id, classes="bar")
        self._label = label
        self._hint_text = hint
        self._keys = keys
        self._completer = completer
        self._prefix = prefix
        self._status = status
        self._input = _PromptInput(completer, history)

    @property
    def is_open(self) -> bool:
        return self.has_class("-open")

    @property
    def _hint(self) -> Content:
        return Content.assemble(f"{self._hint_text}  ·  ", hint_content(self._keys, app_services(self.app).key_of))

    def compose(self) -> ComposeResult:
        yield Static(self._hint, classes="bar-hint", markup=False)
        with Horizontal(classes="bar-line"):
            yield Static(self._label, classes="bar-prompt", markup=False)
            yield self._input

    def open(self, text: str = "") -> None:
        """Show the prompt with `text` and focus it at once. An open prompt keeps its text if `text` is empty."""
        if not self.is_open or text:
            self._input.start(text)
            self._show_hint(self._status() or self._hint)
            self.query_one(".bar-prompt", Static).update(f"{self._prefix()}{self._label}")
        self.add_class("-open")
        self.screen.set_focus(self._input)

    def close(self) -> None:
        self.remove_class("-open")

    def show_error(self, error: CommandError) -> None:
        """Show `error` in place of the hint, and mark its place in the text."""
        column = f"column {error.column}: " if error.column else ""
        self._show_hint(f"✗ {column}{error.message}", is_error=True)
        self._input.mark_error(error.column)

    def _show_hint(self, text: str | Content, *, is_error: bool = False) -> None:
        hint = self.query_one(".bar-hint", Static)
        hint.update(text)
        hint.set_class(is_error, "-invalid")

    @on(Input.Changed)
    def _post_changed(self, event: Input.Changed) -> None:
        event.stop()
        completions = self._completer(event.value) if event.value else []
        listed = "  ".join(completions[:MAX_LISTED_COMPLETIONS])
        if len(completions) > MAX_LISTED_COMPLETIONS:
            listed += "  …"
        self._show_hint(listed or self._status() or self._hint)
        self.post_message(self.Changed(self, event.value))

    @on(Input.Submitted)
    def _post_submitted(self, event: Input.Submitted) -> None:
        event.stop()
        self.post_message(self.Submitted(self, event.value))

    def on_key(self, event: events.Key) -> None:
        if event.key == "escape":
            event.stop()
            self.post_message(self.Cancelled(self))
