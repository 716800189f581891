"""The counters and gauges of a run."""

from engine.declarations.counters import Count, Gauge

ENTRIES = Count("entries")
ENTRIES_BY = Count("entries by")  # for each source
BYZANTINE_ENTRIES = Count("Byzantine entries")
RETRACTED = Count("retracted entries")
ABANDONED = Count("abandoned")
SOLVED_AT = Gauge("solved at")  # seconds
IDENTIFIED = Count("identified")
IDENTIFIED_CORRECTLY = Count("identified correctly")
