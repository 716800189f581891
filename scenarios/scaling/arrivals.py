"""Measures the arrivals and the capacity, and tells the scenario's periodic spikes from a commanded one."""

from __future__ import annotations

from bisect import bisect_right
from copy import copy

from engine.base.duration import SECOND
from engine.simulation import Simulation
from engine.views.parts.lifelines import samples_since
from scenarios.scaling import cluster

ARRIVED_SERIES = "arrived_so_far"
RATE_WINDOW_US = 4 * SECOND


def measured_rate(sim: Simulation) -> tuple[float, int]:
    """Return the tasks per second that arrived in the last few whole seconds, and the length of that time in µs."""
    end = (sim.now - 1) // SECOND * SECOND
    times, _, values = samples_since(sim, end - RATE_WINDOW_US, (ARRIVED_SERIES,))
    last = bisect_right(times, end) - 1
    if last < 1:
        return 0.0, 0
    arrived, duration = values[ARRIVED_SERIES], times[last] - times[0]
    return (arrived[last] - arrived[0]) * SECOND / duration, duration


def capacity(sim: Simulation) -> float:
    """Return the mean number of tasks per second that the ready workers can finish."""
    speed = sum([vars(sim.agents[record.id])["speed"] for record in cluster.ready_workers(sim)])
    return float(speed / 1000 * sim.params.service_rate)


def format_rate(rate: float) -> str:
    return f"{round(rate, 1):,.10g}"


def has_periodic_spike(sim: Simulation, start: int, end: int) -> bool:
    """Return whether a spike of `arrivals=spike` covers any time from `start` to `end` (µs)."""
    params = sim.params
    if params.arrivals != "spike" or params.loop != "open" or params.spike_factor <= 1 or not params.arrival_rate:
        return False
    load = copy(cluster.clients(sim).load)
    load.spike(1000, 0)  # without the commanded spike
    step = max(1, round(params.spike_length * SECOND))
    times = (*range(start, min(end, start + round(params.spike_every * SECOND)), step), end)
    return any(load.rate(time) > params.arrival_rate for time in times)
