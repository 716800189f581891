"""The dialog that edits the fields of a pending message."""

import json
from typing import Any

from textual.app import ComposeResult
from textual.widgets import Input

from app.ui.screens.dialog import CommandDialog
from app.ui.screens.form import Form, FormRow
from engine.base.errors import CommandError
from engine.runtime.execution.naming import EventCommands


class EditMessageDialog(CommandDialog):
    """Builds an `edit` command from the `values` that the user changes. `title` names the message."""

    DESCRIPTION = "The receiver gets the changed message. A signature or a MAC is not computed again."
    ACCEPT = "Edit"

    def __init__(self, title: str, values: dict[str, Any], target: EventCommands) -> None:
        super().__init__()
        self.HEADING = "Edit a message"
        self.top_notice = title
        self._values = values
        self._target = target

    def fields(self) -> ComposeResult:
        with Form():
            for index, (name, value) in enumerate(self._values.items()):
                yield FormRow(name, Input(_text_of(value), id=f"edit-field-{index}", compact=True))

    def commands(self) -> list[str]:
        changed = {}
        for (name, value), field in zip(self._values.items(), self.query(Input), strict=True):
            if field.value != _text_of(value):
                changed[name] = field.value if isinstance(value, str) else _parse(name, field.value)
        return [str(self._target.edit(changed))] if changed else []


def _text_of(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def _parse(name: str, text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError, RecursionError:
        raise CommandError(f'{name} needs a JSON value, such as 2, true, "text" or [1, 2]') from None
