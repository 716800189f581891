"""Measures how long workers are busy. A scenario's observers call `start` and `stop`."""

from engine.declarations.counters import Count
from engine.simulation import Simulation

_SINCE = "busy since"  # the table of busy workers
_TOTAL = Count("busy time")  # µs


def busy_since(sim: Simulation) -> dict[int, tuple[int, ...]]:
    """Return a row for each busy worker: its start time in µs, followed by the `details` that `start` was given."""
    return sim.meters.tables.get(_SINCE, {})


def start(sim: Simulation, worker: int, *details: int) -> None:
    """Record that `worker` starts a task now."""
    sim.meters.tables.setdefault(_SINCE, {})[worker] = (sim.now, *details)


def stop(sim: Simulation, worker: int) -> tuple[int, ...] | None:
    """Record that `worker` stops now. Return its row of `busy_since`, or None if it was not busy."""
    row = busy_since(sim).pop(worker, None)
    if row is not None:
        _TOTAL.add(sim, sim.now - row[0])
    return row


def utilisation(sim: Simulation, workers: int, until: int) -> float | None:
    """Return the share of the time up to `until` (µs) in which the workers were busy, or None at the start."""
    busy, available = totals(sim, workers, until)
    return min(1.0, busy / available) if available > 0 else None


def totals(sim: Simulation, workers: int, until: int) -> tuple[int, int]:
    """Return the µs up to `until` that the workers were busy, and that they were available.

    `workers` is their initial number. Workers count from when they join until they leave, even while they are down.
    """
    lifecycle = sim.lifecycle
    departures = [time for agent, time in lifecycle.departures.items() if lifecycle.roles[agent] == "worker"]
    first_newcomer = lifecycle.roles.index("worker") + workers
    joined = [lifecycle.joined.get(agent, 0) for agent in range(first_newcomer, len(sim.agents))]
    available = workers * until
    available += sum(max(0, until - time) for time in joined) - sum(max(0, until - time) for time in departures)
    busy = _TOTAL.value(sim) + sum(max(0, until - row[0]) for row in busy_since(sim).values())
    return busy, available
