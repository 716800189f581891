"""Receives traces over HTTP, and passes their spans and calls to a run."""

import asyncio
from collections.abc import Collection

import msgspec
from aiohttp import web
from msgspec.structs import replace
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

from app.base.config.watch_limits import DEFAULT_BODY_CHARS
from app.runs.real_programs.realtime.run import RealTimeRun
from app.runs.real_programs.watch.bodies.keeper import BodyKeeper
from app.runs.real_programs.watch.listener import Listener, Refusal
from app.runs.real_programs.watch.observing import ObservingSource
from app.runs.real_programs.watch.otlp import wire
from app.runs.real_programs.watch.otlp.blind_spots import SpanCensus, missing_spans
from app.runs.real_programs.watch.otlp.calls import CallAssembler
from app.runs.real_programs.watch.otlp.failures import FailureTracer
from app.runs.real_programs.watch.otlp.repeats import RepeatFinder
from app.runs.real_programs.watch.otlp.spans import INVALID_IDS, Converted, SpanConverter, has_valid_ids, spans_in
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import NEVER

SPANS_PER_TURN = 50  # of the event loop, so that a large request does not freeze the screen


class OtlpSource(ObservingSource):
    """An OTLP/HTTP receiver. `parent_timeout` is in µs, and `body_limit` in characters of a span's attributes."""

    needs_proxy = "traces only report what has happened, so faults need a proxy; use watch http or watch mcp"

    def __init__(
        self,
        redactor: Redactor,
        port: int,
        host: str,
        allowed_origins: Collection[str],
        parent_timeout: int,
        body_limit: int = DEFAULT_BODY_CHARS,
    ) -> None:
        super().__init__()
        self._redactor = redactor
        self._listener = Listener(self._handle, port, host, allowed_origins, self._report_refusal)
        self._converter = SpanConverter(redactor)
        self._assembler = CallAssembler(parent_timeout)
        self._repeats = RepeatFinder()
        self._failures = FailureTracer()
        self._census = SpanCensus()
        self._bodies = BodyKeeper(redactor, self._report_once, body_limit)
        self._open_requests = 0
        self._reported: set[str] = set()

    async def open(self, run: RealTimeRun) -> None:
        await super().open(run)
        self._bodies.open(run)
        await self._listener.open()
        endpoint = self._listener.url + wire.TRACES_PATH
        self.announce(f"listening for traces at {endpoint}")
        self.observe([ScenarioCommand("listening", (endpoint,))])

    async def close(self) -> None:
        await self._listener.close()
        await self._bodies.close()

    def on_tick(self) -> None:
        if not self._open_requests:  # siblings in one request are ordered together
            self._submit_calls()
        super().on_tick()

    def on_finish(self) -> None:
        self.observe(self._repeats.commands(is_final=True))
        self.observe(self._assembler.commands(NEVER))  # no missing parent can arrive any more
        for spot in self._census.blind_spots():
            self.report_blind_spot(spot)

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        self._redactor.headers(request.headers.items())  # a span may repeat the exporter's credentials
        try:
            export = await wire.read_request(request)
        except wire.RequestError as error:
            if request.path == wire.TRACES_PATH and request.method == "POST":
                self.report_blind_spot(missing_spans(f"refused a request: {error.reason}"))
            else:
                self._report_once(f"refused a request: {error.reason}")
            return wire.error_response(request, error)
        self._open_requests += 1
        try:
            rejected = await self._submit_spans(export)
        except Exception as error:  # aiohttp would hide it
            self._run.end(error)
            raise
        finally:
            self._open_requests -= 1
        if rejected:
            self.report_blind_spot(missing_spans(f"skipped spans: {INVALID_IDS}"))
        self._submit_calls()
        return wire.success_response(request, rejected, INVALID_IDS)

    def _report_refusal(self, request: web.BaseRequest, refusal: Refusal) -> None:
        if request.path == wire.TRACES_PATH:  # with any method, because a browser asks with OPTIONS first
            self.report_blind_spot(missing_spans(f"refused a request: {refusal.reason}", refusal.remedy))
        else:
            self._report_once(f"refused a request: {refusal}")

    async def _submit_spans(self, export: ExportTraceServiceRequest) -> int:
        """Submit the spans of `export`, and return the number of invalid ones."""
        rejected = 0
        children_first = sorted(spans_in(export), key=lambda item: item[2].end_time_unix_nano)
        for number, (service, library, raw) in enumerate(children_first, 1):
            if not self._run.is_live:
                break
            if not has_valid_ids(raw):
                rejected += 1
            elif converted := self._converter.convert(service, raw, library=library, is_brief=self.budget.is_tight):
                self._submit_span(converted)
            if number % SPANS_PER_TURN == 0:
                await asyncio.sleep(0)
        return rejected

    def _submit_span(self, converted: Converted) -> None:
        span = self._failures.trace(converted.span)
        for key, body in converted.bodies.items():
            self._bodies.keep(key, body)
        data = msgspec.json.encode(replace(span, tokens=0))  # the assembler counts them, once for each call
        self.observe([ScenarioCommand("span", (data.decode(),))])
        self._repeats.add(span, converted.tool_call)
        self._assembler.add(span, self._run.sim.now, converted.traits)
        self._census.add(span)
        if converted.blind_spot:
            self.report_blind_spot(converted.blind_spot)

    def _submit_calls(self) -> None:
        self.observe(self._repeats.commands())
        self.observe(self._assembler.commands(self._run.sim.now))

    def _report_once(self, problem: str) -> None:
        if problem not in self._reported:
            self._reported.add(problem)
            self.report_problem(problem)
