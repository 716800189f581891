"""A key in the settings either matches what the terminal sends for it, or gives a warning."""

import re
import string

import pytest
from textual.events import Key

from app.ui.application import SwarmscopeApp
from app.ui.bindings.keymap import RESERVED, KeyBindings
from app.ui.settings.settings import Settings
from app.ui.terminal import parser
from tests.support.app import open_live_screen, press
from tests.support.paths import ROOT

ESC = "\x1b"
CHARACTERS = {"space": " ", "enter": "\r", "tab": "\t", "backspace": "\x7f", "esc": ESC, "comma": ","}
FUNCTION_KEYS = {
    "up": "A",
    "down": "B",
    "right": "C",
    "left": "D",
    "home": "H",
    "end": "F",
    "delete": "3~",
    "pageup": "5~",
    "pagedown": "6~",
    "f1": "11~",
    "f2": "12~",
    "f3": "13~",
    "f4": "14~",
    "f5": "15~",
    "f8": "19~",
    "f9": "20~",
}
WITH_WARNING = (*RESERVED, "ctrl+i", "ctrl+/", "ctrl+shift+x", "alt+[")
"""The keys that the manual names because they are reserved, or because a terminal may not send them."""
MODIFIER_BITS = {"shift": 1, "alt": 2, "ctrl": 4}


def xterm_input(written: str) -> str:
    """Return what xterm sends for a key. It ignores the modifiers that it cannot encode."""
    *modifiers, name = re.split(r"(?<=\w)\+(?=.)", written)
    if code := FUNCTION_KEYS.get(name.lower()):
        mask = 1 + sum(MODIFIER_BITS[modifier] for modifier in modifiers)
        number, final = code[:-1], code[-1]
        if modifiers:
            return f"{ESC}[{number or 1};{mask}{final}"
        return f"{ESC}[{code}"
    if written == "shift+tab":
        return f"{ESC}[Z"
    character = CHARACTERS.get(name, name)
    if "shift" in modifiers:
        character = character.upper()
    if "ctrl" in modifiers and (character == " " or "@" <= character.upper() <= "_"):
        character = chr(ord(character.upper()) & 0x1F)
    return ESC + character if "alt" in modifiers else character


@pytest.fixture(autouse=True)
def _no_wait_after_escape(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(parser, "_timeout_of", lambda partial: 0)


def received_key(written: str) -> str:
    reader = parser.TolerantParser()
    messages = [*reader.feed(xterm_input(written)), *reader.tick()]
    return ",".join([message.key for message in messages if isinstance(message, Key)])


def bind(*written: str) -> tuple[list[str], list[str]]:
    """Return the keys of Crash and the warnings."""
    bindings = KeyBindings()
    warnings = bindings.bind("crash", written)
    return bindings.changed_keys().get("crash", "").split(","), warnings


def keys_in_the_manual() -> list[str]:
    """Return the keys in the tables of keys.md, and every key with a modifier or a name on any page."""
    table = (ROOT / "docs" / "reference" / "keys.md").read_text(encoding="utf-8")
    keys = {key for cell in re.findall(r"^\| (`.+?`) \|", table, re.MULTILINE) for key in re.findall("`(.+?)`", cell)}
    names = "|".join([*CHARACTERS, *FUNCTION_KEYS])
    for page in (ROOT / "README.md", *(ROOT / "docs").rglob("*.md")):
        text = page.read_text(encoding="utf-8")
        keys.update(re.findall(rf"`((?:(?:ctrl|alt|shift)\+)+(?:\S|{names})|{names}|F[1-589])`", text))
    return sorted(keys)


@pytest.mark.integration
async def test_every_key_in_the_manual_can_be_bound_as_it_is_printed() -> None:
    written = [one for one in keys_in_the_manual() if one not in WITH_WARNING]
    assert {"esc", "]", "ctrl+]", "shift+tab", "pagedown"} <= set(written)
    for one in written:
        keys, warnings = bind(one)
        assert received_key(one) in keys and not warnings, one
    assert all(bind(one)[1] for one in WITH_WARNING)
    bindings = KeyBindings()
    bindings.bind("step", written)
    async with open_live_screen(settings=Settings(bindings.changed_keys())) as (screen, pilot):
        for one in written:
            before = screen.sim.events
            await press(pilot, received_key(one))
            assert screen.sim.events == before + 1, one


@pytest.mark.integration
@pytest.mark.parametrize("modifiers", ["", "shift+", "ctrl+", "alt+", "ctrl+shift+", "alt+shift+", "ctrl+alt+"])
def test_a_key_works_or_gives_a_warning(modifiers: str) -> None:
    for name in (*string.ascii_lowercase, *string.digits, *string.punctuation, *CHARACTERS, *FUNCTION_KEYS):
        keys, warnings = bind(modifiers + name)
        assert warnings or received_key(modifiers + name) in keys, modifiers + name


def test_a_key_that_only_some_terminals_send_stays_bound() -> None:
    warning = (
        "ctrl+/ works only in a terminal with the kitty keyboard protocol; "
        "for other terminals, bind crash to another key"
    )
    [sent] = parser.TolerantParser().feed(f"{ESC}[47;5u")
    assert isinstance(sent, Key) and bind("ctrl+/") == ([sent.key], [warning])


def received_with_kitty(unshifted: str, *modifiers: str) -> str:
    mask = 1 + sum(MODIFIER_BITS[modifier] for modifier in modifiers)
    [sent] = parser.TolerantParser().feed(f"{ESC}[{ord(unshifted)};{mask}u")
    assert isinstance(sent, Key)
    return sent.key


@pytest.mark.integration
@pytest.mark.parametrize("modifiers", ["ctrl", "alt", "ctrl+shift", "ctrl+alt"])
def test_a_shifted_symbol_works_with_the_kitty_protocol(modifiers: str) -> None:
    for unshifted, symbol in re.findall("(.)(.)", "`~1!2@3#4$5%6^7&8*9(0)-_=+[{]}\\|;:'\",<.>/?"):
        keys, warnings = bind(f"{modifiers}+{symbol}")
        assert received_with_kitty(unshifted, *{*modifiers.split("+"), "shift"}) in keys, symbol
        assert bool(warnings) == (modifiers != "ctrl" or symbol not in "@^_"), symbol


@pytest.mark.integration
async def test_a_shifted_symbol_runs_its_action_in_both_kinds_of_terminal() -> None:
    bindings = KeyBindings()
    bindings.bind("step", ["ctrl+_"])
    async with open_live_screen(settings=Settings(bindings.changed_keys())) as (screen, pilot):
        before = screen.sim.events
        await press(pilot, received_key("ctrl+_"), received_with_kitty("-", "ctrl", "shift"))
        assert screen.sim.events == before + 2


def test_both_spellings_of_a_shifted_symbol_are_one_key() -> None:
    bindings = KeyBindings()
    bindings.bind("pause", ["ctrl+shift+-"])
    assert bindings.bind("crash", ["ctrl+_"]) == ["ctrl+_ is already bound to pause; bind crash to another key"]


def test_a_capital_after_alt_gives_a_warning_with_the_spelling_that_works() -> None:
    assert bind("alt+N") == (["alt+n"], ["alt+N is read as alt+n; write that, or alt+shift+n for the capital"])
    assert bind("alt+shift+n") == ([received_with_kitty("n", "alt", "shift")], []) == ([received_key("alt+N")], [])
    assert bind("Ctrl+X") == (["ctrl+x"], [])


@pytest.mark.integration
async def test_the_notice_about_a_key_that_is_bound_does_not_call_it_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    titles: list[str] = []
    monkeypatch.setattr(SwarmscopeApp, "notify", lambda _, text, title="", **__: titles.append(title))
    keys, warnings = bind("ctrl+i")
    async with open_live_screen(settings=Settings({"crash": keys[0]}, warnings=tuple(warnings))):
        assert (keys, titles) == (["ctrl+i"], ["Warnings about your settings"])
