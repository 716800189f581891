"""The counters of a gossip run."""

from engine.declarations.counters import Count, Gauge, SampleSet

UPDATES = Count("updates")  # sent in messages, including redundant ones
DELIVERIES = Count("deliveries")  # new updates that agents have received from others
FALSIFIED_DELIVERIES = Count("falsified deliveries")
DELETIONS = Count("deletions")
DISTRUSTS = Count("distrusts")
SPREAD_TIME = SampleSet("time to spread")  # seconds until all live agents have a version or a later one

# The latest update that has reached all live agents, with `update_interval`
TIME_TO_ALL = Gauge("time to all")  # seconds
ROUNDS_TO_ALL = Gauge("rounds to all")
REACHED_ALL_AT = Gauge("reached all at")  # µs
