"""The dialog that saves the run as a recording."""

from collections.abc import Callable

from textual.app import ComposeResult
from textual.widgets import Input

from app.base.storage.files import check_new_file, expand_home
from app.base.system.platforms import IS_BROWSER, program_command
from app.ui.screens.dialog import Dialog
from app.ui.screens.form import Form, FormRow
from engine.base.errors import SwarmscopeError
from scenarios.inputs.access import is_visitor


class SaveDialog(Dialog):
    """Asks for a file name and passes it to `save`. It never accepts an existing file."""

    HEADING = "Save the run as a recording"
    ACCEPT = "Save"

    def __init__(self, default_file: str, save: Callable[[str], None]) -> None:
        super().__init__()
        self.DESCRIPTION = _describe_recording()
        self._default_file = default_file
        self._save = save

    def fields(self) -> ComposeResult:
        yield Form(FormRow("file", Input(self._default_file, id="save-file", compact=True)))

    def action_accept(self) -> None:
        file = expand_home(self.query_one("#save-file", Input).value.strip())
        try:
            check_new_file(file, "a recording")
            self._save(file)
        except SwarmscopeError as error:
            self.show_error(str(error))
        else:
            self.dismiss()


def _describe_recording() -> str:
    """Say what the file will contain, and how to replay it. A visitor's download cannot be updated."""
    content = (
        "The file contains the run so far."
        if is_visitor()
        else "The file is updated as the run continues, including your later faults."
    )
    how = "with Open file under Saved runs." if IS_BROWSER else f"with: {program_command()} replay FILE"
    return f"{content} Replay it {how}"
