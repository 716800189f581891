"""Infers the capabilities of a terminal from its environment variables."""

from collections.abc import Mapping

_COLOURS_OF_SYSTEM = {"standard": 16, "256": 256}


def is_gnu_screen(environment: Mapping[str, str]) -> bool:
    """Return whether the program runs inside GNU screen. `TERM` does not tell, since tmux uses the same values."""
    return bool(environment.get("STY"))


def colour_limit(colour_system: str | None, environment: Mapping[str, str]) -> int | None:
    """Return the number of colours that the terminal can show, or None if it has 24-bit colours.

    `colour_system` is Rich's name for what it detected. GNU screen 4 passes on the `COLORTERM` of the terminal around
    it, but reads a 24-bit colour as three unrelated attributes.
    """
    return _COLOURS_OF_SYSTEM.get(colour_system or "", 256 if is_gnu_screen(environment) else None)
