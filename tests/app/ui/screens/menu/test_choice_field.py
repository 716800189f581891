"""A field with choices shows its value as soon as the form opens."""

import pytest
from textual.events import Resize

from app.ui.screens.fields import ChoiceInput
from tests.app.ui.screens.menu.support import field
from tests.support.app import open_menu, press


@pytest.mark.integration
async def test_choices_are_drawn_without_a_resize_event(monkeypatch):
    post_message = ChoiceInput.post_message
    monkeypatch.setattr(
        ChoiceInput, "post_message", lambda self, message: isinstance(message, Resize) or post_message(self, message)
    )
    async with open_menu() as (menu, pilot):
        await press(pilot, "p")
        control = field(menu, "mode").control
        assert "[push-pull]" in control.render_line(0).text
        menu.set_focus(control)
        await press(pilot, "right")
        assert "[push]" in control.render_line(0).text
