"""The form in which the user edits the parameters and the seed of the selected entry."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import ClassVar

from textual import on
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.message import Message
from textual.widgets import Input

from app.screens.fields import ChoiceInput, ParameterField
from engine.declarations.params import ParamSpec
from widgets.kit.pane import Pane


class ParameterForm(Pane):
    """A form with a field per parameter. `texts` holds the values that differ from the defaults in `specs`."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("tab,down", "move(1)", "Next field", show=False, id="form.next", priority=True),
        Binding("shift+tab,up", "move(-1)", "Previous field", show=False, id="form.previous", priority=True),
    ]

    class Submitted(Message):
        """The user pressed Enter in a field."""

    def __init__(self, specs: Sequence[ParamSpec], texts: Mapping[str, str]) -> None:
        self.fields = [ParameterField(spec, texts.get(spec.name)) for spec in specs]
        super().__init__(VerticalScroll(*self.fields, can_focus=False), title="Parameters")

    @property
    def changed_texts(self) -> dict[str, str]:
        """The text of each field that differs from its default."""
        return {field.spec.name: field.value for field in self.fields if not field.is_default}

    def focus_field(self, name: str | None = None) -> None:
        """Focus the field `name`. Without a name, focus the first invalid field, or else the first field."""
        wanted = [field for field in self.fields if (field.spec.name == name if name else field.problem)]
        field = (wanted or self.fields)[0]
        self.screen.set_focus(field.control, scroll_visible=False)
        # A new form has its size only after the next layout, and the focused field grows by its help line after that.
        self.call_after_refresh(self.call_after_refresh, field.scroll_visible, animate=False)

    def action_move(self, step: int) -> None:
        """Focus the next or previous field, wrapping around at either end."""
        current = next(index for index, field in enumerate(self.fields) if field.has_focus_within)
        self.focus_field(self.fields[(current + step) % len(self.fields)].spec.name)

    @on(Input.Submitted)
    @on(ChoiceInput.Submitted)
    def _submit(self, event: Message) -> None:
        event.stop()
        self.post_message(self.Submitted())
