"""Converts OTLP spans to the scenario's, and redacts them."""

import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from msgspec.structs import replace
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.common.v1.common_pb2 import AnyValue, KeyValue
from opentelemetry.proto.trace.v1 import trace_pb2

from app.base.config.watch_limits import MAX_EXCERPT_CHARS
from app.runs.real_programs.watch.bodies.body import Body, redact_body
from app.runs.real_programs.watch.otlp.blind_spots import missing_arguments
from app.runs.real_programs.watch.otlp.conventions import MAIN_ATTRIBUTES, Traits, invokes_agent, tokens_of
from app.runs.real_programs.watch.otlp.frameworks import read_span, with_standard_names, without_traceback
from app.runs.real_programs.watch.otlp.repeats import ToolCall
from app.runs.real_programs.watch.redaction import Redactor
from engine.base.bounded import Recent
from engine.base.partial_json import CUT
from engine.base.printable import clean
from scenarios.real_programs.blind_spots import BlindSpot
from scenarios.real_programs.otlp.calls import arguments_of
from scenarios.real_programs.otlp.spans import MAX_VALUE_CHARS, Span, SpanEvent, span_key

TRACE_ID_BYTES = 16
SPAN_ID_BYTES = 8
MAX_NAME_CHARS = 100
MAX_EVENTS = 128  # of one span, as in OpenTelemetry's SDKs
MAX_REMEMBERED = 100_000  # spans, to recognize those that arrive twice
INVALID_IDS = f"a span needs a trace id of {TRACE_ID_BYTES} bytes and a span id of {SPAN_ID_BYTES} bytes"


def spans_in(request: ExportTraceServiceRequest) -> Iterator[tuple[str, str, trace_pb2.Span]]:
    """Yield each span of `request`, after the names of its service and of the library that made it."""
    for resource in request.resource_spans:
        service = _attributes(resource.resource.attributes).get("service.name") or "unknown_service"
        for scope in resource.scope_spans:
            for span in scope.spans:
                yield str(service), scope.scope.name, span


def has_valid_ids(span: trace_pb2.Span) -> bool:
    lengths = len(span.trace_id), len(span.span_id)
    return lengths == (TRACE_ID_BYTES, SPAN_ID_BYTES) and len(span.parent_span_id) in (0, SPAN_ID_BYTES)


class Converted(NamedTuple):
    """A span for a command, and the attributes that it does not hold, by the key of their attachment."""

    span: Span
    bodies: dict[str, Body]
    tool_call: ToolCall | None
    traits: Traits
    blind_spot: BlindSpot | None


class SpanConverter:
    """Converts and redacts spans. It remembers them, because an exporter may send one twice."""

    def __init__(self, redactor: Redactor) -> None:
        self._redactor = redactor
        self._seen: Recent[str, None] = Recent(MAX_REMEMBERED)

    def convert(
        self, service: str, span: trace_pb2.Span, *, library: str = "", is_brief: bool = False
    ) -> Converted | None:
        """Return the converted `span`, or None if it has arrived before, as after an exporter's retry.

        With `is_brief`, all attributes go into attachments.
        """
        trace, span_id = span.trace_id.hex(), span.span_id.hex()
        if not self._seen.is_new(span_key(trace, span_id), None):
            return None
        parent = span.parent_span_id.hex() if any(span.parent_span_id) else ""
        attributes = _attributes(span.attributes)
        standard = with_standard_names(attributes)
        # These come first, so that the credentials in them are also removed from the names.
        body = self._body(attributes)
        events = [(event, self._body(_attributes(event.attributes))) for event in span.events[:MAX_EVENTS]]
        agent, tool, model, is_internal, traits = read_span(span.name, attributes)
        identifiers = agent, tool, model, span.name if traits.agent == "loop" else ""
        converted = Span(
            trace=trace,
            id=span_id,
            parent=parent,
            name=self._label(span.name, identifiers) or "unnamed",
            service=self._identifier(service),
            start=span.start_time_unix_nano // 1000,
            duration=max(0, span.end_time_unix_nano - span.start_time_unix_nano) // 1000,
            agent=self._identifier(agent),
            tool=self._identifier(tool),
            model=self._identifier(model),
            is_internal=is_internal,
            error=clean(self._redactor.log_text(_error(span, attributes), MAX_VALUE_CHARS)).strip(),
            tokens=tokens_of(attributes) if model or invokes_agent(attributes) else 0,
            events=tuple([self._event(event, event_body, is_brief=is_brief) for event, event_body in events]),
        )
        arguments = arguments_of(replace(converted, attributes=_excerpt(body.value))) if is_brief else ""
        converted = replace(converted, arguments=arguments, **_attribute_fields(body, is_brief=is_brief))
        bodies = {converted.key: body} if converted.has_attachment else {}
        for position, (_, event_body) in enumerate(events):
            if converted.events[position].has_attachment:
                bodies[converted.event_key(position)] = event_body
        tool_call = ToolCall.of(span.kind, tool, standard) if tool else None
        traits = traits._replace(sender=traits.sender and self._identifier(traits.sender))
        return Converted(converted, bodies, tool_call, traits, missing_arguments(converted, standard, library))

    def _event(self, event: trace_pb2.Span.Event, body: Body, *, is_brief: bool) -> SpanEvent:
        name = self._label(event.name) or "event"
        return SpanEvent(name, event.time_unix_nano // 1000, **_attribute_fields(body, is_brief=is_brief))

    def _label(self, text: str, keep: tuple[str, ...] = ()) -> str:
        return clean(self._redactor.text(text, MAX_NAME_CHARS, keep=keep)).strip()

    def _identifier(self, name: str) -> str:
        return self._label(name, (name,))

    def _body(self, attributes: Mapping[str, Any]) -> Body:
        """Return the redacted attributes, the main ones first."""
        ordered = dict(sorted(attributes.items(), key=lambda item: not item[0].startswith(MAIN_ATTRIBUTES)))
        return redact_body(self._redactor, ordered)


def _attribute_fields(body: Body, *, is_brief: bool) -> dict[str, Any]:
    """Return the fields of a span or an event for the attributes in `body`."""
    excerpt = {} if is_brief else _excerpt(body.value)
    if not body.full_size and excerpt == {name: _as_text(value) for name, value in body.value.items()}:
        return {"attributes": excerpt}
    return {"attributes": excerpt, "full_size": body.full_size or len(body.text.encode()), "has_attachment": True}


def _excerpt(attributes: Mapping[str, Any]) -> dict[str, str]:
    """Return the `attributes` that fit into `MAX_EXCERPT_CHARS`, each cut to `MAX_VALUE_CHARS`."""
    excerpt = {}
    room = MAX_EXCERPT_CHARS
    for name, value in attributes.items():
        text = _as_text(value)
        text = text if len(text) <= MAX_VALUE_CHARS else text[: MAX_VALUE_CHARS - 1] + CUT
        if len(name) + len(text) <= room:
            excerpt[name] = text
            room -= len(name) + len(text)
    return excerpt


def _as_text(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def _error(span: trace_pb2.Span, attributes: Mapping[str, Any]) -> str:
    if span.status.code != trace_pb2.Status.STATUS_CODE_ERROR:
        return ""
    exception = next((_attributes(event.attributes) for event in span.events if event.name == "exception"), {})
    reason = span.status.message or exception.get("exception.message") or attributes.get("error.type") or ""
    return without_traceback(str(reason)).strip() or "error"


def _attributes(pairs: Iterable[KeyValue]) -> dict[str, Any]:
    return {pair.key: _value(pair.value) for pair in pairs}


def _value(value: AnyValue) -> Any:
    match value.WhichOneof("value"):
        case None:
            return None
        case "array_value":
            return [_value(item) for item in value.array_value.values]
        case "kvlist_value":
            return _attributes(value.kvlist_value.values)
        case "bytes_value":
            return f"({len(value.bytes_value):,} bytes)"
        case field:
            return getattr(value, field)
