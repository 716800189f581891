"""Splits commands into words."""

import shlex

from app.platforms import IS_WINDOWS


def split_command(command):
    """Split a command that a test wrote or that Swarmscope printed. On Windows, a backslash escapes nothing."""
    lexer = shlex.shlex(command, posix=True)
    lexer.whitespace_split = True
    lexer.commenters = ""
    if IS_WINDOWS:
        lexer.escape = ""
    return list(lexer)
