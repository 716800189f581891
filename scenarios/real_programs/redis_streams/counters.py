"""The counters of a run that watches Redis Streams. Snapshots in recordings store their names."""

from engine.declarations.counters import Count

ACKNOWLEDGED = Count("acknowledged")
ACKNOWLEDGED_BY = Count("acknowledged by")  # for each consumer
REMOVED_UNREAD = Count("removed unread")
OUTCOME_UNKNOWN = Count("outcome unknown")

# The reports about each stream and group, of which only the first become findings
REMOVALS_FROM = Count("removals from")
UNKNOWN_OUTCOMES_IN = Count("unknown outcomes in")
TRIMS_OF = Count("trims of")
