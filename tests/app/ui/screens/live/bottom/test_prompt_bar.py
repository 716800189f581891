"""A focused text field receives every typed character, however fast the user types."""

import string

import pytest
from textual.binding import Binding
from textual.pilot import Pilot
from textual.widgets import Input

from app.ui.screens.live.screen import LiveScreen
from tests.support.app import forward, open_live_screen, open_menu, press, send, settle, write

pytestmark = pytest.mark.integration

TEXT = "".join(sorted(string.ascii_letters + string.digits + string.punctuation + " ")) + "äß日本é…"


async def check_accepts_all_characters(pilot: Pilot[int], field: Input) -> None:
    field.screen.set_focus(field)
    field.value = ""
    await write(pilot, TEXT)
    assert field.value == TEXT, field.id
    field.value = ""


@pytest.mark.slow
@pytest.mark.parametrize("keys", [(":",), ("/",), ("g",), ("s",), ("l",), ("e",), ("i",), ("ctrl+p",)])
async def test_every_field_of_the_live_screen_takes_every_character(keys: tuple[str, ...]) -> None:
    async with open_live_screen({"agents": 8}) as (screen, pilot):
        forward(screen, 20)
        await press(pilot, *keys)
        fields = [one for one in screen.app.screen.query(Input) if one.focusable]
        assert fields
        for field in fields:
            await check_accepts_all_characters(pilot, field)


async def test_the_fields_of_the_menu_take_every_character() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "p")
        await check_accepts_all_characters(pilot, menu.query_one("#input-agents", Input))
        await press(pilot, "escape", "slash")
        await check_accepts_all_characters(pilot, menu.query_one("#menu-find", Input))


async def test_the_readme_example_can_be_typed() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":bandwidth 64kB/s")
        await press(pilot, "enter")
        assert screen.sim.commands[0].endswith("bandwidth 64kB/s")


async def test_text_typed_while_a_prompt_opens_is_not_lost() -> None:
    async with open_live_screen() as (screen, pilot):
        for key in (":", *"crash a-02", "ctrl+u", *"crash a-03", "enter", "g", *"2s", "enter"):
            send(pilot, key)
        await settle(pilot)
        assert [text.split("crash ")[1] for text in screen.sim.commands] == ["a-03"]
        assert screen.sim.now == 2_000_000
        assert isinstance(screen.app.screen, LiveScreen)


async def test_no_printable_key_has_a_priority_binding() -> None:
    async with open_live_screen() as (screen, pilot):
        for keys in ((), ("g",), ("escape", "p"), ("escape", "l")):
            await press(pilot, *keys)
            for _, bindings in screen.app._binding_chain:
                for key, ones in bindings.key_to_bindings.items():
                    first = [one for one in ones if isinstance(one, Binding) and one.priority]
                    assert not first or (len(key) > 1 and key not in ("slash", "colon", "space")), key
