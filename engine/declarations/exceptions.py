"""Catches and describes the exceptions that scenario code raises."""

import traceback
from pathlib import Path

from engine.base.errors import abbreviate
from engine.declarations.authoring.members import is_users_module

MAX_ERROR_LENGTH = 500  # characters


SCENARIO_ERRORS = (Exception, SystemExit, GeneratorExit, BaseExceptionGroup)
"""The exceptions to catch around scenario code. A `sys.exit()` there must not end Swarmscope with status 0."""


def format_error(error: BaseException) -> str:
    """Return the type and message of `error`, truncated to MAX_ERROR_LENGTH."""
    kind = type(error).__name__
    try:
        text = str(error)
    except Exception as str_error:  # its __str__ is scenario code too
        text = f"(and its text raised {type(str_error).__name__})"
    if text == "replace() should be called on dataclass instances":
        text += "; copy a view, a message or a note with msgspec.structs.replace"
    message = f"{kind}: {text}" if text else kind
    return abbreviate(message, MAX_ERROR_LENGTH)


def error_location(error: BaseException, *, only_users: bool = False) -> str:
    """Return the user's last file and line in the traceback of `error`, in parentheses after a space.

    If the traceback has none, return its last line or, with `only_users`, an empty string.
    """
    frames = list(traceback.walk_tb(error.__traceback__))
    own = [(frame, line) for frame, line in frames if is_users_module(frame.f_globals.get("__name__", ""))]
    if not frames or (only_users and not own):
        return ""
    frame, line = (own or frames)[-1]
    return f" ({Path(frame.f_code.co_filename).name}, line {line})"


RAISED = "the check raised"  # the prefix of the detail text when an invariant's method raises


def exception_detail(error: BaseException) -> str:
    """Return the detail of an invariant whose check raised `error`."""
    return f"{RAISED} {format_error(error)}{error_location(error, only_users=True)}"
