"""The dialog that opens a recording or a sweep folder."""

from collections.abc import Callable, Sequence
from pathlib import Path

from textual import on
from textual.app import ComposeResult
from textual.widgets import Input, OptionList
from textual.widgets.option_list import Option

from app.base.storage.files import expand_home
from app.runs.live.replays import open_replay_session
from app.runs.live.session import Session
from app.runs.sweeps.spec import SPEC_FILE
from app.ui.screens.dialog import Dialog
from app.ui.screens.form import Form, FormRow, MarkedOptionList
from engine.base.errors import SwarmscopeError

SUFFIX = ".swarm"


def list_recordings(recent: Sequence[str]) -> list[str]:
    """Return the recordings in the working directory, newest first, then the other `recent` files that exist."""
    here = [file for file in Path().glob(f"*{SUFFIX}") if file.is_file()]
    here.sort(key=lambda file: (-file.stat().st_mtime, file.name))
    known = {str(file.resolve()) for file in here}
    return [*map(str, here), *(file for file in dict.fromkeys(recent) if file not in known and Path(file).is_file())]


class OpenDialog(Dialog):
    """Asks for a file name, and lists the recordings that it finds."""

    HEADING = "Open a recording"
    ACCEPT = "Open"
    DESCRIPTION = "Enter a recording or a sweep folder. FILE#2 opens the second branch."

    def __init__(self, files: Sequence[str], play: Callable[[Session], object]) -> None:
        super().__init__()
        self._files = files
        self._play = play

    def fields(self) -> ComposeResult:
        yield Form(FormRow("file", Input(self._files[0] if self._files else "", id="open-file", compact=True)))
        if self._files:
            yield MarkedOptionList(*map(Option, self._files), markup=False, id="open-files")

    @on(OptionList.OptionHighlighted, "#open-files")
    def _copy_file_name(self, event: OptionList.OptionHighlighted) -> None:
        self.query_one("#open-file", Input).value = self._files[event.option_index]

    @on(OptionList.OptionSelected, "#open-files")
    def action_accept(self) -> None:
        """Open the recording or sweep folder. If that fails, show the error and keep the dialog open."""
        file = expand_home(self.query_one("#open-file", Input).value.strip())
        try:
            if (Path(file) / SPEC_FILE).is_file():
                from app.ui.screens.menu.sweep import SweepScreen  # recordings open sooner without it

                sweep = SweepScreen(file)
                self.dismiss()
                self.app.push_screen(sweep)
                return
            session = open_replay_session(file)
        except SwarmscopeError as error:
            self.show_error(str(error))
            return
        self.dismiss()
        self._play(session)
