"""The dialog that goes to a virtual time or an event."""

import re

from textual.app import ComposeResult
from textual.widgets import Input, Label

from app.runs.live.pacing.driver import Driver
from app.ui.screens.dialog import Dialog
from app.ui.screens.form import Form, FormRow
from engine.base.duration import format_duration, parse_duration
from engine.base.errors import CommandError, ParameterError

_EVENT_NUMBER = re.compile(r"(?:event\s*|#)\s*([0-9]{1,15})")


class GoToDialog(Dialog):
    """Asks for a time or an event, and moves the run there. The field starts with `target`."""

    HEADING = "Go to a time or event"
    DESCRIPTION = "Enter a time such as 12.5s or 2m, or an event such as #1234. It may be in the future."
    ACCEPT = "Go"

    def __init__(self, driver: Driver, target: str = "") -> None:
        super().__init__()
        self._driver = driver
        self._target = target

    def fields(self) -> ComposeResult:
        sim, branch = self._driver.sim, self._driver.history.branch
        position = f"Now: {format_duration(sim.now)}, event {sim.events:,}"
        if branch.events > sim.events:
            position += f"; latest: {format_duration(branch.now)}, event {branch.events:,}"
        yield Label(position)
        field = Input(self._target, placeholder="12.5s, or #1234", id="go-to-target", compact=True)
        yield Form(FormRow("time or event", field))

    def action_accept(self) -> None:
        try:
            index, time = parse_target(self.query_one("#go-to-target", Input).value)
        except CommandError as error:
            self.show_error(error.message)
            return
        if index is not None:
            self._driver.go_to(index)
        else:
            self._driver.go_to_time(time)
        self.dismiss()


def parse_target(text: str) -> tuple[int | None, int]:
    """Return (event index, 0) or (None, virtual time in µs). Raises CommandError if `text` is neither."""
    text = text.strip()
    if match := _EVENT_NUMBER.fullmatch(text):
        return int(match[1]), 0
    try:
        return None, parse_duration(text)
    except ParameterError:
        problem = f"{text[:30]!r} is not a time or an event" if text else "The field is empty"
        raise CommandError(f"{problem}. Enter a time such as 12.5s or 2m, or an event such as #1234.") from None
