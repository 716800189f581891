"""The interfaces between the application and its screens. Screens cannot import the application, which imports them."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Protocol, cast, runtime_checkable

from widgets.kit.clickable import KeySource

if TYPE_CHECKING:
    from textual.app import App

    from app.base.recovery.internal_errors import ErrorLog
    from app.runs.live.saving.autosave import Autosave
    from app.runs.live.session import Session
    from app.ui.screens.export_progress import Exports
    from app.ui.screens.live.screen import LiveScreen


class AppServices(KeySource, Protocol):
    """The members of `SwarmscopeApp` that screens use, in addition to those of Textual's `App`."""

    command_history: list[str]
    """The commands typed in any run, oldest first."""
    key_overrides: dict[str, str]
    """The comma-separated keys of each action that the user's settings change, by action id."""
    is_plain: bool
    """Whether the terminal shows only ASCII characters."""
    site: str
    """The address of the static site that links point to, or "" if it is not set."""
    errors: ErrorLog
    left_run: LiveScreen | None
    """The screen of the simulated run that the user has left, until another run starts."""

    @property
    def exports(self) -> Exports:
        """The exports that run in the background."""

    def play(self, session: Session) -> bool:
        """Open the live screen for `session`. If that fails, show a notification and return False."""

    def choose_recording(self) -> None:
        """Let the user choose a recording, and open it."""

    def leave_run(self, live: LiveScreen) -> None:
        """Save the run of `live`, and leave it for the screen that opened it, or for a new menu."""

    def return_to_run(self) -> None:
        """Show `left_run` again, paused where it was."""

    def show_comparison(self, live: LiveScreen, number: int | None) -> None:
        """Compare the current branch of `live` with the branch `number` (None: its control). Raises CommandError."""

    def show_variation(self, live: LiveScreen) -> None:
        """Ask what to change in the run of `live`, and compare both runs."""

    def show_parameter_variation(self, live: LiveScreen, name: str, value: str) -> None:
        """Compare the run of `live` with one in which the parameter `name` has `value`."""

    def add_recent_run(self, session: Session, title: str, file: str) -> None:
        """List a run under Saved runs, with its recording `file` if it has one."""

    def save_open_run(self, autosave: Autosave) -> None:
        """Start to save a run if the user has changed it, and report a failure to the user."""

    def save_closed_run(self, autosave: Autosave) -> None:
        """Save a run that is being closed, and report a failure to the user."""

    async def act_on_click(self, target: str) -> None:
        """Run the action or press the key that is the `target` of a click. See `widgets.kit.clickable`."""

    def toggle_mouse(self) -> None:
        """Release the mouse to the terminal, or capture it again."""


def app_services(app: App[Any]) -> AppServices:
    """Return the application with the type that screens need."""
    return cast(AppServices, app)


@runtime_checkable
class RunViewer(Protocol):
    """A screen that shows a run, as the application sees it."""

    def prioritize_input(self) -> None:
        """Suspend the simulation briefly, so that the screen responds to a key or a paste first."""

    def intercept_key(self) -> bool:
        """Return True if the key that has just arrived cancelled an operation, and must have no other effect."""

    def after_action(self, action: str) -> None:
        """React to an action that has run. A tutorial step may be waiting for it."""

    def save_after_error(self) -> str:
        """Save the run after an internal error. Return the file, or "" if there is none to tell the user about."""

    def has_unsaved_traffic(self) -> bool:
        """Return whether closing the screen would lose traffic of `watch`, which is never saved automatically."""

    def offer_to_save(self, leave: Callable[[], None]) -> None:
        """Ask whether to save the traffic, and then call `leave`, unless the user cancels."""

    def search_actions(self) -> None:
        """Open the list of actions, in which the user can search for everything that the screen offers."""
