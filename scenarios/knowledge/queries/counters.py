"""The counters and gauges of a run."""

from engine.declarations.counters import Count, Gauge

REVISIONS = Count("revisions")  # changes to any agent's graph
MOST_ROUNDS = Gauge("rounds")  # of forward chaining, in one update
