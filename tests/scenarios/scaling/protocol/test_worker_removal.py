"""Properties of whole runs: a manager does not remove healthy workers in place of faulty ones."""

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from scenarios.launch import launch
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.params import DETECTORS, PER_WORKER_ROUTINGS
from tests.support.handlers import notes_of

pytestmark = pytest.mark.integration


@settings(max_examples=20, deadline=None)
@given(
    routing=st.sampled_from(["central", *PER_WORKER_ROUTINGS]),
    slowdown=st.integers(1, 3),
    loss=st.sampled_from([0, 5, 20]),
    kinds=st.integers(1, 2),
    seed=st.integers(0, 99),
)
@example(routing="predictive", slowdown=2, loss=0, kinds=1, seed=1)
@example(routing="predictive", slowdown=1, loss=5, kinds=1, seed=1)
def test_the_pace_of_a_worker_stays_between_normal_and_its_slowdown(routing, slowdown, loss, kinds, seed) -> None:
    params = {"policy": "fixed", "workers": 4, "spread": 4, "arrivals": "poisson", "arrival_rate": 7}
    script = f"at 1s slow w-1 {slowdown}x\nat 1s loss {loss}%\nat 2s submit 12"
    sim = launch("scaling", params | {"routing": routing, "kinds": kinds}, seed, script)
    coordinator = sim.agents[0]
    for second in range(2, 30):
        sim.run(until=second)
        for worker in coordinator.plans.values():
            assert 1000 <= worker.pace <= 1000 * (slowdown if worker.name == "w-1" else 1)
    assert "slow" not in [note.why for note in notes_of(coordinator, notes.Ejected)]


@settings(max_examples=25, deadline=None)
@given(
    crashed=st.sets(st.integers(1, 6), min_size=1, max_size=4),
    crash_ms=st.integers(4000, 7900),
    restart_ms=st.integers(8000, 12_000),
    detector=st.sampled_from(DETECTORS),
    seed=st.integers(0, 99),
)
@example(crashed={1, 2}, crash_ms=5000, restart_ms=8000, detector="phi", seed=1)
@example(crashed={1, 2}, crash_ms=7600, restart_ms=8000, detector="phi", seed=1)
def test_a_scale_down_after_a_restart_removes_crashed_workers_first(crashed, crash_ms, restart_ms, detector, seed):
    params = {"workers": 6, "arrivals": "steady", "arrival_rate": 0.5, "detector": detector}
    names = ",".join(f"w-{number}" for number in sorted(crashed))
    script = f"at {crash_ms}ms crash {names}\nat 7.5s crash coordinator\nat {restart_ms}ms restart coordinator"
    sim = launch("scaling", params, seed, script)
    sim.run(until=restart_ms / 1000 + 2.1)
    kept = {worker.id for worker in sim.agents[0].health.active_workers()}
    assert not kept & crashed or kept >= set(range(1, 7)) - crashed
