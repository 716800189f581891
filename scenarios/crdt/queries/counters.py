"""The counters of a CRDT run."""

from engine.declarations.counters import Count
from scenarios.crdt.queries import observed

UPDATES = Count("updates")
CONFLICTS = Count("conflicts")
LOST_UPDATES = Count.of(observed.Lost)
BYTES_SENT = Count("bytes sent")
