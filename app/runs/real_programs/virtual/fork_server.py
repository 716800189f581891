"""Starts and stops the processes of a program through a fork server, which loads the runtime only once."""

import socket
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from app.base.recovery.watchdog import report_progress
from app.runs.real_programs.exit_reason import ExitReason
from app.runs.real_programs.realtime.processes import ProgramError, start_guardian
from app.runs.real_programs.virtual.advice import refusal
from app.runs.real_programs.virtual.program import VirtualTimeProgram

POLL_INTERVAL_S = 0.5
MAX_ANSWER_BYTES = 1 << 16


class ForkServer:
    """The server of `program`; guest/server.py describes the requests. It loads in the background.

    Its guardian kills it and all processes, and removes `folder`, when it is closed or Swarmscope ends in any way.
    """

    def __init__(self, program: VirtualTimeProgram) -> None:
        self.program = program
        self._is_ready = False
        self._socket, server_end = socket.socketpair()
        self._socket.settimeout(POLL_INTERVAL_S)
        try:
            self.folder = Path(tempfile.mkdtemp(prefix="swarmscope-nodes-"))
            with server_end:
                self._guardian, self._guardian_socket = start_guardian(
                    program.server_command,
                    program.environment,
                    stdin=server_end.fileno(),
                    folder=self.folder,
                    cwd=program.folder,
                )
        except OSError as error:
            raise ProgramError(f"cannot start {program.name}: {error.strerror}") from None

    def wait_until_ready(self) -> None:
        """Wait until the runtime has loaded, which may include compiling a module. Raise ProgramError."""
        if not self._is_ready:
            word, _, reason = self._receive().partition(" ")
            if word != "ready":
                raise refusal(self.program.name, reason)
            self._is_ready = True

    def start_process(self, descriptors: Sequence[int]) -> int:
        """Start a process with this channel, standard output and standard error. Return its id."""
        return self._request(b"start", descriptors)

    def stop_process(self, process: int) -> int:
        """Kill `process` unless it has ended. Return its exit status, or the negative number of a signal."""
        return self._request(b"stop %d" % process)

    def close(self) -> None:
        """Kill all processes, and wait until they and their files are gone."""
        self._guardian_socket.close()
        self._guardian.communicate()
        self._socket.close()

    def _request(self, request: bytes, descriptors: Sequence[int] = ()) -> int:
        self.wait_until_ready()
        with suppress(OSError):  # `_receive` reports why the server has ended.
            socket.send_fds(self._socket, [request], descriptors)
        return int(self._receive())

    def _receive(self) -> str:
        while True:
            try:
                answer = self._socket.recv(MAX_ANSWER_BYTES)
            except TimeoutError:
                report_progress()
                continue
            except OSError:
                answer = b""
            if not answer:
                raise refusal(self.program.name, f"its runtime ended{self._last_words()}")
            return answer.decode(errors="replace").strip()

    def _last_words(self) -> str:
        reason = ExitReason()
        if self._guardian.stderr is not None:
            reason.read(self._guardian.stderr.read().decode(errors="replace").splitlines())
        return reason.as_clause()
