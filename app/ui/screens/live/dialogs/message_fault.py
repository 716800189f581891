"""The dialog that adds a fault to the traffic of a proxy."""

from textual.app import ComposeResult
from textual.widgets import Input, Select

from app.runs.live.commands.field_values import read_amount
from app.ui.screens.dialog import CommandDialog
from app.ui.screens.form import Dropdown, Form, FormRow

ACTIONS = (
    ("drop", "drop"),
    ("delay", "delay"),
    ("duplicate", "duplicate"),
    ("fail with an error", "fail"),
    ("remove all faults", "off"),
)
DIRECTIONS = (
    ("requests and notifications", "requests"),
    ("replies and stream events", "replies"),
    ("everything to the server", "to-server"),
    ("everything to the client", "to-client"),
)
OPTIONS = {  # name → initial value and placeholder
    "tool": ("", "any; or a name such as search"),
    "method": ("", "any; or a name such as tools/call"),
    "count": ("1", "no limit"),
    "share": ("", "100%"),
    "skip": ("", "0 messages pass first"),
}
AMOUNTS = {"count": "int", "share": "percentage", "skip": "int"}  # option → kind


class MessageFaultDialog(CommandDialog):
    """Builds a `fault` command."""

    HEADING = "Message fault"
    DESCRIPTION = "The fault applies to the next messages that match."

    def fields(self) -> ComposeResult:
        with Form():
            yield FormRow("action", Dropdown(ACTIONS, id="fault-action"))
            yield FormRow("direction", Dropdown(DIRECTIONS, id="fault-direction"))
            for name, (value, placeholder) in OPTIONS.items():
                yield FormRow(name, Input(value, placeholder=placeholder, id=f"fault-{name}", compact=True))
            yield FormRow("delay by", Input("1s", id="fault-delay", compact=True))

    def commands(self) -> list[str]:
        action, direction = (str(self.query_one(f"#fault-{name}", Select).value) for name in ("action", "direction"))
        if action == "off":
            return ["fault off"]
        values = {name: self._value_of(name) for name in OPTIONS}
        for name, kind in AMOUNTS.items():
            values[name] = values[name] and read_amount(name, kind, values[name])
        delay = [read_amount("delay by", "duration", self._value_of("delay"))] if action == "delay" else []
        options = [f"{name}={value}" for name, value in values.items() if value]
        return [" ".join(["fault", action, *delay, direction, *options])]

    def _value_of(self, name: str) -> str:
        return "".join(self.query_one(f"#fault-{name}", Input).value.split())
