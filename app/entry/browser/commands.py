"""Runs the command line in a second web worker, which stands in for the child process of an export."""

import asyncio
import json
from collections.abc import Sequence

from app.entry.browser.host import CommandExit, CommandOutput, Host

KILLED = -9


class WorkerProcess:
    """A running command, with the interface of `app.runs.export.background.ExportProcess`."""

    def __init__(self, host: Host, arguments: Sequence[str]) -> None:
        self._host = host
        self._streams = asyncio.StreamReader(), asyncio.StreamReader()
        self._has_ended = asyncio.Event()
        self.stdout: asyncio.StreamReader | None = self._streams[0]
        self.stderr: asyncio.StreamReader | None = self._streams[1]
        self.returncode: int | None = None
        host.start_command(json.dumps(list(arguments)))

    def receive(self, event: CommandOutput | CommandExit) -> None:
        if self.returncode is not None:
            return
        if isinstance(event, CommandExit):
            self._end(event.status)
        else:
            self._streams[event.is_error].feed_data(f"{event.line}\n".encode())

    async def wait(self) -> int:
        await self._has_ended.wait()
        assert self.returncode is not None
        return self.returncode

    def kill(self) -> None:
        self._host.kill_command()
        self._end(KILLED)

    def _end(self, status: int) -> None:
        self.returncode = status
        for stream in self._streams:
            stream.feed_eof()
        self._has_ended.set()
