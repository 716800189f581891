"""The trace: the latest events of a run, each with its cause, and the notes recorded during them."""

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import starmap
from operator import attrgetter
from typing import Any, Generic, NamedTuple, TypeVar

from msgspec import Struct
from msgspec.structs import astuple

from engine.declarations.describe import summary_of
from engine.declarations.envelope import Envelope
from engine.declarations.labels import note_display_of
from engine.declarations.notes import Note, agent_id_fields, note_items
from engine.runtime.events import KIND, NOBODY, TARGET, Event, Kind
from engine.runtime.trace.ring import CAPACITY, MASK, Page, RingBuffer

REMEMBERED_MATCHES = 32


NoteT = TypeVar("NoteT", covariant=True, default=Any)


class Noted(Struct, Generic[NoteT], frozen=True, gc=False):
    """A note that an agent or the engine recorded during the event `index`.

    `serial` numbers the notes of a run. `ENGINE_NOTE_KINDS` lists the engine's own kinds. Write
    `Noted[Won]` to let a type checker see the fields of `data`.

    Attributes:
        serial: Its number among the notes of the run.
        index: The index of the event.
        time: The virtual time in µs.
        agent: The id of the agent that recorded it.
        kind: The name of its class in lower case, with hyphens.
        data: The `Note`, or a mapping for the engine's own kinds.
    """

    serial: int
    index: int
    time: int
    agent: int
    kind: str
    data: NoteT


class TraceEvent(Struct, frozen=True):
    """An event or a note, prepared for display.

    Attributes:
        index: The index of the event.
        time: The virtual time in µs.
        kind: The kind of event or note.
        agent: The name of the receiver or author.
        peer: The name of the sender of a message.
        summary: A short description.
        cause: The index of the event that caused it, or None.
        message: The payload of the message or note.
        number: The number of the message or timer; 0 for a note.
        sent: The time in µs at which a message was sent.
        agent_id: The id of `agent`.
        peer_id: The id of `peer`.
        note: Whether it is a note.
        envelope: The envelope in which the message travels, if any.
    """

    index: int
    time: int
    kind: str
    agent: str
    peer: str
    summary: str
    cause: int | None
    message: Any = None
    number: int = 0
    sent: int = 0
    agent_id: int = NOBODY
    peer_id: int = NOBODY
    note: bool = False
    envelope: Envelope | None = None

    @property
    def is_message(self) -> bool:
        """Whether the event is the delivery or the loss of a message."""
        return not self.note and self.kind not in ("timer", "start", "command")

    @property
    def transmitted(self) -> Any:
        """The message with its envelope, if it has one."""
        return self.message if self.envelope is None else self.envelope


class EndedWork(NamedTuple):
    """Work that ended in the event `index` at `time` (µs). Its `timer` has its agent, its name and its start."""

    index: int  # type: ignore[assignment]
    time: int
    timer: Event
    is_done: bool  # false if it was cancelled, as by a crash


class WorkLog(RingBuffer[EndedWork]):
    """The latest work that has ended. Among the events, its timers look like any others."""

    __slots__ = ()

    def add(self, index: int, time: int, timer: Event, *, is_done: bool) -> None:
        """Record the end of the work that has this `timer`."""
        self.total += 1
        self.slots[self.total & MASK] = tuple.__new__(EndedWork, (index, time, timer, is_done))  # skips a Python call

    def _deserialize_items(self, page: Page) -> Iterable[EndedWork]:
        return starmap(EndedWork, super()._deserialize_items(page))


class Notes(RingBuffer[Noted]):
    """The latest notes, numbered by serial."""

    __slots__ = ()

    def after_serial(self, serial: int, unless: Callable[[type], bool]) -> Iterator[Noted]:
        """Yield the notes after `serial`, oldest first, except those whose payload type satisfies `unless`.

        A page that has only such notes is not unpickled.
        """
        for page in self._page_numbers(serial):
            if page not in self._unread or not all(map(unless, self._unread[page].types)):
                notes = self._page_items(page, serial)
                unwanted = set(filter(unless, _payload_types(notes)))
                yield from [note for note in notes if type(note.data) not in unwanted]

    def _serialize_items(self, first: int, items: Sequence[Noted]) -> Page:
        return super()._serialize_items(first, list(map(astuple, items)))._replace(types=_payload_types(items))

    def _deserialize_items(self, page: Page) -> Iterable[Noted]:
        return starmap(Noted, super()._deserialize_items(page))


def _payload_types(notes: Iterable[Noted]) -> tuple[type, ...]:
    return tuple({type(note.data): None for note in notes})


def _equal_notes(note: Note, fields: Sequence[str], candidates: Iterable[Noted]) -> Iterator[Noted]:
    kind = type(note)
    key = attrgetter(*fields) if fields else type
    wanted = key(note)
    return (one for one in candidates if type(one.data) is kind and key(one.data) == wanted)


class Trace:
    """Ring buffers of the latest events, notes and work. The event loop and `Simulation.note` write to them."""

    __slots__ = ("_matched_serials", "_names", "notes", "on_note", "ring", "work")

    def __init__(self, names: Sequence[str]) -> None:
        self.ring: RingBuffer[Event] = RingBuffer()
        self.notes = Notes()
        self.work = WorkLog()
        """Empty unless the run records samples, as a run on the screen does."""
        self.on_note: Callable[[Noted], None] | None = None
        """Called with each note as it is added, for a reader that must not miss one."""
        self._names = names
        self._matched_serials: deque[int] = deque(maxlen=REMEMBERED_MATCHES)  # only hints, so not in checkpoints

    @property
    def total(self) -> int:
        """Events so far."""
        return self.ring.total

    @property
    def note_count(self) -> int:
        """Notes so far."""
        return self.notes.total

    def is_first(self, note: Noted, *fields: str) -> bool:
        """Return whether no older note in the trace equals `note` in `fields`.

        Use it to report a fact that many agents discover only once.
        """
        return not any(other.serial < note.serial for other in _equal_notes(note.data, fields, reversed(self.notes)))

    def is_new(self, note: Note, fields: Sequence[str] = ()) -> bool:
        """Return whether no note in the trace equals the unrecorded `note` in `fields` (by default, in all fields)."""
        fields = fields or note.__struct_fields__
        if any(_equal_notes(note, fields, self._recent_matches())):
            return False
        match = next(_equal_notes(note, fields, reversed(self.notes)), None)
        if match is not None:
            self._matched_serials.appendleft(match.serial)
        return match is None

    def _recent_matches(self) -> Iterator[Noted]:
        """Yield the notes that `is_new` found recently and that are still in the trace.

        Many agents discover the same fact, so trying these first usually avoids a search of the whole trace.
        """
        total = self.notes.total
        for serial in self._matched_serials:
            if total - CAPACITY < serial <= total and (note := self.notes.at(serial)) is not None:
                yield note

    def event(self, index: int) -> TraceEvent | None:
        """Return the event with `index`, or None if it has left the trace or has not happened."""
        event = self.raw_event(index)
        return None if event is None else self.describe(index, event)

    def is_command(self, index: int) -> bool:
        """Return whether the event with `index` is still in the trace and is a command."""
        event = self.raw_event(index)
        return event is not None and event[KIND] == Kind.COMMAND

    def raw_event(self, index: int) -> Event | None:
        """Return the tuple of the event with `index`, or None if it is not in the trace."""
        return self.ring.at(index) if self.total - CAPACITY < index <= self.total and index > 0 else None

    def raw_entries(self, last: int = CAPACITY) -> list[tuple[int, int, Event | Noted]]:
        """Return the `last` events and their notes as (event index, note serial or 0, item), oldest first."""
        first = max(1, self.total - min(last, CAPACITY) + 1)
        items: list[tuple[int, int, Event | Noted]] = [(index, 0, event) for index, event in self.ring.newest(last)]
        earliest = first if first > 1 else 0  # the setup can record notes before the first event
        items.extend((note.index, note.serial, note) for note in self.notes if note.index >= earliest)
        items.sort(key=lambda item: item[:2])
        return items

    def events(self, last: int = CAPACITY) -> list[TraceEvent]:
        """Return the `last` events and their notes as TraceEvents, oldest first."""
        return [self.describe_item(index, item) for index, _, item in self.raw_entries(last)]

    def latest_events_of_agent(self, agent: int, limit: int) -> list[TraceEvent]:
        """Return up to `limit` of the latest events and notes of `agent`, as receiver or sender, oldest first."""
        entries: list[tuple[int, Event | Noted]] = []
        notes = reversed(self.notes)
        note = next(notes, None)
        for index in range(self.total, max(-1, self.total - CAPACITY), -1):
            while note is not None and note.index >= index:
                if note.agent == agent:
                    entries.append((index, note))
                note = next(notes, None)
            event = self.ring.at(index) if index else None
            if event is not None and agent in event[TARGET:KIND]:
                entries.append((index, event))
            if len(entries) >= limit:
                break
        return [self.describe_item(index, item) for index, item in entries[:limit][::-1]]

    def describe_item(self, index: int, item: Event | Noted) -> TraceEvent:
        """Convert an item of `raw_entries` to a TraceEvent."""
        return self.describe_note(item) if isinstance(item, Noted) else self.describe(index, item)

    def describe(self, index: int, event: Event) -> TraceEvent:
        """Convert the `event` tuple with `index` to a TraceEvent."""
        time, number, target, source, kind, message, cause, sent = event
        summary = str(message) if kind == Kind.COMMAND else summary_of(message)
        return TraceEvent(
            index=index,
            time=time,
            kind=Kind(kind).name.lower() if kind != Kind.ENVELOPE else "deliver",
            agent=self._agent_name(target),
            peer=self._agent_name(source),
            summary=summary,
            cause=cause or None,
            message=message.body if isinstance(message, Envelope) else message,
            number=number,
            sent=sent,
            agent_id=target,
            peer_id=source,
            envelope=message if isinstance(message, Envelope) else None,
        )

    def describe_note(self, note: Noted) -> TraceEvent:
        """Convert `note` to a TraceEvent."""
        agents = agent_id_fields(type(note.data)) if isinstance(note.data, Note) else ()
        shown = {
            key: self._names[value] if key in agents and value in range(len(self._names)) else value
            for key, value in note_items(note.data)
            if key != "traceback"
        }
        words = " ".join(str(value) if key == "text" else f"{key}={value}" for key, value in shown.items())
        return TraceEvent(
            index=note.index,
            time=note.time,
            kind=note.kind,
            agent=self._agent_name(note.agent),
            peer="",
            summary=words,
            cause=note.index or None,
            message=note.data,
            agent_id=note.agent,
            note=True,
        )

    def _agent_name(self, agent: int) -> str:
        return self._names[agent] if agent < len(self._names) else ""

    def state(self) -> tuple[Any, ...]:
        """Return the buffers for a checkpoint."""
        return self.ring.state(), self.notes.state(), self.work.state()

    def load(self, state: tuple[Any, ...]) -> None:
        """Restore the buffers from a checkpoint."""
        events, notes, work = state
        self.ring.load(events)
        self.notes.load(notes)
        self.work.load(work)


def event_label(event: TraceEvent) -> str:
    """Return the label of the note that `event` records, or the kind of any other event."""
    return note_display_of(type(event.message)).label if event.note and isinstance(event.message, Note) else event.kind
