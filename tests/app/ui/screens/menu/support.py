"""Helpers for tests of the menu."""

from typing import Any

from textual.pilot import Pilot

from app.ui.screens.fields import ChoiceInput, ParameterField
from app.ui.screens.menu.screen import MenuScreen
from tests.support.app import (
    press,
    write,
)


def field(menu: MenuScreen, name: str) -> ParameterField:
    return menu.query_one(f"#field-{name}", ParameterField)


async def enter(pilot: Pilot[Any], menu: MenuScreen, name: str, text: str) -> ParameterField:
    """Open the parameter form if necessary, and set the field `name` to `text`."""
    if not menu.query(ParameterField):
        await press(pilot, "p")
    one = field(menu, name)
    menu.set_focus(one.control)
    if isinstance(one.control, ChoiceInput):
        while one.value != text:
            await press(pilot, "right")
        return one
    await press(pilot, "end", "ctrl+u")
    await write(pilot, text)
    return one
