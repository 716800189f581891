"""Export every event and note as JSON Lines. docs/reference/export-formats.md lists the keys.

Each key has one type and is never null, and contents are JSON text. Polars and DuckDB infer a schema from the first
lines, and would fail on, or drop, the fields of a message type that first occurs later.
"""

from typing import Any, TextIO

from app.base.reports.contents import contents_as_json
from app.base.reports.plaintext import to_json
from app.runs.export.event_stream import is_message, stream_events
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import Progress, TimeSpan
from engine.base.plural import plural
from engine.base.printable import clean
from engine.declarations.describe import kind_of
from engine.declarations.envelope import Envelope
from engine.runtime.events import KIND, MESSAGE, Event, Kind
from engine.runtime.trace.trace import Noted, Trace


def write_events(file: TextIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Write a line for each event and note in the time span, and return a summary."""
    events = notes = 0
    for index, item in stream_events(span, request, progress):
        file.write(to_json(_line(span.sim.trace, index, item)) + "\n")
        notes += isinstance(item, Noted)
        events += not isinstance(item, Noted)
    return f"{plural(events, 'event')} and {plural(notes, 'note')}"


def _line(trace: Trace, index: int, item: Event | Noted) -> dict[str, Any]:
    event = trace.describe_item(index, item)
    contents = event.message
    content_type = ""
    headers = None
    if isinstance(item, Noted):
        content_type = item.kind
    elif item[KIND] == Kind.COMMAND:
        contents = str(contents)
    elif is_message(item):
        message = item[MESSAGE]
        content_type = kind_of(message)
        if isinstance(message, Envelope):
            headers = {name: getattr(message, name) for name in Envelope.__struct_fields__ if name != "body"}
    return {
        "index": index,
        "time": event.time,
        "kind": "note" if event.note else event.kind,
        "agent": event.agent,
        "peer": event.peer,
        "number": event.number,
        "sent": event.time if event.note else event.sent,
        "cause": event.cause or 0,
        "type": clean(content_type),
        "summary": clean(event.summary),
        "message": contents_as_json(contents),
        "envelope": contents_as_json(headers),
    }
