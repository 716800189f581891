"""The process of the MCP server that the relay starts. No descendant of it outlives the relay."""

import asyncio
import os
import shutil
import signal
import sys
from collections.abc import Sequence
from contextlib import suppress

from app.runs.real_programs.realtime.processes import ProgramError, start_guardian
from app.runs.real_programs.watch.framing import LINE_END, Splitter
from app.runs.real_programs.watch.proxy.pipes import PipeReader

if sys.platform == "win32":
    from app.base.system.windows import JobObject

    class Server:
        """Runs `command` in a job. Creating it raises ProgramError."""

        def __init__(self, command: Sequence[str]) -> None:
            program = shutil.which(command[0]) or command[0]  # Windows itself would not find `npx.cmd` for `npx`
            try:
                self._job = JobObject([program, *command[1:]])
            except OSError as error:
                hint = "if it is a script, put its interpreter first, such as python"
                raise ProgramError(f"cannot start {command[0]}: {error.strerror}; {hint}") from None
            process = self._job.process
            assert process.stdin and process.stdout and process.stderr
            self.input, self.output, self.errors = process.stdin, process.stdout, process.stderr

        async def wait(self) -> int:
            """Wait until the server has exited, and return its exit status."""
            status = await asyncio.to_thread(self._job.process.wait)
            self._job.close()  # A descendant would keep the output open.
            return status

        def terminate(self) -> None:
            """End the server. Windows has no signal that asks a process to exit."""
            self._job.close()

        def close(self) -> None:
            """Kill what is left, and close the pipes."""
            self._job.close()
            self._job.process.wait()
            self.input.close()
            self.output.close()
            self.errors.close()

else:

    class Server:
        """Runs `command` under a guardian."""

        def __init__(self, command: Sequence[str]) -> None:
            self._program = command[0]
            self._group = 0  # the server's process group, while it runs
            self._guardian, self._channel = start_guardian(command)
            assert self._guardian.stdin and self._guardian.stdout and self._guardian.stderr
            self.input, self.output, self.errors = self._guardian.stdin, self._guardian.stdout, self._guardian.stderr
            os.set_blocking(self.input.fileno(), False)
            os.set_blocking(self.errors.fileno(), False)

        async def wait(self) -> int:
            """Wait until the server has exited. Return its exit status, or the negative number of a signal.

            Raise ProgramError if it could not be started.
            """
            splitter = Splitter(LINE_END)
            status = 0
            failure = ""

            def read_reports(chunk: bytes) -> None:
                nonlocal status, failure
                for frame in splitter.feed(chunk):
                    kind, _, value = frame.data.decode().strip().partition(" ")
                    if kind == "pid":
                        self._group = int(value)
                    elif kind == "exit":
                        self._group, status = 0, int(value)
                    else:
                        failure = value

            await PipeReader(self._channel.fileno(), read_reports).read_to_end()
            if failure:
                raise ProgramError(f"cannot start {self._program}: {failure}; if it is a script, check its #! line")
            return status

        def terminate(self) -> None:
            """Send SIGTERM to the server's process group."""
            if self._group:
                with suppress(ProcessLookupError, PermissionError):
                    os.killpg(self._group, signal.SIGTERM)

        def close(self) -> None:
            """Kill what is left, and close the pipes."""
            for stream in (self._channel, self.input, self.output, self.errors):  # the guardian kills what is left
                stream.close()
            self._guardian.wait()
