"""The counters of a messaging run."""

from engine.declarations.counters import Count, Rate, SampleSet
from scenarios.messaging.protocol import notes

SENT = Count.of(notes.Sent)
RETRIES = Count("retried")
DELIVERED = Count("delivered")
DELIVERY_RATE = Rate("delivered")
DUPLICATES = Count.of(notes.Duplicate)  # an observer adds the tasks that a second worker has run
EXPIRED = Count.of(notes.Expired)
DEAD_LETTERS = Count.of(notes.GivenUp)
CACHE_HITS = Count("remembered")
CACHE_MISSES = Count("asked")
LATENCY = SampleSet("latency")  # seconds until delivery, response or task completion
