"""Makes the row of a span in the list of calls."""

from engine.base.partial_json import CUT
from engine.base.viewdata.main_view import CallMessage, CallRow
from engine.base.viewdata.short_forms import short_form
from scenarios.real_programs.otlp.spans import MAX_VALUE_CHARS, Span, SpanEvent, span_key

KEY_PREFIX = "span "
PASSED_ON = "child failed"  # the outcome of a span whose failure began in a descendant

_INPUTS = ("gen_ai.tool.call.arguments", "input.value", "gen_ai.input.messages", "url.full", "db.query.text")
_OUTPUTS = ("gen_ai.tool.call.result", "output.value", "gen_ai.output.messages")


def row_key(key: str) -> str:
    """Return the key of the row of the span with this `key`."""
    return KEY_PREFIX + key


def arguments_of(span: Span) -> str:
    """Return the short form of the span's input."""
    return span.arguments or short_form(_first_attribute(span, _INPUTS))


def span_row(span: Span, origin: int) -> CallRow:
    """Return the row of `span`. `origin` is the time on its program's clock (µs) at which the run started."""
    start = span.start - origin
    events = [
        _message(event.name, event.time - origin, event, span.event_key(position))
        for position, event in enumerate(span.events)
    ]
    ids = {"service": span.service, "trace_id": span.trace, "span_id": span.id}
    facts = {"error": span.error, "error_began_in_span": span.cause, **ids}
    end = CallMessage("End", start + span.duration, {name: value for name, value in facts.items() if value})
    return CallRow(
        row_key(span.key),
        start,
        start + span.duration,
        span.service,
        span.name,
        arguments_of(span),
        "error" if span.error else "ok",
        PASSED_ON if span.cause else "",
        result=short_form(span.error or _first_attribute(span, _OUTPUTS)),
        messages=(_message("Attributes", start, span, span.key), *events, end),
        parent=row_key(span_key(span.trace, span.parent)) if span.parent else "",
        is_internal=span.is_internal and not span.is_first_failure,
    )


def _message(title: str, time: int, owner: Span | SpanEvent, attachment: str) -> CallMessage:
    """Return the attributes of `owner`. Older recordings have no `full_size`."""
    has_cut_value = any(len(text) == MAX_VALUE_CHARS and text.endswith(CUT) for text in owner.attributes.values())
    return CallMessage(
        title,
        time,
        owner.attributes or "",
        is_cut=bool(owner.full_size) or has_cut_value,
        full_size=owner.full_size,
        attachment=attachment if owner.has_attachment else "",
    )


def _first_attribute(span: Span, names: tuple[str, ...]) -> str:
    return next((span.attributes[name] for name in names if name in span.attributes), "")
