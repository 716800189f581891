"""Starts, stops and kills real programs, and exchanges lines with them in the asyncio event loop."""

import asyncio
import os
import shutil
import signal
import socket
import subprocess
import sys
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import IO, Protocol

from app.base.system.platforms import IS_WINDOWS, portable_path, require_posix
from app.runs.real_programs.realtime import guardian
from app.runs.real_programs.realtime.fake_clock import FakeClock
from engine.base.errors import SwarmscopeError
from engine.base.printable import strip_escape_sequences

READ_BYTES = 1 << 16
MAX_LINE_BYTES = 16_000_000
MAX_UNREAD_BYTES = 64_000_000  # input that a program has not read yet; further lines are dropped
STDERR_LINES = 2_000  # kept for each name
STDERR_LINE_BYTES = 2_000
MAX_FINAL_READS = 32  # enough to empty a pipe


class ProgramError(SwarmscopeError):
    """A program that cannot be started, or that does not follow its protocol."""


class ProgramListener(Protocol):
    """Receives what programs do. A program that the supervisor has killed is not heard again."""

    def on_lines(self, name: str, lines: Sequence[bytes]) -> None:
        """Handle lines of standard output, without their line ends."""

    def on_exit(self, name: str, how: str) -> None:
        """Handle a program's end. `how` is a phrase such as `exited with status 1`."""

    def on_error(self, error: ProgramError) -> None:
        """Handle a program that could not be started, or that wrote a line over `MAX_LINE_BYTES`."""


def check_program(command: Sequence[str]) -> None:
    """Raise SwarmscopeError unless a `Supervisor` can run `command`. Windows cannot stop and continue a process."""
    require_posix("running real programs")
    check_executable(command)


def check_executable(command: Sequence[str]) -> None:
    """Raise ProgramError unless `command` starts with an executable file."""
    program = command[0]
    if shutil.which(program):
        return
    if os.path.isdir(program):  # noqa: PTH112 - unlike Path.is_dir, it accepts any text
        reason = "it is a directory; name the executable file"
    elif not os.path.lexists(program):
        reason = "there is no such file" if "/" in portable_path(program) else "it is not on the PATH"
        is_command_line = " " in program
        reason += "; write the program and its arguments as separate words" if is_command_line else "; check the name"
    elif IS_WINDOWS:
        reason = "it is not executable; put its interpreter first, such as python"
    elif os.access(program, os.X_OK):
        reason = f"it is not on the PATH; write ./{program}"
    else:
        reason = "it is not executable; run chmod +x on it, or put its interpreter first, such as python3"
    raise ProgramError(f"cannot start {program}: {reason}")


def start_guardian(
    command: Sequence[str],
    environment: Mapping[str, str] = {},
    stderr: int | None = subprocess.PIPE,
    *,
    stdin: int = subprocess.PIPE,
    folder: Path | None = None,
    cwd: Path | None = None,
) -> tuple[subprocess.Popen[bytes], socket.socket]:
    """Start `command` under a guardian. Return the guardian, whose pipes are the program's, and its socket.

    The guardian removes the temporary `folder` when the program has ended.
    """
    channel, guardian_end = socket.socketpair()
    variables = {guardian.ENVIRONMENT_PREFIX + name: value for name, value in environment.items()}
    with guardian_end:
        process = subprocess.Popen(
            [sys.executable, "-I", "-S", Path(guardian.__file__), str(guardian_end.fileno()), folder or "", *command],
            bufsize=0,
            stdin=stdin,
            stdout=subprocess.PIPE,
            stderr=stderr,
            pass_fds=[guardian_end.fileno()],
            start_new_session=True,  # out of reach of signals to Swarmscope's process group
            env={**os.environ, **variables},
            cwd=cwd,
        )
    return process, channel


class Supervisor:
    """Runs programs under names, each in a process group of its own. A name can be started again after it has ended.

    With a `fake_clock`, the programs' clocks stand still while the supervisor is paused. `on_standard_error` is called
    with a name and new lines of its standard error. The programs run in the folder `cwd`, or in the current one.
    """

    def __init__(
        self,
        listener: ProgramListener,
        fake_clock: FakeClock | None = None,
        on_standard_error: Callable[[str, Sequence[str]], None] = lambda name, lines: None,
        cwd: Path | None = None,
    ) -> None:
        self.standard_error: dict[str, deque[str]] = {}
        """The latest lines for each name, across restarts. They may hold control characters."""
        self._listener = listener
        self._fake_clock = fake_clock
        self._on_standard_error = on_standard_error
        self._cwd = cwd
        self._latest: dict[str, _Process] = {}
        self._unfinished: list[_Process] = []
        self._frozen: set[str] = set()
        self._is_paused = False

    def start(self, name: str, command: Sequence[str], environment: Mapping[str, str] = {}) -> None:
        """Start `command` with the additional variables `environment`, replacing any program of that name."""
        self.kill(name)
        self.standard_error.setdefault(name, deque(maxlen=STDERR_LINES))
        variables = {**(self._fake_clock.environment(command) if self._fake_clock else {}), **environment}
        try:
            process = _Process(name, command, variables, self._cwd, self._listener, partial(self._log, name))
        except OSError as error:
            raise ProgramError(f"cannot start {command[0]} as {name}: {error.strerror}") from None
        self._latest[name] = process
        self._unfinished = [other for other in self._unfinished if not other.finished.is_set()] + [process]
        process.set_stopped(self._is_paused)

    def sessions(self) -> set[int]:
        """Return the session id of each running program, which its descendants inherit."""
        return {process.group for process in self._latest.values() if process.group}

    def write(self, name: str, data: bytes) -> None:
        """Write `data` to a program's standard input without blocking. Do nothing if it is not running."""
        if name in self._latest:
            self._latest[name].write(data)

    def kill(self, name: str) -> None:
        """Send SIGKILL to a program and all its descendants. Do nothing if it is not running."""
        self._frozen.discard(name)
        if name in self._latest:
            self._latest.pop(name).kill()

    def set_frozen(self, name: str, frozen: bool) -> None:
        """Send SIGSTOP or SIGCONT to a program's process group. Its clock keeps running."""
        (self._frozen.add if frozen else self._frozen.discard)(name)
        if name in self._latest:
            self._latest[name].set_stopped(frozen or self._is_paused)

    def set_paused(self, paused: bool) -> None:
        """Stop all programs, or continue those that are not frozen."""
        self._is_paused = paused
        if self._fake_clock and not paused:
            self._fake_clock.resume()
        for name, process in self._latest.items():
            process.set_stopped(paused or name in self._frozen)
        if self._fake_clock and paused:  # after the signals, so that no program sees its clock go back
            self._fake_clock.pause()

    async def close(self) -> None:
        """Kill all programs, and wait until they and their descendants are gone."""
        for name in list(self._latest):
            self.kill(name)
        for process in self._unfinished:
            await process.finished.wait()
        if self._fake_clock:
            self._fake_clock.close()

    def _log(self, name: str, lines: list[bytes]) -> None:
        texts = [decode_log_line(line) for line in lines]
        self.standard_error[name] += texts
        self._on_standard_error(name, texts)


class _LineReader:
    """Passes the lines of a pipe to `on_lines`. A line over `limit` bytes is cut to `limit + 1` bytes."""

    def __init__(self, pipe: IO[bytes] | socket.socket, limit: int, on_lines: Callable[[list[bytes]], None]) -> None:
        self.on_end: Callable[[], None] = lambda: None
        self._pipe = pipe
        self._limit = limit
        self._on_lines = on_lines
        self._partial = bytearray()
        self._is_skipping = False  # the rest of a line that was cut
        self._is_open = True
        os.set_blocking(pipe.fileno(), False)
        asyncio.get_running_loop().add_reader(pipe, self._read)

    def drain_and_close(self) -> None:
        """Pass on what is left in the pipe, and close it."""
        for _ in range(MAX_FINAL_READS):
            if not (self._is_open and self._read()):
                break
        self._close()

    def _read(self) -> bool:
        """Read once. Return whether there may be more."""
        try:
            data = os.read(self._pipe.fileno(), READ_BYTES)
        except BlockingIOError:
            return False
        except OSError:
            data = b""
        if not data:
            self._close()
        elif lines := self._split(data):
            self._on_lines(lines)
        return bool(data)

    def _split(self, data: bytes) -> list[bytes]:
        if self._is_skipping:
            _, line_end, data = data.partition(b"\n")
            self._is_skipping = not line_end
        *lines, rest = data.split(b"\n")
        if lines:
            lines[0] = bytes(self._partial) + lines[0]
            self._partial.clear()
        self._partial += rest
        if len(self._partial) > self._limit:
            lines.append(bytes(self._partial))
            self._partial.clear()
            self._is_skipping = True
        is_cut = max(map(len, lines), default=0) > self._limit
        return [line[: self._limit + 1] for line in lines] if is_cut else lines

    def _close(self) -> None:
        if not self._is_open:
            return
        self._is_open = False
        asyncio.get_running_loop().remove_reader(self._pipe)
        self._pipe.close()
        if self._partial:
            self._on_lines([bytes(self._partial)])
        self.on_end()


class _Process:
    """A running program and its guardian."""

    def __init__(
        self,
        name: str,
        command: Sequence[str],
        environment: Mapping[str, str],
        cwd: Path | None,
        listener: ProgramListener,
        log: Callable[[list[bytes]], None],
    ) -> None:
        self.finished = asyncio.Event()
        self._name = name
        self._program = command[0]
        self._listener = listener
        self.group = 0  # the process group; 0 before the guardian reports it, and after the exit
        self._is_stopped = False
        self._is_muted = False  # whether the listener has heard the last of this process
        self._ending = "was killed"
        self._unread = bytearray()
        self._is_pipe_full = False
        self._guardian, self._channel = start_guardian(command, environment, cwd=cwd)
        assert self._guardian.stdin and self._guardian.stdout and self._guardian.stderr
        self._stdin = self._guardian.stdin
        os.set_blocking(self._stdin.fileno(), False)
        self._stdout = _LineReader(self._guardian.stdout, MAX_LINE_BYTES, self._on_output)
        self._stderr = _LineReader(self._guardian.stderr, STDERR_LINE_BYTES, log)
        _LineReader(self._channel, READ_BYTES, self._on_reports).on_end = self._on_guardian_exit

    def write(self, data: bytes) -> None:
        if self._stdin.closed or len(self._unread) > MAX_UNREAD_BYTES:
            return
        if not self._unread:  # one write for all lines of this turn of the loop, which saves context switches
            asyncio.get_running_loop().call_soon(self._flush)
        self._unread += data

    def set_stopped(self, stopped: bool) -> None:
        if stopped != self._is_stopped:
            self._is_stopped = stopped
            self._signal(signal.SIGSTOP if stopped else signal.SIGCONT)

    def kill(self) -> None:
        self._is_muted = True
        self._signal(signal.SIGKILL)
        with suppress(OSError):
            self._channel.shutdown(socket.SHUT_WR)  # the guardian kills the descendants in other groups

    def _signal(self, number: int) -> None:
        if self.group:
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(self.group, number)

    def _flush(self) -> None:
        if self._stdin.closed:
            return
        try:
            del self._unread[: os.write(self._stdin.fileno(), self._unread)]
        except BlockingIOError:
            pass
        except OSError:  # the program has exited, or has closed its input
            self._unread.clear()
        if self._unread and not self._is_pipe_full:
            asyncio.get_running_loop().add_writer(self._stdin, self._flush)
        elif self._is_pipe_full and not self._unread:
            asyncio.get_running_loop().remove_writer(self._stdin.fileno())
        self._is_pipe_full = bool(self._unread)

    def _on_output(self, lines: list[bytes]) -> None:
        if self._is_muted:
            return
        if max(map(len, lines)) > MAX_LINE_BYTES:
            self._fail(describe_long_line(self._name))
        else:
            self._listener.on_lines(self._name, lines)

    def _on_reports(self, lines: list[bytes]) -> None:
        for line in lines:
            kind, _, value = line.decode().partition(" ")
            if kind == "pid":
                self.group = int(value)
                if self._is_stopped and not self._is_muted:
                    self._signal(signal.SIGSTOP)
            elif kind == "exit":
                self.group = 0
                self._ending = describe_exit(int(value))
            else:
                self._fail(f"cannot start {self._program}: {value}; if it is a script, check its #! line")

    def _fail(self, message: str) -> None:
        if not self._is_muted:
            self.kill()
            self._listener.on_error(ProgramError(message))

    def _on_guardian_exit(self) -> None:
        self._signal(signal.SIGKILL)  # in case the guardian itself was killed
        self.group = 0
        self._guardian.wait()
        self._stderr.drain_and_close()
        self._stdout.drain_and_close()
        asyncio.get_running_loop().remove_writer(self._stdin)
        self._stdin.close()
        self.finished.set()
        if not self._is_muted:
            self._is_muted = True
            self._listener.on_exit(self._name, self._ending)


def decode_log_line(line: bytes) -> str:
    """Return a line of a program's log as text without colours, cut to `STDERR_LINE_BYTES`."""
    return strip_escape_sequences(line[:STDERR_LINE_BYTES].decode(errors="replace")).rstrip()


def describe_long_line(name: str) -> str:
    """Return the error for a program that has written a line over `MAX_LINE_BYTES`."""
    return f"{name} wrote a line of more than {MAX_LINE_BYTES // 1_000_000} MB, which is the limit"


def describe_exit(status: int) -> str:
    """Return a phrase such as `exited with status 1`. A negative `status` is a signal's number."""
    if status >= 0:
        return f"exited with status {status}"
    return f"was killed by signal {-status} ({signal.strsignal(-status)})"
