"""Export a run as a Perfetto trace: a track per agent, and a flow from each send to its delivery.

The file is a stream of `TracePacket` messages in Protocol Buffers, which are encoded here because only a few fields
are needed. Handlers take no virtual time, so every event is an instant.
"""

from enum import IntEnum
from typing import BinaryIO

from app.base.reports.contents import contents_as_json
from app.runs.export.event_stream import DELIVERED, is_message, stream_events
from app.runs.export.request import ExportError, ExportRequest
from app.runs.export.time_span import Progress, TimeSpan
from engine.base.plural import plural
from engine.base.printable import clean
from engine.declarations.describe import kind_of
from engine.runtime.events import KIND, MESSAGE, NOBODY, Event, Kind
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation

NANOSECONDS_PER_US = 1_000
MAX_TIME_US = (2**63 - 1) // NANOSECONDS_PER_US
RUN_TRACK = 1
COMMANDS_TRACK = 2
FIRST_AGENT_TRACK = 3

Arguments = dict[str, int | str]

# Field numbers and constants of perfetto_trace.proto
TRACE_PACKET = 1
TYPE_INSTANT = 3
EXPLICIT_ORDER = 3


class _Packet(IntEnum):
    TIMESTAMP = 8
    SEQUENCE_ID = 10
    TRACK_EVENT = 11
    TRACK_DESCRIPTOR = 60


class _Track(IntEnum):
    UUID = 1
    NAME = 2
    PARENT_UUID = 5
    CHILD_ORDERING = 11
    SIBLING_ORDER_RANK = 12


class _TrackEvent(IntEnum):
    DEBUG_ANNOTATION = 4
    TYPE = 9
    TRACK_UUID = 11
    CATEGORY = 22
    NAME = 23
    FLOW_ID = 47
    TERMINATING_FLOW_ID = 48


class _Annotation(IntEnum):
    INT_VALUE = 4
    STRING_VALUE = 6
    NAME = 10


def write_trace(file: BinaryIO, span: TimeSpan, request: ExportRequest, progress: Progress) -> str:
    """Write the events and notes of the time span to `file`, and return a summary."""
    since, until = request.time_span(span.end)
    if until > MAX_TIME_US:
        raise ExportError("a Perfetto trace cannot exceed 292 years; shorten it with --until")
    writer = _TraceWriter(file, span.sim, since)
    events = 0
    for index, item in stream_events(span, request, progress):
        writer.write_new_tracks()
        if isinstance(item, Noted):
            writer.write_note(item)
        else:
            writer.write_event(index, item)
            events += 1
    writer.write_new_tracks()
    return f"{plural(events, 'event')} of {plural(len(span.sim.names), 'agent')}, {plural(writer.flows, 'flow')}"


class _TraceWriter:
    """Writes the packets of a run, from the time `since` (µs). Perfetto sorts them by time."""

    def __init__(self, file: BinaryIO, sim: Simulation, since: int) -> None:
        self._file = file
        self._sim = sim
        self._since = since
        self._agent_tracks = 0
        self.flows = 0
        title = f"{sim.scenario.name}, seed {sim.seed}"
        self._write_track(RUN_TRACK, title, _integer(_Track.CHILD_ORDERING, EXPLICIT_ORDER))
        self._write_child_track(COMMANDS_TRACK, "commands")

    def write_new_tracks(self) -> None:
        """Declare the track of each agent that has none yet."""
        for agent in range(self._agent_tracks, len(self._sim.names)):
            self._write_child_track(FIRST_AGENT_TRACK + agent, self._sim.names[agent])
        self._agent_tracks = len(self._sim.names)

    def write_note(self, note: Noted) -> None:
        """Write `note` on the track of its agent."""
        arguments: Arguments = {"event": note.index, "contents": contents_as_json(note.data)}
        self._write_instant(note.time, note.agent, "note", note.kind, arguments)

    def write_event(self, index: int, raw: Event) -> None:
        """Write an event. For a message, also write its sending, unless that precedes the time span."""
        event = self._sim.trace.describe(index, raw)
        arguments: Arguments = {"event": index, "cause": event.cause or 0}
        if not is_message(raw):
            name = event.summary if raw[KIND] == Kind.COMMAND else f"{event.kind} {event.summary}"
            self._write_instant(event.time, event.agent_id, event.kind, name.strip(), arguments)
            return
        message_type = kind_of(raw[MESSAGE])
        flow_end = b""
        if event.sent >= self._since and raw[KIND] != Kind.HELD:  # a held message has another event after the thaw
            flow_start = b""
            if raw[KIND] in DELIVERED:
                flow_start = _fixed64(_TrackEvent.FLOW_ID, index)
                flow_end = _fixed64(_TrackEvent.TERMINATING_FLOW_ID, index)
                self.flows += 1
            sending: Arguments = {"event": event.cause or 0, "to": event.agent, "number": event.number}
            self._write_instant(event.sent, event.peer_id, "send", f"send {message_type}", sending, flow_start)
        arguments |= {"from": event.peer, "number": event.number, "contents": contents_as_json(event.message)}
        self._write_instant(event.time, event.agent_id, event.kind, f"{event.kind} {message_type}", arguments, flow_end)

    def _write_instant(
        self, time: int, agent: int, category: str, name: str, arguments: Arguments, flow: bytes = b""
    ) -> None:
        is_agent = agent != NOBODY and self._sim.network.is_agent(agent)
        fields = [
            _integer(_TrackEvent.TYPE, TYPE_INSTANT),
            _integer(_TrackEvent.TRACK_UUID, FIRST_AGENT_TRACK + agent if is_agent else COMMANDS_TRACK),
            _text(_TrackEvent.CATEGORY, category),
            _text(_TrackEvent.NAME, clean(name)),
            *(_nested(_TrackEvent.DEBUG_ANNOTATION, _annotation(key, value)) for key, value in arguments.items()),
            flow,
        ]
        timestamp = _integer(_Packet.TIMESTAMP, time * NANOSECONDS_PER_US)
        self._write_packet(timestamp + _nested(_Packet.TRACK_EVENT, b"".join(fields)))

    def _write_child_track(self, uuid: int, name: str) -> None:
        self._write_track(
            uuid, name, _integer(_Track.PARENT_UUID, RUN_TRACK) + _integer(_Track.SIBLING_ORDER_RANK, uuid)
        )

    def _write_track(self, uuid: int, name: str, fields: bytes) -> None:
        descriptor = _integer(_Track.UUID, uuid) + _text(_Track.NAME, name) + fields
        self._write_packet(_nested(_Packet.TRACK_DESCRIPTOR, descriptor))

    def _write_packet(self, fields: bytes) -> None:
        self._file.write(_nested(TRACE_PACKET, _integer(_Packet.SEQUENCE_ID, 1) + fields))


def _annotation(name: str, value: int | str) -> bytes:
    field = _integer(_Annotation.INT_VALUE, value) if isinstance(value, int) else _text(_Annotation.STRING_VALUE, value)
    return _text(_Annotation.NAME, name) + field


# The wire format of Protocol Buffers. A field starts with its number and, in the lowest three bits, its wire type.


def _integer(field: int, value: int) -> bytes:
    return _varint(field << 3) + _varint(value)


def _fixed64(field: int, value: int) -> bytes:
    return _varint(field << 3 | 1) + value.to_bytes(8, "little")


def _nested(field: int, data: bytes) -> bytes:
    return _varint(field << 3 | 2) + _varint(len(data)) + data


def _text(field: int, text: str) -> bytes:
    return _nested(field, text.encode())


def _varint(value: int) -> bytes:
    """Encode a non-negative integer in groups of seven bits, lowest first."""
    groups = bytearray()
    while value > 0x7F:
        groups.append(value & 0x7F | 0x80)
        value >>= 7
    groups.append(value)
    return bytes(groups)
