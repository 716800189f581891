"""The stdio relay of `swarmscope watch mcp`."""

import asyncio
import os
from collections.abc import Awaitable, Iterator, Sequence
from contextlib import contextmanager
from typing import IO, Any

from app.base.reports.plaintext import print_error
from app.base.system.interrupts import handle_termination_signals
from app.base.system.platforms import IS_WINDOWS
from app.program import EXIT_SIGNAL_BASE
from app.runs.real_programs.realtime.processes import describe_exit
from app.runs.real_programs.realtime.run import RealTimeRun
from app.runs.real_programs.watch.attach.publisher import Publisher
from app.runs.real_programs.watch.framing import LINE_END, Splitter, StreamFrame
from app.runs.real_programs.watch.proxy.gateway import Gateway
from app.runs.real_programs.watch.proxy.observer import Observed
from app.runs.real_programs.watch.proxy.pipes import PipeReader, PipeWriter
from app.runs.real_programs.watch.proxy.server import Server
from app.runs.real_programs.watch.proxy.standard_error import StandardErrorBuffer
from app.runs.real_programs.watch.proxy.threaded_pipes import ThreadedPipeReader, ThreadedPipeWriter
from scenarios.real_programs.proxy.failures import Failure
from scenarios.real_programs.proxy.messages import Side

STDIN, STDOUT, STDERR = 0, 1, 2
LOG_INTERVAL_S = 0.25  # between two records of standard error, unless a message comes first
EXIT_TIMEOUT_S = 30.0  # for the server to exit after its input has ended, and for delayed messages
TERMINATE_TIMEOUT_S = 2.0  # between SIGTERM and SIGKILL

_Reader = ThreadedPipeReader if IS_WINDOWS else PipeReader
_Writer = ThreadedPipeWriter if IS_WINDOWS else PipeWriter


@contextmanager
def _non_blocking_output() -> Iterator[None]:
    """Make standard output non-blocking, unless it is a terminal, which is shared with other programs."""
    if IS_WINDOWS:  # where a thread writes it
        yield
        return
    was_blocking = os.get_blocking(STDOUT)
    os.set_blocking(STDOUT, os.isatty(STDOUT))
    try:
        yield
    finally:
        os.set_blocking(STDOUT, was_blocking)


class Relay:
    """Starts the server `command`, and passes lines between it and this process's standard input and output.

    The host depends on the relay, so it keeps forwarding if the run ends first. With `omits_stderr`, only the host
    gets the server's standard error.
    """

    def __init__(
        self, command: Sequence[str], run: RealTimeRun, gateway: Gateway, publisher: Publisher, *, omits_stderr: bool
    ) -> None:
        self._omits_stderr = omits_stderr
        self._command = command
        self._run = run
        self._gateway = gateway
        self._publisher = publisher
        self._writers: dict[Side, PipeWriter] = {}  # by receiver
        self._log = StandardErrorBuffer(gateway.observer.redactor)
        self._log_reader: PipeReader | None = None
        self._status = 0
        self._signal = 0
        self._is_stopping = asyncio.Event()

    async def serve(self) -> int:
        """Relay until the server exits or a signal arrives. Return the exit status. Raise SwarmscopeError."""
        handle_termination_signals(self._stop)
        await self._gateway.open(self._run)
        serving = asyncio.create_task(self._serve_run())
        try:
            await self._publisher.open()
            with _non_blocking_output():
                await self._relay()
        except Exception as error:
            self._run.end(error)
            raise
        finally:
            self._is_stopping.set()
            self._run.finish()
            await serving
        if self._signal:
            return 0
        return self._status if self._status >= 0 else EXIT_SIGNAL_BASE - self._status

    async def _serve_run(self) -> None:
        await self._run.serve()
        if not self._is_stopping.is_set():
            print_error(f"warning: {self._run.error or 'a breakpoint ended the run'}; traffic now passes unobserved")
        await self._publisher.close()

    def _stop(self, signal_number: int) -> None:
        self._signal = signal_number
        self._is_stopping.set()
        self._record_log(is_last=True)
        self._run.finish()  # at once, because the host may follow with SIGKILL

    async def _relay(self) -> None:
        server = Server(self._command)
        self._writers = {"client": _Writer(STDOUT), "server": _Writer(server.input.fileno())}
        exit_status = asyncio.create_task(server.wait())
        requests = asyncio.create_task(self._pass_input(server.input))
        replies = asyncio.create_task(self._pass_lines("server", server.output.fileno()))
        log = asyncio.create_task(self._pass_log(server.errors.fileno()))
        tasks = (exit_status, requests, replies, log, asyncio.create_task(self._keep_recording_log()))
        try:
            await self._wait(asyncio.wait([exit_status, requests], return_when=asyncio.FIRST_COMPLETED))
            has_exited = exit_status.done()
            if not has_exited:
                server.terminate()
                await asyncio.wait([exit_status], timeout=TERMINATE_TIMEOUT_S)
            if exit_status.done():
                self._status = exit_status.result()
                await asyncio.wait([log], timeout=TERMINATE_TIMEOUT_S)
            if has_exited:
                await self._wait(self._pass_last_replies(replies), timeout=EXIT_TIMEOUT_S)
                self._gateway.report_end(f"before the server {describe_exit(self._status)}")
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)
            for writer in self._writers.values():
                writer.stop()
            server.close()
        for task in tasks:
            if not task.cancelled():
                task.result()

    async def _wait(self, *awaitables: Awaitable[Any], timeout: float | None = None) -> None:
        """Wait for the first of `awaitables`, a signal or the timeout, and cancel the others."""
        futures = [asyncio.ensure_future(one) for one in (*awaitables, self._is_stopping.wait())]
        await asyncio.wait(futures, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        for future in futures:
            future.cancel()

    async def _pass_input(self, server_input: IO[bytes]) -> None:
        """Pass on the host's lines. Then close the server's input, and give it time to exit."""
        await self._pass_lines("client", STDIN)
        await self._wait(self._flush("server"), timeout=EXIT_TIMEOUT_S)
        self._writers["server"].stop()
        server_input.close()
        await asyncio.sleep(EXIT_TIMEOUT_S)

    async def _pass_last_replies(self, replies: asyncio.Task[None]) -> None:
        await replies
        await self._flush("client")

    async def _flush(self, receiver: Side) -> None:
        await self._gateway.is_idle.wait()
        await self._writers[receiver].drain(0)

    async def _pass_log(self, descriptor: int) -> None:
        """Pass the server's standard error to the host unchanged, and collect it for the run."""
        writer = ThreadedPipeWriter(STDERR)  # the host may share this descriptor, so it must stay blocking

        def pass_chunk(chunk: bytes) -> None:
            writer.write(chunk)
            if not self._omits_stderr:
                self._log.feed(chunk)

        self._log_reader = _Reader(descriptor, pass_chunk, writer)
        try:
            await self._log_reader.read_to_end()
            await writer.drain(0)
        finally:
            self._log_reader = None
            writer.stop()
            self._record_log(is_last=True)

    async def _keep_recording_log(self) -> None:
        while True:
            await asyncio.sleep(LOG_INTERVAL_S)
            self._record_log()

    def _record_log(self, *, is_last: bool = False) -> None:
        """Record the standard error so far. This must precede each message, because two pipes have no common order."""
        if self._log_reader is not None:
            self._log_reader.read_available()
        self._gateway.report_standard_error(*self._log.take(is_last=is_last))

    def _observe(self, sender: Side, line: bytes) -> list[Observed]:
        """Describe a line. Record the log before a server's line, without the credentials that the line reveals."""
        messages = self._gateway.observer.line(sender, line)
        if sender == "server":
            self._record_log()
        return messages

    async def _pass_lines(self, sender: Side, descriptor: int) -> None:
        writer = self._writers["server" if sender == "client" else "client"]
        splitter = Splitter(LINE_END)

        def pass_chunk(chunk: bytes) -> None:
            for frame in splitter.feed(chunk):
                self._pass_line(sender, frame, writer)

        await _Reader(descriptor, pass_chunk, writer).read_to_end()
        for frame in splitter.finish():
            self._pass_line(sender, frame, writer)

    def _pass_line(self, sender: Side, frame: StreamFrame, writer: PipeWriter) -> None:
        gateway = self._gateway
        if sender == "client" or frame.kind == "last":
            self._record_log()
        if frame.kind != "whole":
            writer.write_part(frame.data, is_last=frame.kind == "last")
            if frame.kind == "last":
                gateway.record_oversized(sender, frame.outline)
            return
        is_batch = frame.data.lstrip().startswith(b"[")  # a fault would have to rewrite it
        if gateway.is_transparent or is_batch or frame.data.isspace():
            writer.write(frame.data)
            for item in () if frame.data.isspace() else self._observe(sender, frame.data):
                gateway.record(item)
            return
        observed = self._observe(sender, frame.data)[0]

        def deliver(failure: Failure | None) -> None:
            if failure is None:
                writer.write(frame.data)
            elif observed.summary.id is not None:  # a notification cannot be answered
                caller = writer if observed.message.is_reply else self._writers[sender]
                caller.write(observed.injected_error(failure) + b"\n")

        gateway.offer(observed, len(frame.data), deliver)
