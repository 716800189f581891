"""Finds the line of a program's standard error that explains why it ended."""

import re
from collections import deque
from collections.abc import Sequence

from scenarios.real_programs.node.protocol import shorten

LINES_SEARCHED = 12  # of those that are not indented, as stack frames are
MAX_REASON_CHARS = 200

# The first line of a fatal error in Go, Rust, Java, .NET or C++. Any number of stack frames may follow it.
_FATAL_PREFIXES = ("panic: ", "fatal error: ", "thread '", "Exception in thread ", "Unhandled exception", "terminate c")
_CONTINUED = re.compile(r"thread '.* panicked at .*:|terminate called after .*")  # the message is on the next line
_ERROR = re.compile("Error|Exception|panic")
_PYTHON_TRACEBACK = "Traceback (most recent call last):"  # its message comes last


def last_error(lines: Sequence[str]) -> str:
    """Return the last of `lines` that reports an exception or a panic, or an empty string."""
    return next((line for line in reversed(lines) if _ERROR.search(line)), "")


class ExitReason:
    """Reads the standard error of one process as it arrives, because a stack dump can be longer than the log."""

    def __init__(self) -> None:
        self._fatal = ""
        self._recent: deque[str] = deque(maxlen=LINES_SEARCHED)
        self._last = ""

    def read(self, lines: Sequence[str]) -> None:
        """Read the next `lines`."""
        for line in lines:
            if not line:
                continue
            if self._fatal and self._fatal is self._last and _CONTINUED.fullmatch(self._fatal):
                self._fatal += f" {line.strip()}"
            elif line.startswith(_FATAL_PREFIXES):
                self._fatal = line
            elif line == _PYTHON_TRACEBACK:
                self._fatal = ""
            if not line[0].isspace():
                self._recent.append(line)
            self._last = line

    def as_clause(self) -> str:
        """Return the most likely reason in parentheses, after a space; or an empty string without any output."""
        error = last_error(self._recent) or self._last
        reason = (self._fatal or error).strip()
        return f" (standard error: {shorten(reason, MAX_REASON_CHARS)})" if reason else ""
