"""The screen of an opened call: its request, its reply and the events of its stream."""

from collections.abc import Callable

from rich.text import Text
from textual import on
from textual.app import ComposeResult
from textual.containers import Vertical
from textual.screen import ModalScreen

from app.ui.bindings.actions import CALL, Action, bindings
from app.ui.screens.help.screen import HelpScreen
from app.ui.screens.key_hints import KeyHints
from app.ui.screens.live.bottom.prompt_bar import PromptBar
from engine.base.viewdata.main_view import OpenedCall
from widgets.call.copying import copied_text
from widgets.call.viewer import CallViewer
from widgets.kit.text import clean
from widgets.main_view.pane import MainViewPane

REFRESH_INTERVAL_S = 0.25
FIND_HINT = "Type a text to find in this call"
FIND_KEYS = "`enter` finds it  ·  {call.match-next} and {call.match-before} find the next and the previous"


class _CallKeys(KeyHints):
    """The keys that apply to the call."""

    def show(self, actions: tuple[Action, ...]) -> None:
        if actions != self._actions:
            self._actions = actions
            self.redraw_changed()


class CallScreen(ModalScreen[None]):
    """Shows the call that is selected in `pane`, which was `call` at first. The run continues behind it.

    `break_call` adds a fault for the next such call. It is None if the run has no such faults.
    """

    BINDINGS = bindings(CALL)
    DEFAULT_CSS = """
    CallScreen #call-box { height: 1fr; border-top: solid $accent; border-title-style: bold; background: $background; }
    CallScreen CallViewer { height: 1fr; width: 1fr; }
    """

    def __init__(self, pane: MainViewPane, call: OpenedCall, break_call: Callable[[], None] | None) -> None:
        super().__init__()
        self._pane = pane
        self._break_call = break_call
        self._viewer = CallViewer(call)
        self._hints = _CallKeys(CALL)
        self._prompt = PromptBar("/", FIND_HINT, lambda _: [], [], id="call-find-bar", keys=FIND_KEYS)
        self._search_text = ""

    def compose(self) -> ComposeResult:
        with Vertical(id="call-box"):
            yield self._viewer
            yield self._prompt
        yield self._hints

    def on_mount(self) -> None:
        self._viewer.focus()
        self._show()
        self.set_interval(REFRESH_INTERVAL_S, self._show)

    def _show(self) -> None:
        """Show the latest state of the selected call, and the keys that apply to it."""
        if not self.is_current:
            return
        call = self._pane.body.open_selection() or self._viewer.call
        self._viewer.show(call)
        title = Text(f" {clean(call.row.title)} ")
        box = self.query_one("#call-box")
        if box.border_title != title.markup:
            box.border_title = title
        unavailable = self._unavailable_actions()
        self._hints.show(tuple([action for action in CALL if action.id not in unavailable]))

    def _unavailable_actions(self) -> set[str]:
        needs = {"call.compare": self._viewer.call.first_attempt, "call.break": self._break_call}
        return {action for action, needed in needs.items() if needed is None}

    def _inform(self, text: str) -> None:
        self.app.clear_notifications()
        self.notify(text)

    def action_close(self) -> None:
        self.dismiss()

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(CALL, unavailable=self._unavailable_actions(), pane=CallViewer))

    def action_next_call(self, direction: int) -> None:
        self._pane.body.action_move(0, direction)
        self._show()

    def action_next_message(self, direction: int) -> None:
        self._viewer.go_to_message(direction)

    def action_fold_all(self, is_open: bool) -> None:
        self._viewer.fold_all(is_open=is_open)

    def action_compare(self) -> None:
        if self._viewer.call.first_attempt is None:
            self._inform("No earlier attempt of this call is known, so there is nothing to compare.")
        else:
            self._viewer.toggle_comparison()

    def action_copy(self) -> None:
        self.app.copy_to_clipboard(self.get_selected_text() or copied_text(self._viewer.part))

    def action_break_call(self) -> None:
        if self._break_call is None:
            self._inform("Only a live run of watch mcp or watch http can break a call.")
        else:
            self._break_call()

    # Finding

    def action_find(self) -> None:
        self._prompt.open()

    def action_match(self, direction: int) -> None:
        if not self._search_text:
            self.action_find()
        elif not self._viewer.find(self._search_text, direction):
            self._inform(f'No line of this call contains "{clean(self._search_text)}".')

    @on(PromptBar.Submitted)
    def _find(self, event: PromptBar.Submitted) -> None:
        self._close_prompt()
        self._search_text = event.text
        if event.text:
            self.action_match(1)

    @on(PromptBar.Cancelled)
    def _close_prompt(self) -> None:
        self._prompt.close()
        self._viewer.focus()
