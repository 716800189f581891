"""The user's settings: `settings.toml` in the configuration directory.

docs/reference/configuration.md describes the file. An invalid line is ignored with a warning. The rest of the file
still applies.
"""

from collections.abc import Sequence
from pathlib import Path

from msgspec import Struct

from app.base.config.settings_file import group_by_section, open_settings, read_trusted_folders
from app.base.config.tomlfile import Assignment, TomlFile, suggest_fix
from app.base.reports.glyphs import CHOICES
from app.base.storage.files import FileError
from app.base.storage.link_address import LinkError, site_address

EXAMPLE = 'crash = "X"'


class Settings(Struct, frozen=True):
    """The user's choices.

    `keys` maps action ids to comma-separated keys, or to "" for an action whose keys the user bound to other actions.
    `trusted` lists the folders whose Python files a recording may run. `warnings` describes each line that is
    ignored or may not work.
    """

    keys: dict[str, str] = {}
    theme: str = ""
    trusted: tuple[str, ...] = ()
    signs: str = ""
    warnings: tuple[str, ...] = ()
    theme_location: str = ""
    """The file and line that name the theme."""
    site: str = ""
    """The address of the static site that links point to."""


def read_settings(path: Path | None = None) -> Settings:
    """Read the settings in `path`. A missing file gives the defaults; an unreadable one also gives a warning."""
    try:
        file = open_settings(path)
    except FileError as error:
        return Settings(warnings=(str(error),))
    sections = group_by_section(file)
    theme = sections["look"].get("theme")
    return Settings(
        keys=_read_keys(file, sections["keys"]),
        theme=_read_theme(file, theme),
        trusted=read_trusted_folders(file, sections["trust"].get("folders")),
        signs=_read_glyph_set(file, sections["look"].get("signs")),
        site=_read_site(file, sections["links"].get("site")),
        warnings=file.warnings,
        theme_location=f"{file.path}, line {theme.line}" if theme else "",
    )


def save_theme(name: str, path: Path | None = None) -> None:
    """Write the theme to the settings file and keep all other lines. Raises FileError."""
    file = open_settings(path)
    if not any((entry.name, entry.value) == (("look", "theme"), name) for entry in file.entries):
        file.save_string("look", "theme", name)


def _read_keys(file: TomlFile, entries: dict[str, Assignment]) -> dict[str, str]:
    if not entries:
        return {}
    from app.ui.bindings.actions import ALIASES
    from app.ui.bindings.keymap import KeyBindings  # imports every pane, so only load it when needed

    hjkl = entries.pop("hjkl", None)
    if hjkl is not None and not isinstance(hjkl.value, bool):
        file.warn(hjkl.line, "hjkl must be true or false, without quotes")
    bindings = KeyBindings(hjkl=hjkl is not None and hjkl.value is True)
    for name, entry in entries.items():
        warnings: Sequence[str]
        if name not in bindings.action_ids and name not in ALIASES:
            fix = suggest_fix(name, [*bindings.action_ids, "hjkl"], "the help lists the actions")
            warnings = [f"unknown action {name!r}; {fix}"]
        elif not isinstance(entry.value, str) or not entry.value:
            warnings = [f'{name} must be a key in quotes, such as "x" or "x,f5"']
        else:
            warnings = bindings.bind(name, [","] if entry.value == "," else entry.value.split(","))
        for warning in warnings:
            file.warn(entry.line, warning)
    return bindings.changed_keys()


def _read_theme(file: TomlFile, entry: Assignment | None) -> str:
    if entry is None:
        return ""
    if not isinstance(entry.value, str):
        file.warn(entry.line, 'theme must be a name in quotes, such as "swarmscope-light"')
        return ""
    return entry.value


def _read_glyph_set(file: TomlFile, entry: Assignment | None) -> str:
    if entry is None:
        return ""
    if entry.value not in ("", *CHOICES):
        file.warn(entry.line, "signs must be " + " or ".join(f'"{choice}"' for choice in CHOICES))
        return ""
    return str(entry.value)


def _read_site(file: TomlFile, entry: Assignment | None) -> str:
    if entry is None or entry.value == "":
        return ""
    try:
        return site_address(str(entry.value))
    except LinkError as error:
        file.warn(entry.line, str(error))
        return ""
