"""A memoized result is computed again whenever the state of the run may have changed."""

import pytest

from engine.views.memoize import memoize
from tests.support.engine import puppet, puppet_run

CHANGES = {
    "event": lambda sim: sim.step(),
    "message": lambda sim: sim.agent(0).ctx.send(1, "hi"),
    "note": lambda sim: sim.note(0, "remark"),
    "command": lambda sim: sim.apply("tell p-1 fame"),
    "time": lambda sim: sim.run(until=0.5),
}


@pytest.mark.parametrize("change", CHANGES)
def test_a_result_is_reused_until_the_run_changes(change):
    @memoize()
    def new_object(sim):
        return object()

    sim = puppet_run()
    sim.apply("drill p-1 1s")
    first = new_object(sim)
    assert new_object(sim) is first
    CHANGES[change](sim)
    assert new_object(sim) is not first


def test_another_branch_with_the_same_counts_gets_its_own_result():
    @memoize()
    def fame(sim):
        return [puppet(sim, agent).fame for agent in sim.present()]

    sim = puppet_run()
    checkpoint = sim.checkpoint()
    sim.apply("tell p-1 fame")
    assert fame(sim) == [1, 0, 0]
    sim.restore(checkpoint)
    sim.apply("tell p-2 fame")
    assert fame(sim) == [0, 1, 0]
