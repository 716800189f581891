"""Finds in the trace the message that a note is about."""

from engine.runtime.events import MESSAGE, SENT, TARGET
from engine.simulation import Simulation


def last_sent[M](sim: Simulation, kind: type[M], target: int, *, before: int) -> M | None:
    """Return the latest message of this `kind` for `target` from `before` a time (µs), even if it was lost."""
    for _, event in sim.trace.ring.newest():
        if isinstance(message := event[MESSAGE], kind) and event[TARGET] == target and event[SENT] < before:
            return message
    return None
