"""The data of the main view follows the partitions and their owners."""

from scenarios.streams import screen
from scenarios.streams.commentary import headlines
from tests.scenarios.streams.support import run


def owners(sim):
    return [(strip.previous_owner, strip.owner_name) for strip in screen.partitions(sim).strips]


def test_an_eager_rebalance_shows_unowned_partitions_and_then_the_move():
    sim = run("at 2s freeze c-03\nat 2s join\nat 3s thaw *", until=2.9)
    assert [owner for _, owner in owners(sim)] == ["", "", "", "", "c-03", "c-03"]
    assert next(headlines.headlines(sim)).texts[0] == "rebalancing: 3 of 4 joined; waiting for c-03"
    sim.run(until=4)
    assert owners(sim)[4:] == [("", "c-03"), ("c-03", "c-04")]
    assert [line.tone for line in headlines.headlines(sim)] == ["dim"]
    sim.run(until=8)
    assert owners(sim)[5] == ("", "c-04")


def test_the_strips_add_up_to_the_lag_and_the_losses():
    sim = run("at 1s partition orchestrator,b-1 | *", until=6, acks="1", process_time=1)
    strips = screen.partitions(sim).strips
    assert all(one.start <= one.committed <= one.processed <= one.end for one in strips)
    assert sum(one.end - one.committed for one in strips) == sim.metrics()["lag"]
    assert sum(one.lost for one in strips) == sim.metrics()["lost"] > 0
    assert [(one.leads, one.is_in_sync) for one in strips[0].replicas] == [(False, False), (True, True), (False, True)]


def test_the_details_of_a_partition_list_its_replicas_and_newest_records():
    sim = run("at 1s poison a", until=2, rate=0, partitions=1)
    lines = [text for text, _ in screen.detail(sim, "partition t0-0").lines]
    assert lines[0] == "read by c-01"
    assert "b-1: leader in epoch 0, end 1" in lines
    assert lines[-1] == "offset 0: a, schema v1, poison"
    assert screen.detail(sim, "partition t0-1") is None
