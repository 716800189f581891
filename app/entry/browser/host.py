"""The interface between Python and the web worker, `page/worker.js`."""

from typing import Protocol

from msgspec import Struct

from app.entry.browser.screen_place import ScreenPlace


class Host(Protocol):
    """The functions of the worker that Python calls."""

    def write(self, text: str) -> None:
        """Write `text` to the terminal. A `Written` event follows when the terminal has processed it."""

    def download(self, name: str, content: bytes) -> None:
        """Make the browser save a file."""

    def set_address(self, entry_json: str, is_new: bool, navigation: int) -> None:
        """Put a `HistoryEntry` in place of the current one, or after it if it `is_new` and the page is not in a frame.

        The page ignores the call if the user has navigated again since the navigation with the given number.
        """

    def pick_recording(self) -> None:
        """Open the browser's file picker. A `Dropped` event follows if the user chooses a file."""

    def set_place(self, place_json: str, navigation: int) -> None:
        """Store the `ScreenPlace` for the current entry. `navigation` is as for `set_address`."""

    def set_typing(self, is_typing: bool) -> None:
        """Say whether a text field has the focus. Only then does a tablet show its keyboard."""

    def start_command(self, arguments_json: str) -> None:
        """Run Swarmscope's command line in a second worker, with a copy of the working and temporary folders.

        `CommandOutput` events follow. Its new files are copied back before the `CommandExit` event.
        """

    def kill_command(self) -> None:
        """Stop the second worker. No further events follow."""

    def exit(self, report: str) -> None:
        """Tell the user that the application has ended. `report` has its errors, if any."""


class HistoryEntry(Struct, frozen=True):
    """The description of a screen in the browser's history. The browser stores it, so new fields need defaults."""

    fragment: str = ""
    """The address after `#`. It is empty for the menu."""
    scenario: str = ""
    """The name or the file of the recording's scenario."""
    recording: str = ""
    """The saved run and its branch, as `FILE#2`. It is empty if the fragment is enough to open the run."""
    is_continued: bool = False
    """Whether the user has made `recording` in this tab, so that the run continues in it."""


class PageEvent(Struct, tag=True):
    """A message from the worker, in JSON."""


class TerminalInput(PageEvent):
    """Keys, mouse reports and pastes, as a terminal encodes them."""

    text: str


class Resized(PageEvent):
    columns: int
    rows: int


class Written(PageEvent):
    """The terminal has processed one write."""


class Navigated(PageEvent):
    """The page was loaded, or the user has changed its address. Navigations are numbered in order."""

    number: int
    address: str
    entry: HistoryEntry | None = None
    """The entry that the application stored for this address. None unless the user has returned to it."""
    place: ScreenPlace | None = None
    """The last place that the screen showed for `entry`, if it is known."""


class Dropped(PageEvent):
    """The user dropped a file on the page or picked one, and the worker has stored it as `file`."""

    file: str


class StorageFailed(PageEvent):
    reason: str


class CopyRefused(PageEvent):
    """The browser refused access to the clipboard, so the page shows the text."""


class CommandOutput(PageEvent):
    line: str
    is_error: bool


class CommandExit(PageEvent):
    status: int


AnyEvent = (
    TerminalInput | Resized | Written | Navigated | Dropped | StorageFailed | CopyRefused | CommandOutput | CommandExit
)
