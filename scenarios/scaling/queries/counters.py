"""The counters of a scaling run."""

from engine.declarations.counters import Count, Gauge, Rate, SampleSet
from scenarios.scaling.protocol import notes
from scenarios.scaling.queries.run import ScalingRun


class TaskCount:
    """A total over the finished tasks. Those that arrived during the warm-up are counted separately."""

    def __init__(self, name: str) -> None:
        self.warmup, self.later = Count(f"early {name}"), Count(name)

    def add(self, sim: ScalingRun, amount: int = 1, *, is_warmup: bool) -> None:
        (self.warmup if is_warmup else self.later).add(sim, amount)

    def total(self, sim: ScalingRun) -> int:
        """Return the total of the whole run, including the warm-up."""
        return self.warmup.value(sim) + self.later.value(sim)


# Tasks
FINISHED = TaskCount("timed")
WAIT = TaskCount("wait")  # µs
SERVICE = TaskCount("service")  # µs
DELAYED = TaskCount("delayed")  # the tasks that had to wait
LONG_WAITS = TaskCount("long")  # those that waited for more than a second
WARMUP_WAITS = SampleSet("early wait")  # seconds
WAITS = SampleSet("wait")  # seconds, after the warm-up
DONE_RATE = Rate("done")
LATENCY = SampleSet("latency")  # seconds
RESPONSE = Count("response")  # µs, summed over the tasks that are done or lost
LOST = Count.of(notes.DeadLetter)
DUPLICATES = Count.of(notes.DuplicateResult)
OVERDUE_RETRIES = Count("overdue retries")
RETRIES_BY = Count("retry by")  # per manager
SHED_WITH_PRIORITY = Count("shed with priority")  # per priority

# Clients with a timeout
TIMEOUTS = Count.of(notes.TimedOut)
SUCCESSES = Count("succeeded")
SUCCESS_RATE = Rate("succeeded")

# The pool
SCALINGS = (Count.of(notes.Grows), Count.of(notes.Shrinks))
WORKER_LOSSES = (Count.of(notes.Suspected), Count.of(notes.Draining), Count.of(notes.Dead), Count.of(notes.Ejected))
RESENDS = Count.of(notes.Resent)
FALSE_SUSPICIONS = Count("false suspicions")  # of workers that are running and reachable
FALSE_DEATHS = Count("false deaths")  # likewise
ELAPSED = Gauge("elapsed")  # µs, when the pool last had no open task
COST = Gauge("cost")  # µs of worker time, at that moment
KILLS = Count("kills")
