"""Causal traces: the chain of events that led to an event, and a description of each link."""

from collections.abc import Callable

from engine.base.duration import brief_duration
from engine.base.viewdata.passages import Fate
from engine.declarations.notes import note_items
from engine.runtime.events import KIND, MESSAGE, NOBODY, NUMBER, TARGET, Continuation, Kind
from engine.runtime.trace.trace import Noted, Trace, TraceEvent, event_label
from engine.views.messages.sequence import describe_fate

Find = Callable[[int], TraceEvent | None]
"""Returns the event with an index, or None if it has left the trace or has not happened."""

ROOT_KINDS = frozenset({"timer", "start", "command"})
MAX_CHAIN_LENGTH = 1_000  # events in one chain
MIN_ID_LENGTH = 4  # characters of an id prefix or suffix that can match

_MISSED = frozenset({Kind.LOST, Kind.CUT, Kind.DROPPED, Kind.HELD})
_UNDELIVERED: dict[str, Fate] = {"lost": "lost", "cut": "cut", "dropped": "dropped", "held": "held"}


def causal_chain(index: int, find: Find) -> list[TraceEvent]:
    """Return the chain of causes that ends with the event `index`, oldest first.

    The chain starts with a timer, a start or a command, unless `find` no longer has the earlier events. A timer counts
    as a root even though an event set it, because most agents set each timer in the previous one and the chain would
    never end. `causal_chain(first.cause, find)` goes further back.
    """
    events: list[TraceEvent] = []
    current: int | None = index
    while current and len(events) < MAX_CHAIN_LENGTH and (event := find(current)) is not None:
        events.append(event)
        if _is_root(event):
            break
        current = event.cause
    return events[::-1]


def _is_root(event: TraceEvent) -> bool:
    """Return whether a chain starts at `event`. With real programs, a command or a timer may continue a chain."""
    is_continued = event.kind == "command" or type(event.message) is Continuation
    return event.kind in ROOT_KINDS and not (is_continued and event.cause)


def last_change_of_agent(trace: Trace, agent: int) -> int:
    """Return the index of the last event that may have changed `agent`, or 0 if the trace has none.

    Most agents have a periodic timer, so a timer event is returned only if there is nothing else.
    """
    noted = next((note.index for note in reversed(trace.notes) if note.agent == agent), 0)
    timer = 0
    for index, event in trace.ring.newest(trace.total - noted):
        if event[TARGET] == agent and event[KIND] not in _MISSED:
            if event[KIND] != Kind.TIMER:
                return index
            timer = timer or index
    return noted or timer


def last_event_of_agent(trace: Trace, agent: int) -> int:
    """Return the index of the last event that `agent` handled or that affected it, timers included; 0 if the trace has
    none.
    """
    noted = next((note.index for note in reversed(trace.notes) if note.agent == agent), 0)
    for index, event in trace.ring.newest(trace.total - noted):
        if event[TARGET] == agent and event[KIND] not in _MISSED:
            return index
    return noted


def first_event_about(trace: Trace, key: str) -> int:
    """Return the index of the first event with a note about the main view's item `key`, or 0 if the trace has none.

    `key` is a block id, or a text such as `seq 7` or `task 17`. For `message 42`, the result is that message's arrival.
    """
    field, _, number = key.rpartition(" ")
    if field == "message":
        return next(
            (at for at, _, what in trace.raw_entries() if not isinstance(what, Noted) and what[NUMBER] == int(number)),
            0,
        )
    for note in trace.notes if key else ():
        for name, value in note_items(note.data):
            if (name == field and str(value) == number) if field else refers_to(value, key):
                return note.index
    return 0


def first_message_about(trace: Trace, key: str) -> int:
    """Return the index of the first message with the field that `key` names, such as `seq 7`, or 0 if there is none.

    Work that is still in progress has messages, but may have no note yet.
    """
    field, _, number = key.rpartition(" ")
    for index, _, entry in trace.raw_entries() if field else ():
        if not isinstance(entry, Noted) and str(getattr(entry[MESSAGE], field, "")) == number:
            return index
    return 0


def refers_to(value: object, key: str) -> bool:
    """Return whether the note field `value` refers to `key`: exactly, or as a prefix or suffix of a long id."""
    if not isinstance(value, str) or len(value) < MIN_ID_LENGTH:
        return value == key
    return key.endswith(value) or key.startswith(value)


def describe_cause(event: TraceEvent, *, first: bool = False, message: str = "", reason: str = "") -> str:
    """Describe one event of a causal chain in a sentence, without its time.

    `message` replaces the event's summary, and `reason` says why a message did not arrive. For the `first` event, the
    sentence says which event added its agent, or that its cause has left the trace.
    """
    text = _describe_event(event, message or event.summary, reason)
    if not first:
        return text
    if _is_root(event):
        if event.kind == "start" and event.cause:
            return f"{text}; event {event.cause:,} added this agent"
        return text
    if event.cause is not None:
        return f"{text}; its cause, event {event.cause:,}, is no longer in the trace"
    return text


def _describe_event(event: TraceEvent, summary: str, reason: str) -> str:
    who, peer, summary = event.agent or "nobody", event.peer, summary.strip()
    if event.note:
        label = event_label(event)
        return f"{who}: {label} {summary}" if event.agent_id != NOBODY else f"{label}: {summary}"
    match event.kind:
        case "timer":
            return f"timer “{summary}” of {who} expires"
        case "start":
            return f"{who} starts"
        case "command":
            return f"command “{summary}”"
        case "deliver":
            return f"{who} receives {summary} from {peer}, sent {brief_duration(event.time - event.sent)} before"
        case "dropped" if event.agent_id == NOBODY:
            return f"{peer}'s {summary} is dropped, because its receiver is not an agent"
        case _:
            reason = reason or describe_fate(_UNDELIVERED.get(event.kind, "dropped"), who)
            return (
                f"{summary} from {peer} does not reach {who}: {reason}, "
                f"sent {brief_duration(event.time - event.sent)} before"
            )
