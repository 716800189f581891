"""The counters of a run of `scheduling`."""

from engine.declarations.counters import Count, Gauge

DONE = Count("done")
LATE = Count("late")  # done after their deadline
REBALANCED = Count("rebalanced")
EXTRA_TASKS = Count("extra tasks")  # numbers the tasks that commands add
WORK_MESSAGES = Count("work messages")
RUNS = Count("runs")  # numbers the bars of the Gantt chart
BUSY = Count("busy")  # per worker: the µs of its runs that have ended
COST = Gauge("cost")  # price times µs, over the runs that have ended
LAST_COMPLETION = Gauge("last completion")  # µs
MAX_RESPONSE = Gauge("max response")  # µs
