"""Judges a run that has no control run, or whose control is behind. It says only what this run shows."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import NEVER
from engine.declarations.work import work_of
from engine.judge.faults import with_spans
from engine.judge.judge import Judge
from engine.judge.judgement import Scale
from engine.judge.readings import PairedReading
from engine.judge.verdict import Verdict
from engine.runtime.observers.work_trail import point_of

if TYPE_CHECKING:
    from engine.simulation import Simulation

MAX_READINGS_AT_ONCE = 200  # a few milliseconds; after a long jump, the next calls continue


def verdict_without_control(sim: Simulation) -> Verdict | None:
    """Return the verdict on the open fault period of `sim`.

    Return None without one, while the user holds a message, and while the judge is far behind the run.
    """
    log = sim.fault_log
    period = log.open_period
    if period is None or sim.holds.held or (work := work_of(sim)) is None:
        return None
    key = sim.restores, period.events
    if sim.view_cache.get(Judge, (None, None))[0] != key:
        scale = Scale.of(sim, work, has_control=False)
        sim.view_cache[Judge] = key, Judge(period.start.time, period.before.point, scale)
    judge: Judge = sim.view_cache[Judge][1]
    (faults,) = with_spans([[period]], log.spans.between(period.start.time, NEVER))
    limit = len(judge.states) + MAX_READINGS_AT_ONCE
    while (time := judge.next_time) < sim.now:
        if judge.is_full or len(judge.states) >= limit:
            return None
        point = log.trail.at(time) or judge.first
        judge.add(PairedReading(time, point, point), faults)
    point = point_of(sim, work)
    present = judge.preview(judge.states, PairedReading(sim.now, point, point), faults)
    return Verdict(faults, [*judge.states, present], work)
