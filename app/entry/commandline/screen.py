"""Start the full-screen application from the command line."""

import os
import sys

from app.base.system.platforms import is_terminal, program_command
from engine.base.errors import ScenarioError


def has_terminal() -> bool:
    """Return whether standard input and output are both terminals."""
    return is_terminal(sys.stdin) and is_terminal(sys.stdout)


def require_terminal(feature: str) -> None:
    """Raise ScenarioError if there is no usable terminal. `feature` names what needs one."""
    hint = f"use `{program_command()} run SCENARIO` to run headless"
    if not has_terminal():
        raise ScenarioError(f"{feature} needs a terminal; {hint}")
    if os.environ.get("TERM") in {"dumb", "unknown"}:
        raise ScenarioError(f"{feature} needs a terminal that can move its cursor, not {os.environ['TERM']}; {hint}")


def open_menu() -> int:
    """Start the application at its menu and return the exit status."""
    require_terminal("the menu")
    from app.ui.application import run_app

    return run_app()
