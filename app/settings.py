"""The user's own settings: `settings.toml` in the folder for configuration, read once at the start.

[keys]
crash = "X"           # names of actions as docs/keys.md lists them
flat-out = "F,ctrl+f"
hjkl = true           # these letters are arrows in all panes; heal and links are alt+h and alt+l then

[look]
theme = "swarmscope-light"  # the palette (ctrl+p) lists them; docs/themes.md says how to make one
signs = "plain"  # or "full"; without it as the locale says

[trust]
folders = ["~/scenarios"]  # recordings may run the Python files in them
"""

from __future__ import annotations

import difflib
import os
import re
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Any

from msgspec import DecodeError, Struct, toml
from platformdirs import user_config_path
from textual.keys import Keys, _character_to_key, key_to_character

from app.files import FileError, read_text
from app.keys import BY_ID, COMPARED, HUNT, INSPECT, LIVE, MENU
from app.terminal.signs import CHOICES
from engine.errors import SwarmscopeError

FILE_NAME = "settings.toml"
EXAMPLE = 'crash = "X"'
TABLES = ("keys", "look", "trust")
LOOK = ("theme", "signs")
TRUST = ("folders",)
_LOOK = re.compile(r"^[ \t]*\[look\][ \t]*(#.*)?$", re.MULTILINE)
_THEME = re.compile(r"""^[ \t]*theme[ \t]*=[ \t]*("[^"\n]*"|'[^'\n]*')""", re.MULTILINE)
NAMED = frozenset(key.value for key in Keys)
MODIFIERS = frozenset(("alt", "ctrl", "hyper", "meta", "shift", "super"))
TAKEN = {"ctrl+q": "leaves Swarmscope", "ctrl+p": "opens the palette", "ctrl+z": "goes back to the shell until fg"}
"""Keys that do the same everywhere, whatever has the focus."""


class SettingsError(SwarmscopeError):
    """A settings file that cannot be used; the program starts with its defaults instead."""


class Settings(Struct, frozen=True):
    """What the user chose: keys by the name of the action, a theme, plain or full signs, and the folders whose Python
    files recordings may run."""

    keys: dict[str, str] = {}
    theme: str = ""
    trusted: tuple[str, ...] = ()
    signs: str = ""


def settings_file() -> Path:
    """Where the settings are looked for."""
    return user_config_path("swarmscope") / FILE_NAME


def read_settings(path: Path | None = None) -> Settings:
    """The settings in `path`, or the defaults where there is no such file. Raises SettingsError."""
    path = settings_file() if path is None else path
    try:
        if not os.path.lexists(path):
            return Settings()
        data: dict[str, Any] = toml.decode(read_text(str(path), "settings file"))
    except FileError as error:
        raise SettingsError(str(error)) from None
    except RecursionError:
        raise SettingsError(f"{path} cannot be read as TOML: its brackets are nested too deep") from None
    except (ValueError, DecodeError) as error:
        raise SettingsError(f"{path} cannot be read as TOML: {error}") from None
    _know(path, data, TABLES, "table")
    keys, look, trust = (data.get(name, {}) for name in TABLES)
    if not all(isinstance(table, dict) for table in (keys, look, trust)):
        raise SettingsError(f"{path}: {', '.join(TABLES[:-1])} and {TABLES[-1]} must be tables, like [keys]")
    keys = dict(keys)
    letters = keys.pop("hjkl", False)
    if not isinstance(letters, bool):
        raise SettingsError(f"{path}: hjkl must be true or false")
    known = {action.id: action.key for action in BY_ID.values()}
    panes: dict[str, str] = {}
    arrows: dict[str, str] = {}
    if letters or not known.keys() >= keys.keys():
        from app.panekeys import letters_for_arrows, pane_keys  # the command line starts sooner without them

        panes = pane_keys()
        arrows = letters_for_arrows() if letters else {}
    known = {**panes, **known}
    _know(path, keys, known, "action")
    _know(path, look, LOOK, "setting")
    _know(path, trust, TRUST, "setting")
    chosen = {**arrows, **{name: _key(path, name, key, known[name]) for name, key in keys.items()}}
    for actions in ((*LIVE, *COMPARED), MENU, HUNT, INSPECT):
        _no_key_twice(path, {action.id: action.key for action in actions}, chosen)
    for name in panes.keys() & keys.keys():  # each pane may have the keys of the others, but none of the screen's
        screen = INSPECT if name.startswith("inspector.") else (*LIVE, *COMPARED)
        _no_key_twice(path, {**{action.id: action.key for action in screen}, name: panes[name]}, chosen)
    theme = look.get("theme", "")
    if not isinstance(theme, str):
        raise SettingsError(f"{path}: theme must be a text, like 'textual-light'")
    signs = look.get("signs", "")
    if signs not in ("", *CHOICES):
        raise SettingsError(f"{path}: signs must be {' or '.join(map(repr, CHOICES))}")
    folders = trust.get("folders", [])
    if not isinstance(folders, list) or not all(isinstance(one, str) and one for one in folders):
        raise SettingsError(f'{path}: folders must be a list of texts, like ["~/scenarios"]')
    return Settings(chosen, theme, tuple([_folder(path, one) for one in folders]), signs)


def trusted_folders() -> tuple[str, ...]:
    """The folders whose Python files recordings may run; none where nobody can read the settings."""
    try:
        return read_settings().trusted
    except SettingsError:
        return ()


def keep_theme(name: str, path: Path | None = None) -> None:
    """Let the settings file say this theme, and leave the rest of it as it is. Raises SettingsError where that cannot
    be done, also where nobody could read the file before."""
    path = settings_file() if path is None else path
    before = read_settings(path)
    if before.theme == name:
        return
    try:
        text = read_text(str(path), "settings file") if path.exists() else ""
        line = f'theme = "{name}"'
        if before.theme:
            text = _THEME.sub(line, text, count=1)
        elif _LOOK.search(text):
            text = _LOOK.sub(rf"\g<0>\n{line}", text, count=1)
        else:
            text = f"{text.rstrip()}\n\n[look]\n{line}\n".lstrip()
        if toml.decode(text).get("look", {}).get("theme") != name:
            raise SettingsError(f"{path} does not say its theme in a line of its own; write {line} there")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    except (FileError, DecodeError) as error:
        raise SettingsError(str(error)) from None
    except OSError as error:
        raise SettingsError(f"{path} cannot be written: {error.strerror}") from None


def _know(path: Path, given: Iterable[str], known: Collection[str], what: str) -> None:
    """Complain about the first name that nobody knows."""
    for name in given:
        if name not in known:
            near = difflib.get_close_matches(name, known, n=1)
            all_of_them = "? lists them" if what == "action" else f"what there is: {', '.join(known)}"
            hint = f"did you mean {near[0]}?" if near else all_of_them
            raise SettingsError(f"{path}: there is no {what} {name!r}; {hint}")


def _key(path: Path, name: str, text: Any, usual: str) -> str:
    """One or more keys, separated by commas, in Textual's words; `usual` is what it is without the user."""
    if not isinstance(text, str) or not text:
        raise SettingsError(f"{path}: the key of {name} must be a text, like {usual!r}")
    keys = []
    for part in ["comma"] if text == "," else text.split(","):
        key = _as_sent(part.strip())
        if not key:
            raise SettingsError(f"{path}: {part!r} is no key, for {name}; write one such as x, F, ctrl+x, f5 or space")
        if key in TAKEN:
            raise SettingsError(f"{path}: {key} always {TAKEN[key]}; give {name} another key")
        keys.append(key)
    return ",".join(keys)


def _as_sent(key: str) -> str:
    """A key as Textual names it when it is pressed; nothing for what is none."""
    if len(key) == 1:
        return _character_to_key(key)
    *others, last = key.split("+")
    modifiers = sorted(one.lower() for one in others)
    if not (len(last) == 1 or last in NAMED or key_to_character(last)):
        return ""
    if len(set(modifiers)) < len(modifiers) or not MODIFIERS.issuperset(modifiers):
        return ""
    if len(last) == 1 and modifiers == ["shift"]:  # the terminal sends what it types
        return last.upper() if last.isalpha() else ""
    return "+".join([*modifiers, last.lower() if len(last) == 1 else last])


def _folder(path: Path, text: str) -> str:
    """A trusted folder. A path that begins nowhere would be another folder wherever the program is started."""
    folder = os.path.expanduser(text)  # noqa: PTH111, which raises where there is no such user
    if not Path(folder).is_absolute() or "\0" in folder:
        raise SettingsError(f"{path}: {text!r} is no folder to trust; write its whole path, like '~/scenarios'")
    return folder


def _no_key_twice(path: Path, usual: Mapping[str, str], chosen: Mapping[str, str]) -> None:
    owners: dict[str, str] = {}
    for name, keys in usual.items():
        for key in chosen.get(name, keys).split(","):
            other = owners.setdefault(key, name)
            if other != name:
                raise SettingsError(
                    f"{path}: {key} would be the key of both {other} and {name}; give one of them another"
                )
