"""The totals of a run that a verdict compares."""

from __future__ import annotations

from engine.base.duration import NEVER
from engine.declarations.work import Harm, Work
from engine.runtime.liveness.stalls import StallSpan
from engine.runtime.observers.totals import totals_of
from tests.support.engine import puppet_run


def test_a_stall_that_had_ended_is_left_out_and_only_an_open_one_lasts() -> None:
    sim = puppet_run()
    sim.series.work = sim.series.work._replace(stalls=(StallSpan(0, 10), StallSpan(10, 11)))
    totals = totals_of(sim, 10)
    assert totals.stalls == (StallSpan(10, 11),) and not totals.is_stalled
    assert totals._replace(stalls=(*totals.stalls, StallSpan(11, NEVER))).is_stalled


def test_harm_that_originated_later_is_not_counted() -> None:
    work = Work("task", "done", 0, 0, harms=(Harm("task", "lost", 3, origins=(9, 10, 11)),))
    totals = totals_of(puppet_run(), 0)._replace(work=work)
    assert [totals.count_harms(time)["task", "lost"] for time in (10, NEVER)] == [2, 3]
