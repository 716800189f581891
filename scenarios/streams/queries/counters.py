"""The counters, gauges and distributions of a run."""

from engine.declarations.counters import Count, Gauge, Rate, SampleSet
from scenarios.streams.protocol import notes

# Commands and results
CONSUMED = Count("consumed")
CONSUMED_RATE = Rate("consumed")
LATENCY = SampleSet("latency")
DUPLICATES = Count("duplicates")
DEAD_LETTERS = Count.of(notes.DeadLettered)
RESULTS_READ = Count("results")

# Records that are gone
LOST = Count("lost")
LOST_IN = Count("lost in")  # for each partition
NEXT_LOSS_CHECK = Gauge("next loss check")  # µs
EXPIRED = Count("expired")
FURTHEST_OFFSET_IN = Gauge("furthest offset in")  # for each partition

# Rebalances
MOVED = Count("moved")
REVOKED = Count("revoked")
GROUP_SIZE = Gauge("group size")
EXPECTED_MOVES = Count("expected moves")
EXPECTED_REVOCATIONS = Count("expected revocations")
