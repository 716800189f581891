"""Helpers that let tests pass on Windows too. A test that cannot run there is marked `posix`."""

import shlex
from pathlib import Path

from app.base.system.platforms import IS_WINDOWS

DRIVE = "C:" if IS_WINDOWS else ""
"""Makes a path that starts with `/` absolute."""


def reason_for_missing(path):
    """Return the system's error text for the missing file `path`, such as "No such file or directory"."""
    try:
        Path(path).stat()
    except FileNotFoundError as error:
        return error.strerror
    raise AssertionError(f"{path} exists")


def split_command(command):
    """Split a command that a test wrote or that Swarmscope printed. On Windows, a backslash escapes nothing."""
    lexer = shlex.shlex(command, posix=True)
    lexer.whitespace_split = True
    lexer.commenters = ""
    if IS_WINDOWS:
        lexer.escape = ""
    return list(lexer)
