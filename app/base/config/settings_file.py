"""Finds `settings.toml` and checks its sections. It also reads the trusted folders, which need no screen."""

import os
from collections.abc import Callable, Sequence
from pathlib import Path

from platformdirs import user_config_path

from app.base.config.tomlfile import Assignment, TomlFile, suggest_fix
from app.base.storage.files import FileError

FILE_NAME = "settings.toml"
SECTIONS = {"keys": ("hjkl",), "look": ("theme", "signs"), "trust": ("folders",), "links": ("site",)}
"""The settings of each section. `[keys]` also accepts every action id."""


def settings_file() -> Path:
    """Return the path of the settings file."""
    return user_config_path("swarmscope") / FILE_NAME


def open_settings(path: Path | None = None) -> TomlFile:
    """Read `path`, by default the user's settings file. A missing file is empty. Raises FileError."""
    path = path or settings_file()
    return TomlFile.read(path, "settings file") if os.path.lexists(path) else TomlFile(path)


def group_by_section(file: TomlFile) -> dict[str, dict[str, Assignment]]:
    """Group the entries by section and name, and warn about unknown sections and settings."""
    for header in file.headers:
        section = header.name[0]
        if section and section not in SECTIONS:
            file.warn(header.line, f"unknown section [{section}] is ignored; {suggest_fix(section, SECTIONS)}")
    sections: dict[str, dict[str, Assignment]] = {section: {} for section in SECTIONS}
    for entry in file.entries:
        section, name = entry.name[0], ".".join(entry.name[1:])
        if entry.section and section not in SECTIONS:
            continue
        if section in SECTIONS and not name:
            file.warn(entry.line, f"{section} is a section; write [{section}] on a line of its own")
        elif section not in SECTIONS:
            home = _section_of(section) or "keys"
            file.warn(entry.line, f"{'.'.join(entry.name)} is outside any section; move it under [{home}]")
        elif (home := _section_of(name)) not in ("", section):
            file.warn(entry.line, f"{name} does not belong in [{section}]; move it under [{home}]")
        elif section != "keys" and name not in SECTIONS[section]:
            file.warn(entry.line, f"unknown setting {name!r}; {suggest_fix(name, SECTIONS[section])}")
        elif (earlier := sections[section].setdefault(name, entry)) is not entry:
            file.warn(entry.line, f"{name} is already set on line {earlier.line}; remove one of the two lines")
    return sections


def _section_of(name: str) -> str:
    return next((section for section, names in SECTIONS.items() if name in names), "")


def trusted_folders(warn: Callable[[str], None] | None = None) -> tuple[str, ...]:
    """Return the folders whose Python files a recording may run. `warn` receives what is wrong with that setting, and
    with the file's syntax and sections."""
    folders: tuple[str, ...] = ()
    try:
        file = open_settings()
    except FileError as error:
        warnings: Sequence[str] = [str(error)]
    else:
        folders = read_trusted_folders(file, group_by_section(file)["trust"].get("folders"))
        warnings = file.warnings
    if warn is not None:
        for warning in warnings:
            warn(warning)
    return folders


def read_trusted_folders(file: TomlFile, entry: Assignment | None) -> tuple[str, ...]:
    """Return the trusted folders. A relative path is refused because it depends on the working directory."""
    if entry is None:
        return ()
    if not isinstance(entry.value, list):
        file.warn(entry.line, 'folders must be a list, such as ["~/scenarios"]')
        return ()
    folders = []
    for written in entry.value:
        # Path.expanduser raises for an unknown user.
        folder = os.path.expanduser(written) if isinstance(written, str) else ""  # noqa: PTH111
        if Path(folder).is_absolute() and "\0" not in folder:
            folders.append(folder)
        else:
            file.warn(entry.line, f'{written!r} is not an absolute path; write it like "~/scenarios"')
    return tuple(folders)
