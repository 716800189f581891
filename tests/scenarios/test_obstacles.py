"""An obstacle of a smaller demo lasts from its fault to the repair, and has the reach that the work shows."""

import pytest

from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of, screen_time
from engine.declarations.work import work_of
from tests.support.told_stories import start_demo

MAX_SHORTEST_CELLS = 32
CASES = [
    ("blackboard", "crash board", Reach.ALL),
    ("blackboard", "partition controller | *", Reach.ALL),
    ("hierarchy", "crash root", Reach.ALL),
    ("hierarchy", "partition root > *", Reach.SOME),
    ("hybrid", "crash v1,v2", Reach.ALL),
    ("interop", "crash client", Reach.SOME),
    ("interop", "partition tools | *", Reach.SOME),
    ("knowledge", "crash a3", Reach.SOME),
    ("market", "crash maker", Reach.ALL),
    ("market", "partition b-1 | *", Reach.SOME),
    ("messaging", "partition a-01 | *", Reach.SOME),
    ("negotiation", "crash gpu", Reach.SOME),
    ("paxos", "crash a-1,a-2,a-3", Reach.ALL),
    ("quorum", "partition n1,c1 | *", Reach.SOME),
    ("scheduling", "partition scheduler | *", Reach.ALL),
    ("security", "crash broker", Reach.ALL),
    ("streams", "crash coordinator", Reach.SOME),
    ("voting", "crash chair", Reach.ALL),
    ("voting", "crash v-1,v-2,v-3,v-4", Reach.ALL),
    ("workflow", "crash orch", Reach.ALL),
    ("workflow", "crash service", Reach.ALL),
]


def watch(sim, seconds):
    """Play for these `seconds` on the screen, and yield the obstacle twice in each."""
    for _ in range(2 * seconds):
        sim.run_to(sim.now + screen_time(sim, 0.5))
        yield obstacle_of(sim)


@pytest.mark.integration
@pytest.mark.parametrize(("name", "fault", "reach"), CASES)
def test_an_obstacle_lasts_from_the_fault_to_its_repair(name, fault, reach):
    sim = start_demo(name, 1).sim
    assert not any(watch(sim, 5))
    sim.apply(fault)
    *_, obstacle = watch(sim, 4)  # the work that was in progress ends
    assert len(obstacle.texts()[-1]) <= MAX_SHORTEST_CELLS
    done = work_of(sim).done
    assert {one and one.reach for one in watch(sim, 8)} == {reach}
    assert reach < Reach.ALL or work_of(sim).done == done
    sim.apply("heal" if fault.startswith("partition") else "restart *")
    *_, obstacle = watch(sim, 8)
    assert obstacle is None and sim.sample_error is None
