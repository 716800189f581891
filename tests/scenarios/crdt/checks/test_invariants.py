"""Each invariant of the CRDT scenario fails when the rule behind it is broken."""

import pytest

from scenarios.launch import launch
from tests.scenarios.crdt import planted
from tests.scenarios.crdt.support import each_sync, each_type
from tests.support.planted import Planted, with_fault


def failing(scenario, script, **params):
    sim = launch(scenario, {"rate": 0, **params}, 1, script)
    sim.run(until=5)
    assert not sim.failures
    return {one["name"] for one in sim.invariants() if not one["holds"]}


@pytest.mark.parametrize(
    ("bug", "params", "script", "invariant"),
    [
        (planted.SendsLatestDelta, {"sync": "delta"}, "add r1 a\nadd r1 b", "strong-convergence"),
        (
            planted.DeliversInFifoOrder,
            {"sync": "op", "interval": 3600},
            "latency 3s r1 > r3\nadd r1 a\nat 1s remove r2 a",
            "causal-delivery",
        ),
        (planted.VolatileClock, {}, "add r1 a\ncrash r1\nrestart r1\nadd r1 b", "unique-update-ids"),
        (planted.AssumesDelivery, {}, "loss 100%\nadd r1 a\nat 2s loss 0%", "eventual-delivery"),
    ],
)
def test_a_planted_bug_violates_its_invariant(bug, params, script, invariant):
    assert invariant in failing(with_fault(Planted("crdt", bug)), script, **params)
    assert not failing("crdt", script, **params)


@each_type
@each_sync
def test_a_replica_that_tampers_with_its_state_breaks_convergence(type_name, sync):
    assert failing("crdt", "byzantine r2 tamper", type=type_name, sync=sync) == {"strong-convergence"}
