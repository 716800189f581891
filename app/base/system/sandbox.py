"""Confines the processes of a visitor to a private folder and to the files that the operator named.

There are two layers. `scenarios.inputs.access` refuses the paths that a visitor types, with a clear message. The audit
hook here (PEP 578) covers all other Python code in the process, so a feature that opens a file directly is confined
too. Neither layer protects against hostile Python code. Only the operator can supply code.
"""

import errno
import json
import os
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from app.program import VISITOR_VARIABLE
from engine.base.module_names import API_FILE, PACKAGES, PREFIX, ROOT
from scenarios.inputs.access import VisitorFiles, restrict_to

OWN_CODE = (*PACKAGES, API_FILE.name, "__pycache__")
WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND

CHANGES_ONE_PATH = (
    "os.chdir",
    "os.chmod",
    "os.chown",
    "os.mkdir",
    "os.remove",
    "os.removexattr",
    "os.rmdir",
    "os.setxattr",
    "os.truncate",
    "os.utime",
)
CHANGES_TWO_PATHS = ("os.link", "os.rename", "os.symlink")
FORBIDDEN = (
    "os.exec",
    "os.spawn",
    "os.system",
    "socket.bind",
    "socket.connect",
    "socket.getaddrinfo",
    "socket.gethostbyaddr",
    "socket.gethostbyname",
    "socket.sendmsg",
    "socket.sendto",
    "sqlite3.connect",
    "webbrowser.open",
)


def encode(files: VisitorFiles) -> str:
    """Return the value of `VISITOR_VARIABLE` that confines a process to `files`."""
    return json.dumps({"folder": str(files.folder), "shared": sorted(map(str, files.shared))})


def confine() -> None:
    """Confine this process as `VISITOR_VARIABLE` says. This cannot be undone."""
    fields = json.loads(os.environ[VISITOR_VARIABLE])
    files = VisitorFiles(Path(fields["folder"]), frozenset(map(Path, fields["shared"])))
    restrict_to(files)
    checks = _Rules(files).checks_by_event()

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if event in checks:
            checks[event](*arguments)

    sys.addaudithook(audit)


class _Rules:
    """Each check takes the arguments of an audit event, and raises PermissionError to stop the operation."""

    def __init__(self, files: VisitorFiles) -> None:
        self._files = files
        self._code = _code_locations()

    def checks_by_event(self) -> dict[str, Callable[..., None]]:
        return {
            "open": self._check_open,
            "os.listdir": self._check_listing,
            "os.scandir": self._check_listing,
            "os.posix_spawn": self._check_program,
            "subprocess.Popen": self._check_program,
            **dict.fromkeys(CHANGES_ONE_PATH, self._check_write),
            **dict.fromkeys(CHANGES_TWO_PATHS, self._check_two_writes),
            **dict.fromkeys(FORBIDDEN, _refuse),
        }

    def _check_open(self, name: Any, mode: str | None, flags: int) -> None:
        if name == os.devnull:
            return
        if flags & WRITE_FLAGS:
            self._check_write(name)
        else:
            self._check_read(name)

    def _check_read(self, name: Any) -> None:
        path = _resolve(name)
        if path is not None and not self._files.can_read(path) and not any(map(path.is_relative_to, self._code)):
            _refuse()

    def _check_listing(self, name: Any) -> None:
        if _resolve(name) != ROOT:  # the import system lists it
            self._check_read(name)

    def _check_write(self, name: Any, *_: object) -> None:
        path = _resolve(name)
        if path is not None and not path.is_relative_to(self._files.folder):
            _refuse()

    def _check_two_writes(self, source: Any, target: Any, *_: object) -> None:
        self._check_write(source)
        self._check_write(target)

    def _check_program(self, program: Any, arguments: Sequence[Any], *_: object) -> None:
        """Allow only Swarmscope itself, which runs exports. It confines itself when it starts."""
        if program != sys.executable or list(arguments[1:4]) != ["-P", "-m", f"{PREFIX}app"]:
            _refuse()


def _code_locations() -> list[Path]:
    """Return the folders and files that imports read. A source checkout may hold other files, which are left out."""
    is_checkout = (ROOT / "pyproject.toml").exists()
    libraries = [Path(entry).resolve() for entry in sys.path]
    return [*(ROOT / name for name in OWN_CODE), *(path for path in libraries if not (is_checkout and path == ROOT))]


def _resolve(name: Any) -> Path | None:
    """Return the real path of `name`, or None for a file descriptor, which was checked when it was opened."""
    return None if isinstance(name, int) else Path(os.path.realpath(os.fsdecode(name or ".")))


def _refuse(*_: object) -> None:
    raise PermissionError(errno.EACCES, "visitors cannot use the server's files, programs or network")
