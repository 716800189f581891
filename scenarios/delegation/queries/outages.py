"""Measures what each side does while an agent is down."""

from typing import NamedTuple

from engine.simulation import Simulation

_TABLE = "outage"
_START, _END = 0, 1  # its rows


class Reading(NamedTuple):
    """The tasks that a side's workers have `finished` by `time` (µs), and those that it has `reassigned`."""

    time: int
    finished: int
    reassigned: int


def record(sim: Simulation, reading: Reading, *, is_crash: bool) -> None:
    """Keep `reading` if this crash or restart starts or ends an outage, which lasts while any agent is down."""
    table = sim.meters.tables.setdefault(_TABLE, {})
    if is_crash and (_END in table or not table):
        table.clear()
        table[_START] = tuple(reading)
    elif not is_crash and table and not any(map(sim.lifecycle.is_down, sim.present())):
        table[_END] = tuple(reading)


def latest_outage(sim: Simulation) -> tuple[Reading, Reading] | None:
    """Return the readings at the start and the end of the latest outage, or None unless that has ended."""
    table = sim.meters.tables.get(_TABLE, {})
    return (Reading(*table[_START]), Reading(*table[_END])) if _END in table else None
