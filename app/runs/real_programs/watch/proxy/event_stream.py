"""Passes a response of server-sent events to the client, event by event."""

import asyncio
from collections.abc import Callable
from typing import NamedTuple

import aiohttp
from aiohttp import web

from app.runs.real_programs.watch.framing import EVENT_END, Event, Splitter, StreamFrame, parse_event
from app.runs.real_programs.watch.proxy.gateway import Gateway, Transit
from app.runs.real_programs.watch.proxy.observer import Observed
from app.runs.real_programs.watch.proxy.parsing import Parsed, parse_json
from app.runs.real_programs.watch.proxy.streams import StreamTable
from engine.base.duration import MILLISECOND
from engine.protocols.wire.mcp import is_resumable
from scenarios.real_programs.proxy.failures import Failure

MAX_QUEUED_EVENTS = 256


class _Queued(NamedTuple):
    """The bytes of an event, and its message if it has one."""

    data: bytes
    event: Event | None = None
    observed: Observed | None = None
    transit: Transit | None = None


class EventStream:
    """The events in the response to `request`. They keep their order, so those after a delayed one wait for it.

    `rewrite` maps an address of the upstream to the proxy's.
    """

    def __init__(
        self,
        gateway: Gateway,
        streams: StreamTable,
        request: Observed,
        session: str,
        last_event_id: str,
        rewrite: Callable[[str], str],
    ) -> None:
        self._gateway = gateway
        self._streams = streams
        self._request = request
        self._session = session
        self._rewrite = rewrite
        resumed = streams.resume(request, session, last_event_id)
        if resumed:
            gateway.report_resumption(resumed)
        is_same_call = resumed is not None and resumed.summary.protocol == "mcp"  # in A2A, it is a call of its own
        self._call = (resumed if resumed and is_same_call else request).with_content("")
        self._is_resumable = is_same_call
        self._retry = 0  # µs that the server has told the client to wait before it reconnects
        self._is_answered = False
        self._is_reply_dropped = False

    @property
    def is_reply_missing(self) -> bool:
        """Whether the server has sent the call's response, and a fault has dropped it."""
        return self._is_reply_dropped and not self._is_answered

    async def forward(self, content: aiohttp.StreamReader, stream: web.StreamResponse) -> None:
        """Write the events of `content` to `stream`, until they end or an injected error ends the call."""
        queue: asyncio.Queue[_Queued | Exception | None] = asyncio.Queue(MAX_QUEUED_EVENTS)
        reading = asyncio.create_task(self._read(content, queue))
        try:
            while (queued := await queue.get()) is not None:
                if isinstance(queued, Exception):
                    raise queued
                if not await self._deliver(queued, stream):
                    return
        finally:
            reading.cancel()

    def report_close(self, reason: str, *, is_stream: bool) -> None:
        """Record that the stream has ended, if its call still waits for it."""
        call = self._call
        if self._is_answered or call.summary.kind != "request" or not self._streams.is_carrier(self._request, call):
            return
        if self._is_resumable:
            self._gateway.report_interruption(call, reason, self._retry, is_stream=is_stream)
        else:
            self._gateway.report_close(call, reason, is_stream=is_stream)

    async def _deliver(self, queued: _Queued, stream: web.StreamResponse) -> bool:
        """Write an event as often as the simulation delivers it. Return whether the stream continues."""
        observed = queued.observed
        if observed is None or queued.transit is None:
            await self._write(queued, stream)
            return True
        is_last = observed.message.is_last and observed.message.answers == self._call.message.number
        self._is_reply_dropped |= is_last and observed.message.kind != "event"
        async for failure in queued.transit.deliveries():
            self._is_answered |= is_last or (failure is not None and observed.message.kind == "event")
            if failure is None:
                await self._write(queued, stream)
            elif observed.message.is_reply:
                await stream.write(_error_event(observed, failure))
                if self._is_answered and not is_open_ended(self._call):
                    return False
        return True

    async def _write(self, queued: _Queued, stream: web.StreamResponse) -> None:
        """Write an event, and record how the client could resume after it."""
        event, summary = queued.event, self._call.summary
        if event and event.retry_ms is not None:
            self._retry = event.retry_ms * MILLISECOND
        if event and event.id and summary.protocol == "mcp" and is_resumable(summary):
            self._is_resumable = True
            self._streams.add_event(self._session, event.id, self._call)
        elif queued.observed and summary.protocol == "a2a" and (task_id := queued.observed.summary.task_id):
            self._is_resumable = True
            self._streams.add_task(task_id, self._call)
        await stream.write(queued.data)

    async def _read(self, content: aiohttp.StreamReader, queue: asyncio.Queue[_Queued | Exception | None]) -> None:
        splitter = Splitter(EVENT_END)
        try:
            async for chunk in content.iter_any():
                for frame in splitter.feed(chunk):
                    await queue.put(self._offer(frame))
            for frame in splitter.finish():  # clients ignore an incomplete event
                await queue.put(_Queued(frame.data))
            await queue.put(None)
        except Exception as error:
            await queue.put(error)

    def _offer(self, frame: StreamFrame) -> _Queued:
        if frame.kind == "last":
            self._gateway.record_oversized("server", frame.outline, self._call)
        if frame.kind != "whole":
            return _Queued(frame.data)
        event, data = parse_event(frame.data), frame.data
        if not event.data:
            return _Queued(data, event)
        value, flaw = parse_json(event.data)
        if event.name == "endpoint" and isinstance(value, str):  # MCP's HTTP+SSE transport, up to 2024-11-05
            self._session = self._streams.add_endpoint(value)
            if (rewritten := self._rewrite(value)) != value:
                data = data.replace(event.data, rewritten.encode())
            value = self._gateway.observer.redactor.url(value)
        observed = self._gateway.observer.event(Parsed(value, flaw), self._session, self._call)
        return _Queued(data, event, observed, self._gateway.offer(observed, len(data)))


def is_open_ended(request: Observed) -> bool:
    """Return whether the stream that answers `request` has no last reply, like that of MCP's GET request."""
    return request.summary.protocol == "unknown" and request.summary.id is None


def _error_event(reply: Observed, failure: Failure) -> bytes:
    name = b"error" if reply.summary.id is None else b"message"
    return b"event: %s\ndata: %s\n\n" % (name, reply.injected_error(failure))
