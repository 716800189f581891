"""The counters and gauges of a run."""

from engine.declarations.counters import Count, Gauge
from scenarios.security.protocol import notes

ANSWERED = Count.of(notes.Answered)
DENIED_TASKS = Count("denied tasks")
ACCESSES = Count("accesses")
OVERHEARD = Count.of(notes.Overheard)
FORGERIES_ACCEPTED = Count("forged accepted")
REPLAYS_ACCEPTED = Count("replays accepted")

# For each agent
DECISIONS_BY = Count("decisions by")
TAMPERED_BY = Count("tampered by")
ALARMS_ABOUT = Count("alarms about")

# Times in µs
LAST_ACTIVITY = Gauge("last activity")  # of the latest request, decision or attack
LAST_AUDIT = Gauge("last audit")
