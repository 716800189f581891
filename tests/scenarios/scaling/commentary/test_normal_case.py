"""Checks the story "How it works" of a worker pool against its autoscaler."""

import pytest

from engine.base.duration import NEVER, SECOND
from scenarios.scaling.protocol import notes
from scenarios.scaling.screen import subject, views
from tests.support.normal_case import tell
from tests.support.stop_rules import check_stop
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration


def told_from(seconds, seed=7, **params):
    sim = start_demo("scaling", seed, **params).sim
    sim.run_to(seconds * SECOND, NEVER)
    stops = tell(sim)
    for told in stops:
        check_stop(told.stop)
    assert sim.sample_error is None and not stops[-1].is_missed
    return sim, stops


def decisions(stops):
    return [told.stop.note for told in stops if told.stop.note]


@pytest.mark.parametrize(
    "params", [{}, {"policy": "queue-length"}, {"policy": "predictive"}, {"policy": "budget"}, {"teams": 2}]
)
def test_the_pool_grows_in_the_spike_and_shrinks_after_it(params):
    _, stops = told_from(3, **params)
    up, down = decisions(stops)
    assert isinstance(up.data, notes.Grows) and isinstance(down.data, notes.Shrinks)
    assert up.time < 14.5 * SECOND < down.time and len(stops) == 6


def test_a_request_during_a_spike_follows_and_marks_the_next_one():
    sim, stops = told_from(8)
    [marked] = [one for one in views.timelines(sim).periods if one.tone == subject.SUBJECT_TONE]
    assert 49.5 * SECOND <= marked.start < stops[1].time < marked.end <= 59.5 * SECOND


@pytest.mark.parametrize("params", [{"policy": "fixed"}, {"policy": "fixed", "workers": 2}, {"stabilisation": 300.0}])
def test_a_pool_that_cannot_shrink_ends_the_story_by_the_following_spike(params):
    _, stops = told_from(3, **params)
    assert stops[-1].time < 51 * SECOND and not any(isinstance(one.data, notes.Shrinks) for one in decisions(stops))


@pytest.mark.parametrize("params", [{"arrivals": "poisson"}, {"spike_factor": 1.0}, {"loop": "closed"}])
def test_a_load_without_a_spike_has_no_story(params):
    assert not start_demo("scaling", 1, **params).sim.fault_log.normal_case.is_available
