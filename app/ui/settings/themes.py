"""Themes: a colour for each meaning. Users put their own in the `themes` directory next to `settings.toml`;
docs/reference/configuration.md describes the format."""

import re
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from textual.color import Color
from textual.theme import BUILTIN_THEMES, Theme

from app.base.config.tomlfile import TomlFile, suggest_fix
from app.base.storage.files import FileError

THEMES_FOLDER = "themes"
_COLOUR = re.compile("#[0-9a-fA-F]{6}")
# Surfaces and panels are the background, mixed with this share of the text colour.
_SURFACE_BLEND = 0.045
_PANEL_BLEND = 0.085
_PRIMARY_VARIABLES = ("block-cursor-background", "input-selection-background")  # by default, the primary colour

DARK: Mapping[str, str] = {
    "ground": "#101319",
    "text": "#d6dbe3",
    "accent": "#5cc8d7",
    "good": "#7fc97f",
    "warn": "#f0a04b",
    "bad": "#f2707a",
    "chosen": "#ffe08a",
    "blue": "#7aa2f7",
    "violet": "#b6a0e0",
    "rose": "#d797b8",
}
LIGHT: Mapping[str, str] = {
    "ground": "#f7f8fa",
    "text": "#1f2630",
    "accent": "#00707f",
    "good": "#2a7230",
    "warn": "#a84a00",
    "bad": "#b3261e",
    "chosen": "#7d5a00",
    "blue": "#2f5fc4",
    "violet": "#7450b5",
    "rose": "#a8477a",
}
# M. Okabe and K. Ito, Color Universal Design, 2008. The blue is lighter than theirs, to suit a dark background.
COLOUR_BLIND: Mapping[str, str] = {
    **DARK,
    "accent": "#56b4e9",
    "good": "#009e73",
    "warn": "#e69f00",
    "bad": "#d55e00",
    "chosen": "#f0e442",
    "blue": "#4a90d9",
    "violet": "#cc79a7",
    "rose": "#e8bcd3",
}
OKABE_ITO_AGENTS = (
    "#56b4e9",
    "#e69f00",
    "#00b383",
    "#cc79a7",
    "#4a90d9",
    "#a9dcf7",
    "#f5cf80",
    "#7fd8bf",
    "#e8bcd3",
    "#9cc3ea",
)
"""Agent colours: the Okabe-Ito hues except those for errors and the selection, followed by paler versions."""


def create_theme(name: str, colours: Mapping[str, str], *, dark: bool, agents: tuple[str, ...] = ()) -> Theme:
    """Return a Textual theme. `colours` has the keys of `DARK`, and `agents` overrides the colours of the agents."""
    background = Color.parse(colours["ground"])
    text = Color.parse(colours["text"])
    inks = {f"ink-{kind}": colours[kind] for kind in ("blue", "violet", "rose", "chosen")}
    return Theme(
        name=name,
        primary=colours["accent"],
        secondary=colours["violet"],
        accent=colours["accent"],
        success=colours["good"],
        warning=colours["warn"],
        error=colours["bad"],
        foreground=colours["text"],
        background=colours["ground"],
        surface=background.blend(text, _SURFACE_BLEND).hex,
        panel=background.blend(text, _PANEL_BLEND).hex,
        dark=dark,
        variables={
            **inks,
            **_text_colours(colours),
            **({"agents": " ".join(agents)} if agents else {}),
        },
    )


def _text_colours(colours: Mapping[str, str]) -> dict[str, str]:
    """Return the variables for coloured text. Textual's are paler, so a warning would look like the selection."""
    keys = {"accent": "accent", "success": "good", "warning": "warn", "error": "bad"}
    return {f"text-{variable}": colours[key] for variable, key in keys.items()}


def _ansi_theme() -> Theme:
    """Return the theme that uses only the terminal's own 16 colours."""
    base = BUILTIN_THEMES["ansi-dark"]
    inks = {"blue": "bright_blue", "violet": "magenta", "rose": "bright_magenta", "chosen": "bright_yellow"}
    return replace(
        base,
        name="swarmscope-16",
        primary="ansi_cyan",
        secondary="ansi_magenta",
        accent="ansi_cyan",
        success="ansi_green",
        warning="ansi_yellow",
        error="ansi_red",
        variables={
            **base.variables,
            **{f"ink-{kind}": f"ansi_{colour}" for kind, colour in inks.items()},
            "link-color": "ansi_default",
        },
    )


DEFAULT_THEME = replace(
    create_theme("swarmscope", DARK, dark=True),
    secondary="#7a8ca5",
    surface="#161b23",
    panel="#1d242e",
    variables=_text_colours(DARK),
)


def extra_colours(theme: Theme) -> dict[str, str]:
    """Return defaults for the colours of the selection and of secondary text, which Textual's themes lack."""
    defaults = DARK if theme.dark else LIGHT
    if theme.ansi:
        return {"ink-chosen": "ansi_yellow", "quiet": "ansi_bright_black"}
    background = Color.parse(theme.background or defaults["ground"])
    text = Color.parse(theme.foreground or defaults["text"])
    return {
        "ink-chosen": defaults["chosen"],
        "quiet": background.blend(text, 0.68).hex,
    }


def builtin_themes() -> tuple[Theme, ...]:
    """Return Swarmscope's own themes, the default one first."""
    return (
        DEFAULT_THEME,
        create_theme("swarmscope-light", LIGHT, dark=False),
        create_theme("swarmscope-colour-blind", COLOUR_BLIND, dark=True, agents=OKABE_ITO_AGENTS),
        _ansi_theme(),
    )


def textual_themes() -> list[Theme]:
    """Return Textual's themes with their accent as the primary colour, which buttons and lists use in dialogs."""
    themes = []
    for theme in BUILTIN_THEMES.values():
        variables = {name: value for name, value in theme.variables.items() if name not in _PRIMARY_VARIABLES}
        themes.append(
            theme if theme.ansi else replace(theme, primary=theme.accent or theme.primary, variables=variables)
        )
    return themes


def user_themes(folder: Path) -> tuple[list[Theme], list[str]]:
    """Return the themes in a directory, sorted by name, and the warnings about their files."""
    themes: list[Theme] = []
    warnings: list[str] = []
    for path in sorted(folder.glob("*.toml")):
        try:
            file = TomlFile.read(path, "theme")
        except FileError as error:
            warnings.append(str(error))
        else:
            themes.append(_theme_from_file(file))
            warnings += file.warnings
    return themes, warnings


def _theme_from_file(file: TomlFile) -> Theme:
    """Build a theme from the valid lines of a file, and add a warning to the file for each other line."""
    dark = True
    colours: dict[str, str] = {}
    agents: list[str] = []
    for header in file.headers:
        file.warn(header.line, "a theme has no sections; remove this line")
    for entry in file.entries:
        name = ".".join(entry.name[len(entry.section) :])
        value = entry.value
        if name == "dark":
            if isinstance(value, bool):
                dark = value
            else:
                file.warn(entry.line, "dark must be true or false, without quotes")
        elif name == "agents":
            if isinstance(value, list):
                agents = [colour for colour in value if _check_colour(file, entry.line, colour)]
            else:
                file.warn(entry.line, 'agents must be a list of colours, such as ["#1f6fb2", "#a45a00"]')
        elif name not in DARK:
            file.warn(entry.line, f"unknown setting {name!r}; {suggest_fix(name, ['dark', 'agents', *DARK])}")
        elif _check_colour(file, entry.line, value):
            colours[name] = value
    return create_theme(file.path.stem, {**(DARK if dark else LIGHT), **colours}, dark=dark, agents=tuple(agents))


def _check_colour(file: TomlFile, line: int, value: object) -> bool:
    if isinstance(value, str) and _COLOUR.fullmatch(value):
        return True
    file.warn(line, f'{value!r} is not a colour; write six hex digits, such as "#1f6fb2"')
    return False
