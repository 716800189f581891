"""The notes that observers record about stale reads, siblings and resurrected values."""

from scenarios.common.key_events import Recurring


class StaleRead(Recurring):
    key: str
    event_text = "{who} got a stale result for {key}: a newer write had already been acknowledged."
    key_event = "≠ stale read by {who}"
    tone = "bad"


class Conflict(Recurring):
    key: str
    values: str
    event_text = "Concurrent writes to {key} are kept as siblings: {values}."
    key_event = "Ψ siblings"
    tone = "warn"


class Resurrected(Recurring):
    key: str
    value: str
    event_text = "The deleted value {value} of {key} is back at {who}: its tombstone was purged too early."
    key_event = "↺ deleted value is back"
    tone = "bad"
