"""Measures what each side does while an agent is down, and compares the sides afterwards."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.stories import screen_time
from engine.runtime.observers.story_log import ENDING_DISPLAY_TIME_S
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


def has_just_recovered(runs: Sequence[Simulation]) -> bool:
    """Return whether an outage of either side has just ended, and no fault is active."""
    ends = [outage[_END].time for outage in map(_outage, runs) if outage]
    is_recent = bool(ends) and runs[0].now - max(ends) < screen_time(runs[0], ENDING_DISPLAY_TIME_S)
    return is_recent and not any(run.fault_log.spans.active() for run in runs)


def comparison(runs: Sequence[Simulation]) -> tuple[str, ...]:
    """Return the texts that compare the latest outage of the sides; none unless both had it at the same time."""
    first, second = map(_outage, runs)
    if first is None or second is None or [one.time for one in first] != [one.time for one in second]:
        return ()
    central, hierarchy = (
        Reading(*[max(0, after - before) for before, after in zip(*outage, strict=True)]) for outage in (first, second)
    )
    full = (
        f"In the outage of {format_span(central.time)}, the central side finished {plural(central.finished, 'task')}, "
        f"and the hierarchy {hierarchy.finished:,}"
    )
    brief = f"Tasks done in the outage: central {central.finished:,}, hierarchy {hierarchy.finished:,}"
    if not central.reassigned:  # The hierarchy also moves tasks without a fault, to share the work.
        return full, brief
    moved = f"; reassigned: {central.reassigned:,} and {hierarchy.reassigned:,}"
    return full + moved, brief + moved, brief


def _outage(sim: Simulation) -> tuple[Reading, Reading] | None:
    """Return the readings at the start and the end of the latest outage, or None unless that has ended."""
    table = sim.meters.tables.get(_TABLE, {})
    return (Reading(*table[_START]), Reading(*table[_END])) if _END in table else None
