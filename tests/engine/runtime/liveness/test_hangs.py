"""A run that was cut short is compared state by state only if it makes no progress soon."""

import pytest

from engine.runtime.liveness import follow_up
from engine.runtime.liveness.hangs import confirmed_hang
from swarmscope import simulate
from tests.support.slow_and_stuck import Copy


@pytest.fixture
def samples(monkeypatch):
    """Collect the time of each sample of the agents' state."""
    times, state_marks = [], follow_up.state_marks
    monkeypatch.setattr(follow_up, "state_marks", lambda sim, *args: times.append(sim.now) or state_marks(sim, *args))
    return times


def test_a_run_that_is_about_to_progress_needs_no_sample_of_its_state(samples):
    sim = simulate("gossip", {"agents": 50}, seed=1, events=1)
    before = sim.events, sim.digest
    assert sim.invariant_checker.unmet_promises()
    assert (confirmed_hang(sim), samples) == ("", [])
    assert (sim.events, sim.digest) == before


def test_a_run_that_only_polls_is_followed_up(samples):
    sim = simulate(Copy, {"size": 5, "bug": "last-page", "backoff": 2}, seed=0, until=30)
    assert confirmed_hang(sim).endswith("does not help, so the run is stuck")
    assert samples
