"""Measures the arrivals and the capacity, and tells the scenario's periodic spikes from a commanded one."""

from copy import copy
from math import fsum
from typing import cast

from engine.base.duration import SECOND
from engine.protocols.workload import first_spike_time
from engine.runtime.observers.fault_kinds import NORMAL_SLOWNESS
from engine.runtime.observers.meters import TAIL_INTERVAL_US
from engine.runtime.tampering import misbehaviour_of
from scenarios.common.silence import can_exchange
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

ARRIVED = "arrived"
"""The key of the tasks that have arrived so far, in the tail of the series."""
SPIKE_FACTOR = 1.5  # a load of at least this multiple of the usual one is a spike
RATE_STEPS = 12  # of the tail, which is nearly four seconds
UPDATE_STEPS = 3  # a figure that changed at every step could not be read


def measured_rate(sim: ScalingRun) -> tuple[float, int]:
    """Return the tasks per second that arrived in the last few seconds, and the length of that time in µs."""
    tail = sim.series.tail
    last = len(tail) - 1 - (tail[-1][0] // TAIL_INTERVAL_US % UPDATE_STEPS if tail else 0)
    if last < 1:
        return 0.0, 0
    (start, _, before), (end, _, after) = tail[max(0, last - RATE_STEPS)], tail[last]
    return (after[ARRIVED] - before[ARRIVED]) * SECOND / (end - start), end - start


def capacity(sim: ScalingRun) -> float:
    """Return the mean number of tasks per second that the ready workers can finish."""
    speed = fsum([_present_speed(sim, cast("Worker", sim.agents[record.id])) for record in cluster.ready_workers(sim)])
    return speed / 1000 * sim.params.service_rate


def _present_speed(sim: ScalingRun, worker: Worker) -> float:
    """Return the speed (thousandths) at which `worker` delivers results, with its faults."""
    behaviour = misbehaviour_of(worker.mode, sim.scenario.misbehaviours)
    duration = behaviour.working(worker, "done", SECOND) if behaviour else SECOND
    if not duration or not can_exchange(sim, worker.id, worker.manager):
        return 0.0
    return worker.speed * SECOND / duration * NORMAL_SLOWNESS / worker.ctx.slowness


def format_rate(rate: float) -> str:
    return f"{round(rate, 1):,.10g}"


def largest_capacity(sim: ScalingRun) -> float:
    """Return an upper bound on the tasks per second that the largest pool can finish."""
    return float(sum(map(cluster.size_limit, cluster.managers(sim))) * sim.params.service_rate * sim.params.spread)


def exceeds_largest_pool(sim: ScalingRun) -> bool:
    """Return whether tasks arrive faster than the largest pool can finish them."""
    return bool(cluster.clients(sim).load.rate(sim.now) > largest_capacity(sim))


def has_commanded_spike(sim: ScalingRun) -> bool:
    """Return whether the command `spike` multiplies a known rate of arrivals at present."""
    params, clients = sim.params, cluster.clients(sim)
    has_rate = params.loop == "open" and params.arrivals != "trace" and params.arrival_rate and not clients.closed
    return bool(has_rate and clients.load.boost > 1000 and clients.load.boost_until > sim.now)


def next_periodic_spike(sim: ScalingRun) -> int:
    """Return when the next spike of `arrivals=spike` begins (µs), which may be now."""
    every = round(sim.params.spike_every * SECOND)
    return sim.now + (first_spike_time(every) - sim.now) % every


def has_periodic_spike(sim: ScalingRun, start: int, end: int) -> bool:
    """Return whether a spike of `arrivals=spike` covers any time from `start` to `end` (µs)."""
    params = sim.params
    if params.arrivals != "spike" or params.loop != "open" or params.spike_factor <= 1 or not params.arrival_rate:
        return False
    load = copy(cluster.clients(sim).load)
    load.spike(1000, 0)  # without the commanded spike
    step = max(1, round(params.spike_length * SECOND))
    times = (*range(start, min(end, start + round(params.spike_every * SECOND)), step), end)
    return any(load.rate(time) > params.arrival_rate for time in times)
