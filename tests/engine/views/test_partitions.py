"""Views date each partition from its own start, in whichever order overlapping ones are healed."""

import pytest

from engine.base.duration import SECOND
from engine.views.messages.traffic import spacetime
from engine.views.partitions import partition_periods
from tests.support.demos import recorded_demo

pytestmark = pytest.mark.integration


def run_with_two_partitions(name, healed):
    """Cut off the third agent at 1 s and the fourth at 2 s. From 3 s on, heal one of `healed` each second."""
    sim = recorded_demo(name)[0]
    commands = [("partition", 2), ("partition", 3), *[("heal", agent) for agent in healed]]
    for time, (verb, agent) in enumerate(commands, 1):
        sim.run(until=time)
        sim.apply(f"{verb} {sim.names[agent]} | *")
    sim.run(until=4.5)
    return sim


@pytest.mark.parametrize(("healed", "oldest", "wall"), [((), 1, 2), ((2,), 2, 2), ((3,), 1, 1)])
def test_no_message_is_delivered_through_the_wall(healed, oldest, wall):
    sim = run_with_two_partitions("messaging", healed)
    (period,) = partition_periods(sim)
    assert (period.start, period.cuts_start, period.cuts) == (SECOND, oldest * SECOND, tuple(sim.network.cuts))
    diagram = spacetime(sim)
    assert diagram.cut == wall * SECOND
    above = {lane.id for lane in diagram.lanes if lane.group == diagram.lanes[0].group}
    crossing = [one for one in diagram.passages if (one.source in above) != (one.target in above)]
    assert crossing and all(one.fate != "arrived" for one in crossing if one.due > diagram.cut)


def test_a_partition_of_agents_without_a_lane_does_not_move_the_wall():
    assert spacetime(run_with_two_partitions("messaging", ()), [0, 1, 2]).cut == SECOND


@pytest.mark.parametrize("name", ["messaging", "finality"])
@pytest.mark.parametrize("healed", [(), (2,), (3,), (2, 3), (3, 2)])
def test_overlapping_partitions_are_shaded_as_one_period(name, healed):
    sim = run_with_two_partitions(name, healed)
    (period,) = sim.scenario.stage(sim).parts[0].outages
    assert (period.start, period.end) == (SECOND, 4 * SECOND if len(healed) == 2 else -1)


def test_a_later_partition_has_its_own_period():
    sim = run_with_two_partitions("messaging", (2, 3))
    sim.apply("partition a-01 | *")
    assert [period.end for period in partition_periods(sim)] == [4 * SECOND, -1]
    assert [period.start for period in partition_periods(sim, 4 * SECOND)] == [sim.now]
