"""Where relays listen, and how a screen finds one.

Python has no Unix sockets on Windows. There, a relay listens on a loopback port, and the path of its socket is a file
with the port and a token. The relay keeps that file open, so it can be removed only after the relay has ended.
"""

import os
import re
import secrets
import socket
import stat
import sys
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import IO, NamedTuple

from platformdirs import user_state_path

from app.base.system.platforms import program_command
from app.program import PROGRAM
from engine.base.errors import SwarmscopeError

SOCKET_ROOT = Path("/tmp")  # hosts start servers without TMPDIR and XDG_RUNTIME_DIR, so neither can be used
MAX_NAME_CHARS = 30
TIMEOUT_S = 10.0
LOOPBACK = "127.0.0.1"
MAX_ADDRESS_BYTES = 100
_ADDRESS = re.compile(rb"swarmscope relay ([1-9]\d{0,4}) ([0-9a-f]{64})\n")
_LAUNCHERS = re.compile(r"-.*|python[\d.]*|py|node|npx|uvx?|run|deno|bunx?|env|docker|java|sh|bash|cmd|c")


class AttachError(SwarmscopeError):
    """A socket that cannot be created or reached."""


class RelaySocket(NamedTuple):
    """A relay's socket. Each connection must start with `token`."""

    socket: socket.socket
    token: bytes = b""
    address_file: IO[bytes] | None = None

    def close(self) -> None:
        self.socket.close()
        if self.address_file is not None:
            self.address_file.close()


def default_socket(redacted_command: Sequence[str]) -> Path:
    """Return the path for the socket of this relay, such as `…/server-4711.sock`. Raise AttachError."""
    stems = (re.sub(r"\.(py|js|exe|cmd)$", "", Path(word).name) for word in redacted_command)
    stem = next((stem for stem in stems if not _LAUNCHERS.fullmatch(stem)), "mcp")
    name = re.sub(r"[^\w.-]", "", stem, flags=re.ASCII)[:MAX_NAME_CHARS] or "mcp"
    return _private_folder() / f"{name}-{os.getpid()}.sock"


def listen(path: Path) -> RelaySocket:
    """Return a socket at `path` that only the user can open. An abandoned one is replaced. Raise AttachError."""
    _remove_if_abandoned(path)
    if os.path.lexists(path):
        raise AttachError(f"cannot create the socket {path}: it exists already; choose another --socket")
    try:
        return _listen(path)
    except OSError as error:
        raise AttachError(
            f"cannot create the socket {path}: {error.strerror or error}; choose another --socket"
        ) from None


def connect(path: Path) -> socket.socket:
    """Return a blocking connection to the user's relay at `path`. Raise AttachError."""
    connection = socket.socket(_FAMILY)
    connection.settimeout(TIMEOUT_S)
    try:
        _connect(connection, path)
    except OSError as error:
        connection.close()
        raise AttachError(f"no relay answers at {path}: {error.strerror or error}") from None
    return connection


def find_relay(name: str) -> Path:
    """Return the socket of the only running relay whose name starts with `name`. Raise AttachError."""
    if Path(name).name != name:
        raise AttachError(f"{name} is a path, not the name of a relay; use --socket {name}")
    folder = _private_folder()
    for path in folder.glob("*.sock"):
        _remove_if_abandoned(path)
    running = sorted(path.stem for path in folder.glob("*.sock"))
    matching = [name] if name in running else [one for one in running if one.startswith(name)]
    if len(matching) == 1:
        return folder / f"{matching[0]}.sock"
    if not matching and os.path.lexists(name):
        raise AttachError(f"no relay is called {name!r}; if that file is a relay's socket, use --socket {name}")
    if not running:
        command = f"{program_command()} watch mcp -- SERVER"
        raise AttachError(f"no relay is running; let your MCP host start its server with {command}")
    problem = "several relays are running" if matching else f"no relay is called {name!r}"
    raise AttachError(f"{problem}; name one of {', '.join(matching or running)}")


if sys.platform == "win32":
    _FAMILY = socket.AF_INET

    def _listen(path: Path) -> RelaySocket:
        with ExitStack() as on_error:
            listener = on_error.enter_context(socket.create_server((LOOPBACK, 0)))
            file = on_error.enter_context(path.open("xb", buffering=0))
            token = secrets.token_hex(32).encode()
            file.write(b"swarmscope relay %d %s\n" % (listener.getsockname()[1], token))
            on_error.pop_all()
        return RelaySocket(listener, token, file)

    def _connect(connection: socket.socket, path: Path) -> None:
        port, token = _read_address(path)
        connection.connect((LOOPBACK, port))
        connection.sendall(token)

    def _read_address(path: Path) -> tuple[int, bytes]:
        with path.open("rb") as file:
            address = _ADDRESS.fullmatch(file.read(MAX_ADDRESS_BYTES))
        if address is None or int(address[1]) > 0xFFFF:
            raise OSError("it is not the socket of a relay")
        return int(address[1]), address[2]

    def _private_folder() -> Path:
        folder = user_state_path(PROGRAM) / "relays"
        try:
            folder.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise AttachError(f"cannot create {folder}: {error.strerror}; use --socket") from None
        return folder

    def _remove_if_abandoned(path: Path) -> None:
        """Remove the socket of a relay that was killed."""
        with suppress(OSError):
            if path.is_file():
                _read_address(path)  # raises for any other file
                path.unlink()

else:
    _FAMILY = socket.AF_UNIX

    def _listen(path: Path) -> RelaySocket:
        listener = socket.socket(_FAMILY)
        previous_mask = os.umask(0o177)
        try:
            listener.bind(str(path))
            listener.listen()
        except OSError:
            listener.close()
            raise
        finally:
            os.umask(previous_mask)
        return RelaySocket(listener)

    def _connect(connection: socket.socket, path: Path) -> None:
        if path.stat().st_uid != os.getuid():
            raise PermissionError("it belongs to another user")
        connection.connect(str(path))

    def _private_folder() -> Path:
        folder = SOCKET_ROOT / f"{PROGRAM}-{os.getuid()}"
        try:
            with suppress(FileExistsError):
                folder.mkdir(0o700)
            found = folder.lstat()
        except OSError as error:
            raise AttachError(f"cannot create {folder}: {error.strerror}; use --socket") from None
        if not stat.S_ISDIR(found.st_mode) or found.st_uid != os.getuid() or found.st_mode & 0o077:
            raise AttachError(f"{folder} is not a folder that only you can open; remove it, or use --socket")
        return folder

    def _remove_if_abandoned(path: Path) -> None:
        """Remove the socket of a relay that was killed."""
        with suppress(OSError), socket.socket(socket.AF_UNIX) as probe:
            if stat.S_ISSOCK(path.lstat().st_mode):
                probe.settimeout(TIMEOUT_S)
                try:
                    probe.connect(str(path))
                except ConnectionRefusedError:
                    path.unlink()
