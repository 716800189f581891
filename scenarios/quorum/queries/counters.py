"""The counters of a quorum run."""

from engine.declarations.counters import Count, Gauge, SampleSet
from scenarios.quorum.protocol import notes
from scenarios.quorum.queries import observed

READS = Count("reads")
WRITES = Count("writes")  # including deletes
DELETES = Count("deletes")
TIMEOUTS = Count.of(notes.TimedOut)
FAILED_GETS = Count("failed gets")
FAILED_WRITES = Count("failed writes")
STALE_READS = Count.of(observed.StaleRead)
READS_BEHIND = Count("behind")  # per number of acknowledged writes that a get has missed
LATENCY = SampleSet("latency")  # seconds until an operation succeeds or times out
SUCCESS_LATENCY = SampleSet("latency of success")

SIBLINGS = Count("siblings")
CHANGES = Count("changes")  # events that may change which replicas disagree
ACTIVE_AT = Gauge("active at")  # µs; the latest operation, handoff or fault
