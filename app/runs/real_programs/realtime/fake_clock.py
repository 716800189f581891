"""Hides pauses from real programs: libfaketime sets their clocks back by the total time that they were stopped.

A false monotonic clock makes many runtimes hang, because libfaketime 0.9.10 passes some of their deadlines to the
kernel unchanged. So only Node.js, which is not affected, gets one from libfaketime. Python uses `python_startup`.
"""

import os
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path

LIBRARY = "faketime/libfaketimeMT.so.1"  # the thread-safe build
LIBRARY_FOLDERS = ("/usr/lib", "/usr/lib64", "/usr/local/lib")
PYTHON_STARTUP = Path(__file__).with_name("python_startup")
NODE_JS = re.compile(r"(^|[/ ])node(js)?(\s|$)")
MAX_SHEBANG_BYTES = 256


def find_libfaketime() -> Path | None:
    """Return the path of libfaketime, or None if it is not installed or the system is not Linux."""
    if sys.platform != "linux":
        return None
    architecture = f"{os.uname().machine}-linux-gnu"
    paths = [Path(folder, subfolder, LIBRARY) for folder in LIBRARY_FOLDERS for subfolder in (architecture, "")]
    return next((path for path in paths if path.is_file()), None)


class FakeClock:
    """The clock of all programs that are started with `environment`."""

    def __init__(self, library: Path) -> None:
        self._library = library
        self._file = tempfile.TemporaryFile()  # noqa: SIM115 - it has no name, so a killed process leaves no file
        self._hidden_s = 0.0
        self._paused_at: float | None = None
        self._write_offset()

    def environment(self, command: Sequence[str]) -> dict[str, str]:
        """Return the variables that make `command` use this clock."""
        return {
            "LD_PRELOAD": _prepend(self._library, "LD_PRELOAD"),
            "PYTHONPATH": _prepend(PYTHON_STARTUP, "PYTHONPATH"),
            "FAKETIME_TIMESTAMP_FILE": f"/proc/{os.getpid()}/fd/{self._file.fileno()}",
            "FAKETIME_NO_CACHE": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "0" if _is_node_js(command[0]) else "1",
            "NO_FAKE_STAT": "1",
        }

    def pause(self) -> None:
        """Stop the clock. The programs must be stopped already."""
        self._paused_at = time.monotonic()

    def resume(self) -> None:
        """Continue from the time of the pause. Call this before the programs continue."""
        if self._paused_at is not None:
            self._hidden_s += time.monotonic() - self._paused_at
            self._paused_at = None
            self._write_offset()

    def close(self) -> None:
        self._file.close()

    def _write_offset(self) -> None:
        os.pwrite(self._file.fileno(), f"-{self._hidden_s:.6f}\n".encode(), 0)  # the text never gets shorter


def _prepend(path: Path, variable: str) -> str:
    return f"{path}:{os.environ.get(variable, '')}".removesuffix(":")


def _is_node_js(program: str) -> bool:
    """Return whether `program` is Node.js, or a script whose #! line names it."""
    try:
        with Path(shutil.which(program) or program).open("rb") as file:
            first_line = file.readline(MAX_SHEBANG_BYTES)
    except OSError:
        return False
    interpreter = first_line.decode(errors="replace") if first_line.startswith(b"#!") else program
    return NODE_JS.search(interpreter) is not None
