"""The relay's side of `watch attach`."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from hmac import compare_digest
from typing import Any

import msgspec
from msgspec.structs import replace

from app.real_programs.realtime.run import RealTimeRun
from app.real_programs.watch.attach.protocol import Answer, AttachRequest, Hello, Update, encode
from app.real_programs.watch.attach.sockets import RelaySocket
from app.version import __version__
from engine.base.duration import parse_duration
from engine.base.errors import CommandError
from engine.commands.grammar import parse
from engine.history.attachments import Attachment

UPDATE_INTERVAL_S = 0.04
UPDATE_COMMANDS = 200  # the usual maximum in one update
UPDATE_ATTACHMENT_CHARS = 1_000_000  # the same for attachments
FAREWELL_TIMEOUT_S = 1.0  # for screens to take the last updates


class Publisher:
    """Serves `run` on the socket `listener`, if there is one. A slow screen falls behind, and never delays traffic."""

    def __init__(self, run: RealTimeRun, params: Mapping[str, Any], listener: RelaySocket | None) -> None:
        self._run = run
        self._params = dict(params)
        self._listener = listener
        self._server: asyncio.Server | None = None
        self._connections: set[asyncio.Task[None]] = set()
        self._is_closing = False

    async def open(self) -> None:
        if self._listener is not None:
            self._server = await asyncio.start_server(self._accept, sock=self._listener.socket)

    async def close(self) -> None:
        """Send the last updates of the run, which has ended."""
        self._is_closing = True
        if self._server is not None:
            self._server.close()
        if self._connections:
            _, unfinished = await asyncio.wait(self._connections, timeout=FAREWELL_TIMEOUT_S)
            for connection in unfinished:
                connection.cancel()

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connection = asyncio.create_task(self._serve(reader, writer))
        self._connections.add(connection)
        connection.add_done_callback(self._connections.discard)

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            with suppress(OSError, ValueError, msgspec.DecodeError):  # the screen has left, or was only a probe
                if not await self._is_admitted(reader):
                    return
                request = msgspec.json.decode(await reader.readline(), type=AttachRequest)
                if request.command:
                    writer.write(encode(self._apply(request.command)))
                else:
                    await self._publish(writer)
                writer.close()
                await writer.wait_closed()
        finally:
            writer.close()

    async def _is_admitted(self, reader: asyncio.StreamReader) -> bool:
        """Return whether the connection starts with the listener's token, which may be empty."""
        assert self._listener is not None
        try:
            return compare_digest(await reader.readexactly(len(self._listener.token)), self._listener.token)
        except asyncio.IncompleteReadError:
            return False

    def _apply(self, text: str) -> Answer:
        try:
            if timed := parse(text, {spec.name: spec for spec in self._run.sim.scenario.commands}):
                self._run.apply(timed)
        except CommandError as error:
            return Answer(error.message)
        return Answer()

    async def _publish(self, writer: asyncio.StreamWriter) -> None:
        run, sim = self._run, self._run.sim
        run.submit(())  # the script's first commands must be in the first update
        writer.write(encode(Hello(__version__, sim.scenario.name, self._params, sim.seed, sim.now)))
        published = attached = 0
        while True:
            attached, attachments = self._attachments_after(attached)
            update = replace(self._update_from(published), attachments=attachments)
            published += len(update.commands)
            is_current = (published, attached) == (len(sim.commands), sim.attachments.added)
            is_last = is_current and self._is_closing
            writer.write(encode(update))
            await writer.drain()
            if is_last:
                return
            await asyncio.sleep(UPDATE_INTERVAL_S if is_current else 0)

    def _attachments_after(self, count: int) -> tuple[int, dict[str, Attachment]]:
        """Return the number of attachments that are dealt with after the next update, and those of that update."""
        attachments, chars = {}, 0
        for number, key, attachment in self._run.sim.attachments.since(count):
            attachments[key] = attachment
            chars += attachment.chars
            if chars > UPDATE_ATTACHMENT_CHARS:
                return number, attachments
        return self._run.sim.attachments.added, attachments

    def _update_from(self, start: int) -> Update:
        """Return the commands from number `start` on. An update ends only before a message, whose time is its own."""
        sim = self._run.sim
        for end in range(start + UPDATE_COMMANDS, len(sim.commands)):
            _at, time, name, *_ = sim.commands[end].split(maxsplit=3)
            if name in sim.scenario.external_commands:
                return Update(sim.commands[start:end], parse_duration(time) - 1)
        return Update(sim.commands[start:], sim.now)
