"""When waiting work counts as a stall. The recent window is ten seconds long, and slides every second."""

import pytest

from engine.base.duration import NEVER, SECOND
from engine.declarations.work import Work
from engine.runtime.liveness import stalls
from engine.runtime.liveness.stalls import next_reading_time, stall_of, take_reading
from tests.support.engine import puppet_run


@pytest.fixture
def read(monkeypatch):
    """Return a function that runs to an event at `second`, and takes a reading of the given work there."""

    def read(sim, second, done, waiting, longest_gap=0.0):
        monkeypatch.setattr(stalls, "work_of", lambda sim: Work("job", "done", done, waiting, longest_gap))
        sim.agents[0].ctx.set_timer("tick", second * SECOND - sim.now)
        sim.run_to(second * SECOND)
        sim.series.work = take_reading(sim)
        return sim.series.work

    return read


@pytest.mark.parametrize(
    ("latency", "longest_gap", "limit"),
    [(0.001, 0, 10), (0.5, 0, 20), (0.001, 30, 30)],
    ids=["window", "slow network", "declared gap"],
)
def test_a_run_is_stalled_only_after_work_has_waited_for_longer_than_is_normal(read, latency, longest_gap, limit):
    sim = puppet_run(latency=latency)
    read(sim, 1, 0, 1, longest_gap)
    read(sim, 1 + limit, 0, 1, longest_gap)
    assert stall_of(sim) is None
    read(sim, 2 + limit, 0, 1, longest_gap)
    assert stall_of(sim) is not None


@pytest.mark.parametrize(("waiting", "is_stalled"), [(0, False), (None, True)])
def test_an_empty_queue_never_stalls_but_work_without_a_queue_does(read, waiting, is_stalled):
    sim = puppet_run()
    for second in (1, 20):
        read(sim, second, 0, waiting)
    assert (stall_of(sim) is not None) == is_stalled


def test_a_stall_is_measured_from_the_first_waiting_work(read):
    sim = puppet_run()
    for second, waiting in ((2, 0), (5, 1), (20, 1)):
        read(sim, second, 1, waiting)
    assert stall_of(sim).duration == 15 * SECOND


@pytest.mark.parametrize(("done", "waiting"), [(2, 1), (1, 0)])
def test_a_stall_ends_with_a_completion_or_when_the_work_goes_away(read, done, waiting):
    sim = puppet_run()
    for second in (2, 19):
        read(sim, second, 1, 1)
    assert stall_of(sim) is not None
    read(sim, 20, done, waiting)
    assert stall_of(sim) is None


@pytest.mark.parametrize("has_fault", [False, True])
def test_only_a_wait_before_the_first_fault_shows_what_is_normal(read, has_fault):
    sim = puppet_run()
    if has_fault:
        sim.apply("crash p-3")
    for second, done in ((1, 0), (9, 1), (25, 1)):  # a wait of 8 s, and then one of twice that
        read(sim, second, done, 1)
    assert (stall_of(sim) is not None) == has_fault


def test_an_invariant_is_pending_since_the_first_reading_that_found_it_so(read):
    sim = puppet_run()
    assert [read(sim, second, 0, 0).unmet_since for second in (1, 2)] == [SECOND, SECOND]
    sim.agents[0].fame = 1
    assert read(sim, 3, 0, 0).unmet_since == NEVER


def test_a_reading_is_due_only_at_the_end_of_a_step_with_an_event(read):
    sim = puppet_run()
    assert next_reading_time(sim) == SECOND - 1
    read(sim, 1, 0, 0)
    assert next_reading_time(sim) == NEVER
    sim.agents[0].ctx.set_timer("tick", 4 * SECOND + SECOND // 2)
    assert next_reading_time(sim) == 6 * SECOND - 1
