"""Stream the events and notes of a recorded run, for the exports that write one entry per event."""

from collections.abc import Iterator
from operator import itemgetter

from app.runs.export.request import ExportRequest
from app.runs.export.time_span import CHUNK_EVENTS, Progress, TimeSpan
from engine.base.duration import seconds
from engine.runtime.events import KIND, NOBODY, SOURCE, TARGET, Event, Kind
from engine.runtime.trace.trace import Noted

UNDELIVERED = frozenset({Kind.LOST, Kind.CUT, Kind.DROPPED})
DELIVERED = frozenset({Kind.DELIVER, Kind.ENVELOPE})


def stream_events(span: TimeSpan, request: ExportRequest, progress: Progress) -> Iterator[tuple[int, Event | Noted]]:
    """Run through the time span of `request`, and yield each event with its index, followed by its notes."""
    since, until = request.time_span(span.end)
    sim = span.sim
    trace = sim.trace
    sim.record = False  # nothing here reads the metric samples
    span.skip_to(since)
    notes = [] if since else list(trace.notes)  # those of the setup
    trace.on_note = notes.append  # one chunk can have more notes than the trace keeps
    try:
        has_events = True
        while has_events:
            first = sim.events
            has_events = span.run_events(until, CHUNK_EVENTS)
            entries: list[tuple[int, Event | Noted]] = list(trace.ring.newest(sim.events - first))
            entries += [(note.index, note) for note in notes]
            yield from sorted(entries, key=itemgetter(0))
            notes.clear()
            progress((sim.now - since) / max(1, until - since), f"{seconds(sim.now):,.1f} s, {sim.events:,} events")
    finally:
        trace.on_note = None


def is_message(event: Event) -> bool:
    """Return whether `event` is the arrival or the loss of a message. A frozen agent also holds timers and starts."""
    if event[KIND] == Kind.HELD:
        return event[SOURCE] not in (event[TARGET], NOBODY)
    return event[KIND] in DELIVERED or event[KIND] in UNDELIVERED
