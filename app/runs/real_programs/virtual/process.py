"""A process of a node in virtual time. guest/channel.py describes what it exchanges with Swarmscope."""

import json
import os
import select
import signal
import socket
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path

from app.base.recovery.watchdog import report_progress
from app.runs.real_programs.exit_reason import ExitReason
from app.runs.real_programs.output_queue import decode_output
from app.runs.real_programs.realtime.processes import (
    MAX_LINE_BYTES,
    READ_BYTES,
    STDERR_LINE_BYTES,
    STDERR_LINES,
    ProgramError,
    decode_log_line,
    describe_exit,
    describe_long_line,
)
from app.runs.real_programs.virtual.advice import REAL_TIME_ADVICE, has_thread_failure, missing_file_hint
from app.runs.real_programs.virtual.fork_server import ForkServer
from app.runs.real_programs.virtual.stack_traces import locate
from app.runs.real_programs.virtual.turn_monitor import TurnMonitor
from scenarios.real_programs.node.protocol import MAX_OUTPUT_BYTES, TOO_MUCH_OUTPUT
from scenarios.real_programs.node.virtual_time.programs import Reaction, Stimulus

MAX_TURN_S = 5.0  # of processor time, or of waiting without any
QUICK_TURN_MS = 2  # Most turns end within this time, and their output is read afterwards, all at once.
CHECK_INTERVAL_MS = 10
MAX_LOG_BYTES = STDERR_LINES * STDERR_LINE_BYTES  # of one turn
REFUSED = b"refused "
STACK_TRACE_TIMEOUT_MS = 2_000


class VirtualTimeProcess:
    """A process from `server`. It waits for its first stimulus, which names its node. Raises ProgramError.

    It calls `warn` with a message when the program waits on the real clock.
    """

    def __init__(self, server: ForkServer, warn: Callable[[str], None]) -> None:
        self._warn = warn
        self._folder = Path()
        self._server = server
        self._name = ""
        self._exit_reason = ExitReason()
        with ExitStack() as child_ends, ExitStack() as own_ends:
            try:
                self._channel, child_channel = socket.socketpair()
                own_ends.enter_context(self._channel)
                child_ends.enter_context(child_channel)
                self._stdout, self._stderr = (_OutputPipe(own_ends, child_ends) for _ in range(2))
            except OSError as error:
                raise ProgramError(f"cannot start another process: {error.strerror}; see ulimit -n") from None
            self._id = server.start_process([child_channel.fileno(), self._stdout.writer, self._stderr.writer])
            self._own_ends = own_ends.pop_all()
        self._pipes = {pipe.reader: pipe for pipe in (self._stdout, self._stderr)}
        self._answer_poller, self._output_poller, self._any_poller = select.poll(), select.poll(), select.poll()
        for poller in (self._answer_poller, self._any_poller):
            poller.register(self._channel, select.POLLIN)
        for poller in (self._output_poller, self._any_poller):
            for reader in self._pipes:
                poller.register(reader, select.POLLIN)

    def start(self, name: str, folder: Path, stimulus: Stimulus) -> Reaction:
        """Run the program as the node `name`, with its files in `folder`, until it waits."""
        self._name, self._folder = name, folder
        return self._take_turn(stimulus, json.dumps({"seed": stimulus.seed, "folder": str(folder)}))

    def react(self, stimulus: Stimulus) -> Reaction:
        """Let the program run until it waits again."""
        return self._take_turn(stimulus, stimulus.line)

    def stop(self) -> int:
        """Kill the process unless it has ended, and return its exit status. It is safe to call this twice."""
        process, self._id = self._id, 0
        with self._own_ends:
            return self._server.stop_process(process) if process else 0

    def disconnect(self) -> None:
        """Close the pipes, because the server is about to kill all its processes."""
        self._id = 0
        self._own_ends.close()

    def _take_turn(self, stimulus: Stimulus, payload: str) -> Reaction:
        try:
            self._channel.sendall(f"{stimulus.monotonic} {stimulus.wall} {payload}\n".encode())
            if not self._answer_poller.poll(QUICK_TURN_MS):
                self._await_answer(is_starting=stimulus.seed is not None)
            answer = self._channel.recv(READ_BYTES)
        except ConnectionError:  # It has ended.
            answer = b""
        while ready := self._output_poller.poll(0):
            for reader, _ in ready:
                self._read_output(reader)
        if not answer:
            return self._describe_end()
        header, _, rest = answer.partition(b"\n")
        if header.startswith(REFUSED):
            place = locate((rest + self._read_to_end()).decode(errors="replace"))
            problem = self._describe_refusal(header.removeprefix(REFUSED).decode() + place)
            return Reaction(self._take_lines(b""), self._take_log(b""), problem=problem)
        deadline, unread, output_size, log_size = map(int, header.split())
        while len(rest) < output_size + log_size and (data := self._channel.recv(READ_BYTES)):
            rest += data
        lines, log = self._take_lines(rest[:output_size]), self._take_log(rest[output_size:])
        return Reaction(lines, log, None if deadline < 0 else deadline, unread)

    def _describe_end(self) -> Reaction:
        lines, log = self._take_lines(self._stdout.missing_line_end), self._take_log(self._stderr.missing_line_end)
        program, last_words = self._server.program, self._exit_reason.as_clause()
        is_module = program.runtime == "wasi"
        if is_module and has_thread_failure(log):
            return Reaction(lines, log, problem=self._describe_refusal(f"started a thread{last_words}"))
        hint = missing_file_hint(log, self._folder, program.folder, is_module=is_module)
        return Reaction(lines, log, exit=describe_exit(self.stop()), last_words=last_words + hint)

    def _describe_refusal(self, action: str) -> str:
        return f"{self._name} {action}, which virtual time cannot control. {REAL_TIME_ADVICE}"

    def _await_answer(self, *, is_starting: bool) -> None:
        """Wait for the end of a long turn, and keep the pipes from filling up. A busy machine causes no error."""
        monitor = TurnMonitor(self._id)
        while True:
            report_progress()
            ready = dict(self._any_poller.poll(CHECK_INTERVAL_MS))
            if self._channel.fileno() in ready:
                return
            for reader in ready:
                self._read_output(reader)
            monitor.sample(0 if ready else CHECK_INTERVAL_MS / 1000)
            if monitor.computed_s > MAX_TURN_S:
                raise ProgramError(
                    f"{self._name} computed for {MAX_TURN_S:g} s without waiting for input or a timer"
                    f"{self._interrupt()}, so virtual time cannot advance; look for an endless loop, and let a busy "
                    f"loop sleep. {REAL_TIME_ADVICE}"
                )
            if monitor.idle_s > MAX_TURN_S:
                action = f"waited for {MAX_TURN_S:g} s in native code{self._interrupt()}"
                raise ProgramError(self._describe_refusal(action))
            if monitor.is_blocked and not is_starting and self._server.program.runtime == "python":
                self._warn(
                    f"{self._name} waited on the real clock in native code. Its other threads and virtual time stood "
                    f"still meanwhile, so the result may differ from that in real time. {REAL_TIME_ADVICE}"
                )

    def _interrupt(self) -> str:
        """End the process with the signal that makes it write a stack trace, and return where it was, as a phrase."""
        runtime = self._server.program.runtime
        if runtime == "wasi":
            return ""
        os.kill(self._id, signal.SIGVTALRM if runtime == "python" else signal.SIGINT)
        self._stderr.data.clear()
        trace = self._read_to_end()
        if self._stderr.reader in dict(self._output_poller.poll(0)):  # Node.js writes the trace there.
            self._read_output(self._stderr.reader)
        return locate((trace or self._stderr.data).decode(errors="replace"))

    def _read_to_end(self) -> bytes:
        """Return the rest of what a process that is ending writes to the channel."""
        rest = b""
        with suppress(ConnectionError):
            while self._answer_poller.poll(STACK_TRACE_TIMEOUT_MS) and (data := self._channel.recv(READ_BYTES)):
                rest += data
        return rest

    def _read_output(self, reader: int) -> None:
        pipe = self._pipes[reader]
        data = os.read(reader, READ_BYTES)
        pipe.data += data
        if not data:
            self._output_poller.unregister(reader)
            self._any_poller.unregister(reader)
        elif pipe is self._stdout and len(pipe.data) > MAX_OUTPUT_BYTES:
            raise ProgramError(TOO_MUCH_OUTPUT)
        elif pipe is self._stderr and len(pipe.data) > 2 * MAX_LOG_BYTES:
            del pipe.data[:-MAX_LOG_BYTES]

    def _take_lines(self, more: bytes) -> tuple[str, ...]:
        may_be_too_long = len(self._stdout.data) + len(more) > MAX_LINE_BYTES
        lines = self._stdout.take_lines(more)
        if may_be_too_long and max(map(len, [*lines, self._stdout.data])) > MAX_LINE_BYTES:
            raise ProgramError(describe_long_line(self._name))
        return tuple(decode_output(self._name, lines))

    def _take_log(self, more: bytes) -> tuple[str, ...]:
        if not (more or self._stderr.data):
            return ()
        lines = self._stderr.take_lines(more)
        del self._stderr.data[STDERR_LINE_BYTES:]
        texts = [decode_log_line(line) for line in lines]
        self._exit_reason.read(texts)
        return tuple(texts[-STDERR_LINES:])


class _OutputPipe:
    """A pipe from the process, and the `data` from it that is not part of a reaction yet."""

    def __init__(self, own_ends: ExitStack, child_ends: ExitStack) -> None:
        self.reader, self.writer = os.pipe()
        own_ends.callback(os.close, self.reader)
        child_ends.callback(os.close, self.writer)
        self.data = bytearray()

    @property
    def missing_line_end(self) -> bytes:
        return b"\n" if self.data and not self.data.endswith(b"\n") else b""

    def take_lines(self, more: bytes) -> list[bytes]:
        """Append `more`, and remove and return the complete lines."""
        lines = (bytes(self.data) + more if self.data else more).split(b"\n")
        self.data[:] = lines.pop()
        return lines
