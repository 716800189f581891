"""The counters and gauges of a run."""

from engine.declarations.counters import Count, Gauge
from scenarios.workflow.protocol import notes

FAILED = Count.of(notes.ExecutionFailed)
MAKESPAN = Gauge("makespan")  # seconds
EFFECTS = Count.of(notes.EffectApplied)
RETRIES = Count("retries")
COMPLETED = Count("completed")  # tasks
COMPLETED_BY = Count("completed by")  # for each worker

# For each state
VISITS = Count("entered")
LAST_VISIT = Gauge("entered")  # the index of its event
ERRORS = Count("errors")

# For each transition
MOVED = Count("moved")
CAUGHT = Count("caught")
