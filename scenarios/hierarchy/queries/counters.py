"""The counters of a run of `hierarchy`."""

from engine.declarations.counters import Count, Gauge

DONE = Count("done")  # tasks
LATE = Count("late")  # tasks that were done after their deadline
REASSIGNED = Count("reassigned")
WORK_MESSAGES = Count("work messages")
JOBS = Count("jobs")  # finished
JOB_WORK = Count("job work")  # the µs that one worker would need for the finished jobs
JOB_TIME = Count("job time")  # the µs that they took
LAST_JOB_END = Gauge("last job end")  # µs
