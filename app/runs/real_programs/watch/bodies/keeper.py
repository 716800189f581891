"""Adds whole bodies to the attachments of a run, and drops the oldest at the size limit."""

import asyncio
from collections import deque
from collections.abc import Callable
from typing import NamedTuple

from rich import filesize

from app.base.config.watch_limits import DEFAULT_BODY_CHARS, MAX_BODIES_CHARS, MAX_UNREDACTED_BYTES
from app.runs.real_programs.realtime.run import RealTimeRun
from app.runs.real_programs.watch.bodies.body import Body
from app.runs.real_programs.watch.bodies.worker import RedactionJob, RedactionWorker, RedactionWorkerError
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.viewdata.attachments import Attachment

CLOSE_TIMEOUT_S = 10.0  # for the bodies that still wait at the end of a run
OVERLOADED = "Long bodies arrive faster than they can be redacted, so only the start of some is kept"
TOO_DEEP = "A body is nested too deeply, so only its start is kept"
WORKER_FAILED = "The process that redacts long bodies has failed, so only the start of one is kept"


class _Waiting(NamedTuple):
    key: str
    body: Body
    headers: dict[str, str]
    secrets: frozenset[str]  # known at its arrival; the redactor may forget some before its turn


class BodyKeeper:
    """Keeps up to `limit` characters of each body, and `capacity` of all. `notify` shows a sentence once."""

    def __init__(
        self,
        redactor: Redactor,
        notify: Callable[[str], None],
        limit: int = DEFAULT_BODY_CHARS,
        capacity: int = MAX_BODIES_CHARS,
    ) -> None:
        self._redactor = redactor
        self._notify = notify
        self._limit = limit
        self._capacity = capacity
        self._worker = RedactionWorker()
        self._waiting: deque[_Waiting] = deque()
        self._waiting_bytes = 0
        self._redacting: asyncio.Task[None] | None = None
        self._run: RealTimeRun

    def open(self, run: RealTimeRun) -> None:
        self._run = run

    def keep(self, key: str, body: Body, headers: dict[str, str] | None = None) -> None:
        """Attach `body` and its redacted `headers` under `key`: now, or when the rest of the body is redacted."""
        if body.is_whole and len(body.text) <= self._limit:
            self._attach(key, Attachment(body.text, headers or {}))
            return
        waiting = _Waiting(key, body._replace(value=None), headers or {}, self._redactor.secrets)
        if not body.original:
            self._attach_start(waiting, TOO_DEEP)
        elif self._waiting_bytes + len(body.original) > MAX_UNREDACTED_BYTES:
            self._attach_start(waiting, OVERLOADED)
        else:
            self._waiting.append(waiting)
            self._waiting_bytes += len(body.original)
            if self._redacting is None or self._redacting.done():
                self._redacting = asyncio.create_task(self._redact_waiting())

    async def close(self) -> None:
        """Finish the bodies that wait, within a time limit, and stop the worker."""
        try:
            if self._redacting is not None and self._waiting and self._run.error is None:
                self._run.update_recording()  # a host may kill the relay rather than wait
                await asyncio.wait([self._redacting], timeout=CLOSE_TIMEOUT_S)
        finally:
            if self._redacting is not None:
                self._redacting.cancel()
                await asyncio.wait([self._redacting])
            while self._waiting:
                self._attach_start(self._waiting.popleft(), OVERLOADED)
            await self._worker.close()

    async def _redact_waiting(self) -> None:
        while self._waiting:
            key, body, headers, secrets = waiting = self._waiting[0]
            redactor = self._redactor
            job = RedactionJob(
                body.original, self._limit, body.contexts, secrets | redactor.secrets, redactor.exempt, redactor.tag_key
            )
            try:
                result = await self._worker.redact(job)
            except RedactionWorkerError:
                self._attach_start(waiting, WORKER_FAILED)
            else:
                for secret in result.secrets:
                    redactor.remember(secret)
                self._attach(key, Attachment(result.text, headers, body.full_size if result.is_cut else 0))
            self._waiting.popleft()
            self._waiting_bytes -= len(body.original)

    def _attach_start(self, waiting: _Waiting, reason: str) -> None:
        self._attach(waiting.key, Attachment(waiting.body.excerpt, waiting.headers, waiting.body.full_size))
        self._notify(reason)

    def _attach(self, key: str, attachment: Attachment) -> None:
        attachments = self._run.sim.attachments
        attachments.add(key, attachment)
        if attachments.chars > self._capacity:
            attachments.trim(self._capacity)
            size = filesize.decimal(self._capacity, precision=0)
            self._notify(f"The bodies in the history have reached {size}, so the oldest are dropped. The calls stay")
