"""The notes of a run that watches Redis Streams."""

from engine.base.plural import plural
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.notes import AnomalyNote, Note

FATAL_DELIVERIES = 999_999_999
"""Stands for the delivery count that XNACK FATAL sets, which has too many digits for a command."""


def describe_delivery(deliveries: int) -> str:
    """Return a text such as `delivery 2`."""
    return "delivery after XNACK FATAL" if deliveries >= FATAL_DELIVERIES else f"delivery {deliveries:,}"


class WorkerStarts(Note):
    event_text = "{who} starts its program."
    tone = "dim"


class WorkerExited(Note):
    how: str
    event_text = "{who} {how}."
    tone = "bad"

    display = NoteDisplay(Field("status", "how the program ended", "how"))


class Connected(Note):
    address: str
    event_text = "Connected to Redis at {address}."
    tone = "good"


class Disconnected(Note):
    reason: str
    event_text = "Lost the connection to Redis: {reason}."
    key_event = "✕ lost the connection to Redis"
    tone = "bad"


class Reclaimed(Note):
    stream: str
    entry: str
    previous: str
    event_text = "{who} reclaimed {stream} {entry} from {previous}."
    key_event = "↻ {who} reclaimed {entry}"
    tone = "accent"


class Redelivered(Note):
    stream: str
    entry: str
    deliveries: int
    tone = "warn"

    def get_event_text(self) -> str:
        return f"{{who}} got {{stream}} {{entry}} again ({describe_delivery(self.deliveries)})."


class Nacked(Note):
    stream: str
    entry: str
    event_text = "{stream} {entry} was released with XNACK, and is pending until a consumer claims it."
    tone = "warn"


class Stuck(AnomalyNote):
    stream: str
    entry: str
    consumer: str  # empty after XNACK
    idle: str

    def get_event_text(self) -> str:
        cause = "{consumer} has not acknowledged it" if self.consumer else "no consumer has claimed it"
        return f"{{stream}} {{entry}} is stuck: {cause} for {{idle}}."

    def get_key_event(self) -> str:
        return "! {entry} is stuck on {consumer}" if self.consumer else "! {entry} is stuck without a consumer"


class RemovedUnread(AnomalyNote):
    stream: str
    group: str
    count: int
    is_inferred: bool  # only in older recordings
    is_group_destroyed: bool = False  # the stream may still have the entries
    key_event = "✗ {stream} lost unread entries"

    display = NoteDisplay(
        Field("entries", "the entries that the group never read", "count"),
        Field("inferred", "the removal was not observed directly", "is_inferred"),
        hidden=("is_group_destroyed",),
    )

    def get_event_text(self) -> str:
        if self.is_group_destroyed:
            return f"The group {{group}} was destroyed before it read {plural(self.count, 'entry')} of {{stream}}."
        entries = f"{plural(self.count, 'entry')} of {{stream}} {'was' if self.count == 1 else 'were'} removed"
        sentence = f"{entries} before the group {{group}} read {'it' if self.count == 1 else 'them'}"
        return sentence + (" (inferred: the removal and a read came between two polls)." if self.is_inferred else ".")


class TrimmedPending(AnomalyNote):
    stream: str
    group: str
    count: int
    key_event = "✗ {stream} may have lost pending entries"

    def get_event_text(self) -> str:
        return (
            f"Trimming removed {plural(self.count, 'entry')} of {{stream}} that the group {{group}} had not "
            "acknowledged at the previous poll. That is harmless if a worker trims what it has just acknowledged. "
            "Otherwise the entry cannot be reclaimed, so its work is possibly lost."
        )


class OutcomeUnknown(Note):
    stream: str
    group: str
    count: int
    tone = "warn"

    def get_event_text(self) -> str:
        return (
            f"Polling cannot tell whether the group {{group}} acknowledged or lost {plural(self.count, 'entry')} "
            "of {stream}."
        )


class Released(Note):
    stream: str
    entry: str
    consumer: str  # empty after XNACK
    tone = "warn"

    def get_event_text(self) -> str:
        owner = " on {consumer}" if self.consumer else ""
        return f"{{stream}} {{entry}} is no longer pending{owner} after a deletion. It does not count as acknowledged."


class StreamDeleted(Note):
    stream: str
    event_text = "The stream {stream} was deleted."
    tone = "warn"
