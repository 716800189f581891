"""The data of sequence diagrams."""

from engine.views.messages.traffic import spacetime
from scenarios.launch import launch


def test_a_crashed_agent_stays_on_its_side_of_a_partition():
    sim = launch("raft", {}, 7, "at 100ms partition s1,s2 | *\nat 100ms crash s2,s4")
    sim.run(until=0.2)
    side = {lane.name: lane.group for lane in spacetime(sim).lanes}
    assert side["s1"] == side["s2"] != side["s3"] == side["s4"] == side["s5"]
