"""The formulas that the metrics are compared with.

With span b, depth d, order cost s, a constant latency L and work w, a fully parallel job takes d(bs + 2L) + w, and
needs 2(b + … + b^d) work messages.

A job is `work` × N seconds of work for N workers, of which the share p (`parallel_share`) is divided. Without delays,
the speedup is Amdahl's 1/((1 − p) + p/N), which is 6.4 for p = 0.9 and 16 workers. Gustafson's scaled speedup of 14.5
for the same values takes 0.9 as a share of the parallel run's time. That is `parallel_share=0.9931`.
"""

from collections.abc import Mapping
from typing import Any

from engine.declarations.theory import Theory, broken_premise, first_false_premise
from scenarios.hierarchy.protocol.layout import Layout
from scenarios.hierarchy.protocol.params import HierarchyParams
from scenarios.hierarchy.queries import counters
from scenarios.hierarchy.queries.run import HierarchyRun


def amdahl_speedup(parallel_share: float, workers: int) -> float:
    """Return 1/((1 − p) + p/N), the speedup without any overhead (Amdahl 1967)."""
    return 1 / ((1 - parallel_share) + parallel_share / workers)


def job_time(params: HierarchyParams) -> float:
    """Return the seconds that a job takes: the serial part, d(bs + 2L) for messages, and one worker's part."""
    serial = (1 - params.parallel_share) * params.work * int(params.span**params.depth)
    overhead = params.depth * (params.span * params.order_cost + 2 * params.latency)
    return serial + overhead + params.parallel_share * params.work


def theories(sim: HierarchyRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the theoretical values by metric. In an endless run, they cover the jobs that are done."""
    params = sim.params
    if params.tasks:
        return {}
    layout = Layout(params.span, params.depth)
    jobs = params.jobs or max(1, counters.JOBS.value(sim))
    # Amdahl's law is an upper bound, so it also holds with delays and faults.
    amdahl = Theory(amdahl_speedup(params.parallel_share, layout.workers))
    has_equal_starts = not params.order_cost and not params.latency
    uncounted = broken_premise(sim.disturbed) or first_false_premise(
        {"messages are lost": not params.loss, "siblings share tasks": params.subtasks == 1 or has_equal_starts}
    )
    untimed = uncounted or first_false_premise(
        {"delays vary": params.latency_model == "constant" or not params.latency}
    )
    return {
        "speedup": Theory(withheld="workers have joined") if len(sim.agents) > layout.size else amdahl,
        "work_messages": Theory(withheld=uncounted) if uncounted else Theory(2 * (layout.size - 1) * jobs),
        "makespan": Theory(withheld=untimed) if untimed else Theory(jobs * job_time(params)),
        "job_time": Theory(withheld=untimed) if untimed else Theory(job_time(params)),
    }
