"""The differences between Windows, POSIX systems and browsers that several modules depend on."""

import errno
import os
import shutil
import sys
import time
from pathlib import Path
from typing import TextIO

from app.program import PROGRAM
from engine.base.errors import SwarmscopeError
from engine.base.quoting import quote_word

IS_WINDOWS = sys.platform == "win32"
IS_BROWSER = sys.platform == "emscripten"
"""Whether this is the site of `swarmscope site`, which has no threads, processes or signals."""
cpu_time = time.perf_counter if IS_WINDOWS else time.process_time
"""Returns a time in seconds for measuring short computations. Windows counts CPU time only in steps of 16 ms."""
thread_time = time.perf_counter if IS_BROWSER else time.thread_time


class PlatformError(SwarmscopeError):
    """A feature that this operating system cannot provide."""


def require_posix(feature: str) -> None:
    """Raise PlatformError on Windows. `feature` is the subject of the message."""
    if IS_WINDOWS:
        raise PlatformError(f"{feature} needs Linux or macOS; on Windows, use WSL")


def needs_terminal(feature: str, command: str) -> str:
    """Return the message that a browser lacks `feature`, with the `command` that provides it in a terminal."""
    return f"{feature} is not available in the browser. In a terminal, run: {command}"


def program_command() -> str:
    """Return the start of a shell command that runs this program: its name if that is on the path, or else its file.

    `make run` and `uvx` start the program from an environment that is not on the shell's path.
    """
    started = Path(sys.argv[0]).absolute()
    if started.parts[-2:] == (PROGRAM, "__main__.py"):
        return f"{quote_word(portable_path(sys.executable))} -m {PROGRAM}"
    if started.stem != PROGRAM:  # another program has imported this one
        return PROGRAM
    if started.suffix == ".py":
        return " ".join([quote_word(portable_path(path)) for path in (sys.executable, str(started))])
    found = shutil.which(PROGRAM, path=_path_of_shell(started.parent))
    if found and Path(found).resolve().with_suffix("") == started.resolve().with_suffix(""):  # Windows omits .exe
        return PROGRAM
    return quote_word(portable_path(str(started)))


def _path_of_shell(own_folder: Path) -> str:
    """Return the PATH of the user's shell. `uvx` and `uv run`, which set UV, add `own_folder` only for this process."""
    folders = os.get_exec_path()
    if "UV" in os.environ:
        added = next((folder for folder in folders if Path(folder).resolve() == own_folder.resolve()), None)
        if added is not None:
            folders.remove(added)
    return os.pathsep.join(folders)


def portable_path(path: str) -> str:
    """Return `path` with `/` between its parts, which every system accepts."""
    return path.replace("\\", "/") if IS_WINDOWS else path


def spellings_of_stored_path(path: str) -> list[str]:
    """Return the paths that the stored `path` may mean. Releases up to 0.3.0 stored backslashes on Windows."""
    return list(dict.fromkeys([path, path.replace("\\", "/")]))


def is_terminal(stream: TextIO) -> bool:
    """Return whether `stream` is a terminal. On Windows, `isatty` is also true for the null device."""
    if not stream.isatty():
        return False
    if sys.platform == "win32":
        from app.base.system.windows import is_other_device

        return not is_other_device(stream)
    return True


def is_broken_pipe(error: OSError) -> bool:
    """Return whether a write failed with `error` because the pipe has no reader. Windows reports that as EINVAL."""
    return isinstance(error, BrokenPipeError) or (IS_WINDOWS and error.errno == errno.EINVAL and not error.filename)


def describe_socket_error(error: OSError) -> str:
    """Return the system's text for `error`, without the address that asyncio adds to it."""
    if not error.errno or error.errno < 0:  # a failed name lookup
        return str(error.strerror or error)
    if error.errno == errno.EADDRINUSE:
        return "Address already in use"
    if IS_WINDOWS:  # whose C library has no texts for the errors of sockets
        return str(error.strerror).rpartition("): ")[2]
    return os.strerror(error.errno)
