"""The screen's side of `watch attach`."""

import asyncio
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from app.base.config.watch_limits import MAX_BODIES_CHARS
from app.runs.real_programs.realtime.processes import READ_BYTES
from app.runs.real_programs.realtime.run import RealTimeRun, Source, renumbered
from app.runs.real_programs.watch.attach.protocol import Answer, AttachRequest, Hello, Update, encode
from app.runs.real_programs.watch.attach.sockets import AttachError, connect
from app.runs.real_programs.watch.framing import LINE_END, Splitter
from app.version import __version__
from engine.base.commands.grammar import parse_script
from engine.base.commands.vocabulary import ScheduledCommand, Stop
from engine.base.errors import CommandError

RELAY_ENDED = "The relay has ended. You can rewind and save the run. To see the next relay, run watch attach again."


class Mirror(Source):
    """Follows the relay that listens at `path`. Creating it connects, and raises AttachError.

    If it `accepts_snapshot`, it starts at the present of a long session instead of replaying its history.
    """

    is_mirror = True
    ended_notice = "The time limit has passed, and the relay keeps running. You can rewind and save the run."
    ended_label = "detached"

    def __init__(self, path: Path, *, accepts_snapshot: bool = False) -> None:
        self._path = path
        self._connection = connect(path)
        self._splitter = Splitter(LINE_END, limit=sys.maxsize)  # an update may hold the longest body, with escapes
        self._lines: list[bytes] = []
        self._following: asyncio.Task[None] | None = None
        self._skipped_events = 0
        self._run: RealTimeRun
        try:
            self._connection.sendall(encode(AttachRequest(accepts_snapshot=accepts_snapshot)))
            while len(self._lines) < 2 and (chunk := self._connection.recv(READ_BYTES)):
                self._lines += [frame.data for frame in self._splitter.feed(chunk)]
        except OSError as error:
            raise AttachError(f"the relay at {path} does not answer: {error.strerror or error}") from None
        self.hello = self._decode(self._lines.pop(0) if self._lines else b"", Hello)
        if self.hello.version != __version__:
            raise AttachError(f"the relay has version {self.hello.version}, not {__version__}; restart its host")

    def start(self, run: RealTimeRun, script: Sequence[ScheduledCommand]) -> None:
        """Apply the first updates to `run`, and send `script`, whose times count from now. Raise SwarmscopeError."""
        self._run = run
        while self._lines:
            self._apply_update(self._lines.pop(0))
        for timed in script:
            with timed.locating_errors():
                if isinstance(timed.command, Stop):
                    run.sim.apply(timed)
                elif timed.after is not None:
                    raise CommandError("the relay is running already, so give a time instead of an event number")
                else:
                    run.apply(ScheduledCommand(timed.command, self.hello.now + timed.at if timed.at else None))

    async def open(self, run: RealTimeRun) -> None:
        self._following = asyncio.create_task(self._follow())

    async def close(self) -> None:
        if self._following is not None:
            self._following.cancel()
            await asyncio.wait([self._following])
        self._connection.close()

    def forward(self, timed: ScheduledCommand) -> None:
        try:
            with connect(self._path) as connection, connection.makefile("rb") as reader:
                connection.sendall(encode(AttachRequest(str(renumbered(timed, -self._skipped_events)))))
                answer = self._decode(reader.readline(), Answer)
        except AttachError, OSError:
            raise CommandError("the relay does not answer, so the command may have no effect") from None
        if answer.refusal:
            raise CommandError(answer.refusal)

    async def _follow(self) -> None:
        try:
            self._connection.setblocking(False)
            while chunk := await self._receive():
                self._apply_chunk(chunk)
                await asyncio.sleep(0)  # `sock_recv` does not yield while there is data
        except Exception as error:
            self._run.end(error)
        if self._run.is_live:
            self.ended_notice, self.ended_label = RELAY_ENDED, "relay ended"
            self._run.end()

    async def _receive(self) -> bytes:
        try:
            return await asyncio.get_running_loop().sock_recv(self._connection, READ_BYTES)
        except OSError:  # the relay was killed
            return b""

    def _apply_chunk(self, chunk: bytes) -> None:
        for frame in self._splitter.feed(chunk):
            self._apply_update(frame.data)

    def _apply_update(self, line: bytes) -> None:
        update = self._decode(line, Update)
        for key, attachment in update.attachments.items():
            self._run.sim.attachments.add(key, attachment)
        self._run.sim.attachments.trim(MAX_BODIES_CHARS)
        specs = {spec.name: spec for spec in self._run.sim.scenario.commands}
        commands = parse_script("\n".join(update.commands), specs, "the relay")
        if not update.starts_over:
            self._run.replay([renumbered(timed, self._skipped_events) for timed in commands], update.now)
        elif self._run.is_live:
            self._run.start_over(commands)
            self._skipped_events = update.events - self._run.sim.events
        loaded = len(self._run.sim.commands)
        self.progress_label = f"loading {100 * loaded // (loaded + update.backlog)}%" if update.backlog else ""

    def _decode[T](self, line: bytes, kind: type[T]) -> T:
        with suppress(msgspec.DecodeError):
            return msgspec.json.decode(line, type=kind)
        raise AttachError(f"{self._path} is not the socket of a running relay of this version")
