"""The story "How it works" of every demo that declares one."""

import pytest

from engine.base.duration import NEVER
from engine.declarations.normal_case import MAX_PROBLEM_CELLS, MAX_STOP_CELLS, normal_case_of, wordings_of
from engine.declarations.responses import MAX_STOPS
from engine.declarations.stories import screen_time
from engine.views.framing import Framer
from tests.support.demos import recorded_demo
from tests.support.normal_case import DEMOS, run_to_next_stop, tell
from tests.support.stop_rules import check_stop
from widgets.kit.text import wrap

pytestmark = [pytest.mark.integration, pytest.mark.parametrize("name", DEMOS)]

STOP_COLUMNS = 75  # of 80, after the stop's number


@pytest.mark.parametrize(("seed", "start_s"), [(1, 0), (7, 3.3), (23, 17)])
def test_the_story_finishes_keeps_the_rules_and_changes_no_digest(name, seed, start_s):
    sim, untold = recorded_demo(name, seed)[0], recorded_demo(name, seed)[0]
    start = screen_time(sim, start_s)
    sim.run_to(start, NEVER)
    stops = tell(sim)
    assert sim.sample_error is None
    assert 3 <= len(stops) <= MAX_STOPS
    assert stops[0].time == start
    assert stops[-1].is_last
    assert not stops[-1].is_missed
    for told in stops:
        check_stop(told.stop)
        assert len(told.stop.text) <= MAX_STOP_CELLS
        assert len(wrap(told.stop.text, STOP_COLUMNS)) <= 2
    untold.run_to(sim.now, NEVER)
    assert sim.digest == untold.digest


def test_a_rewind_shows_each_stop_with_the_same_picture(name):
    sim = recorded_demo(name, 5)[0]
    log = sim.fault_log.normal_case
    sim.run_to(screen_time(sim, 2), NEVER)
    before = sim.checkpoint()

    def shown():
        return Framer(sim).status_text().stop, repr(Framer(sim).main_view())  # a chart may have NaN

    log.begin()
    first_pass = {sim.now: shown()}
    while run_to_next_stop(sim):
        first_pass[sim.now] = shown()
    for time, expected in reversed(first_pass.items()):
        sim.restore(before)
        sim.run_to(time, NEVER)
        assert expected[0] is not None
        assert shown() == expected


def test_the_problem_and_the_status_fit_80_columns(name):
    sim = recorded_demo(name, 5)[0]
    sim.run_to(screen_time(sim, 10), NEVER)
    normal_case = normal_case_of(sim)
    assert len(wordings_of(normal_case.problem, sim)[-1]) <= MAX_PROBLEM_CELLS
    assert len(Framer(sim).status_text().live.texts[-1]) <= 77
