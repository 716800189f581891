"""Checks that Raft's obstacles hold exactly while the work is held up, and what its patterns count."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from scenarios.raft.commentary.obstacles import PATTERNS
from scenarios.raft.queries.counters import ANSWERED, leaders_by_term
from tests.support.stop_facts import numbers_in
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration

MAX_SHORTEST_CELLS = 30


def reaches(driver, start_s, end_s):
    """Return the reach of the worst obstacle at every 10 ms, and check its wordings."""
    found = []
    for time in range(round(start_s * SECOND), round(end_s * SECOND), 10 * MILLISECOND):
        driver.go_to_time(time)
        obstacle = obstacle_of(driver.sim)
        assert driver.sim.sample_error is None
        found.append(obstacle.reach if obstacle else Reach.NONE)
        if obstacle:
            widths = [len(text) for text in obstacle.texts()]
            assert widths == sorted(widths, reverse=True) and widths[-1] <= MAX_SHORTEST_CELLS
    return found


@pytest.mark.parametrize(
    ("fault", "params"),
    [
        ("", {}),
        ("crash 2 of state:follower", {}),
        ("partition s2 | *", {}),
        ("partition * > s2", {"prevote": True}),
        ("partition * > s2", {"check_quorum": True}),
    ],
    ids=str,
)
def test_a_cluster_that_serves_its_running_clients_has_no_obstacle(fault, params):
    assert set(reaches(start_demo("raft", 101, fault and f"at 0.7s {fault}", **params), 0.6, 2)) == {Reach.NONE}


@pytest.mark.parametrize("fault", ["crash leader", "freeze leader", "partition leader | *"])
def test_an_election_ends_the_obstacle(fault):
    found = reaches(start_demo("raft", 101, f"at 0.7s {fault}"), 0.71, 2)
    assert found == sorted(found, reverse=True) and (found[0], found[-1]) == (Reach.ALL, Reach.NONE)


@pytest.mark.parametrize(
    "fault",
    [
        "crash 3 of server",
        "crash server",
        "crash client",
        "partition * > leader",
        "partition client | *",
        "latency 400ms",
    ],
)
def test_no_request_is_answered_during_an_obstacle_to_all_work(fault):
    driver = start_demo("raft", 101, f"at 0.7s {fault}")
    driver.go_to_time(round(1.2 * SECOND))
    answered = ANSWERED.value(driver.sim)
    assert set(reaches(driver, 1.2, 3)) == {Reach.ALL} and ANSWERED.value(driver.sim) == answered


@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("partition c-1 | *", "heal"),
        ("partition c-1 > *", "heal"),
        ("partition * > c-1", "heal"),
        ("crash c-1", "restart *"),
        ("freeze c-1", "thaw *"),
    ],
)
def test_a_client_that_is_cut_off_or_stopped_is_an_obstacle_until_the_repair(fault, repair):
    driver = start_demo("raft", 7, f"at 0.6s {fault}; at 1.5s {repair}")
    assert set(reaches(driver, 0.61, 1.5)) == {Reach.SOME}
    assert obstacle_of(driver.sim).agents == (driver.sim.ids["c-1"],)
    assert set(reaches(driver, 1.51, 2)) == {Reach.NONE}


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_server_that_forces_elections_is_an_obstacle_without_gaps(seed):
    driver = start_demo("raft", seed, "at 1s partition * > 1 of state:follower")
    assert set(reaches(driver, 1.01, 6)) == {Reach.SLOWS, Reach.ALL}
    assert PATTERNS[0].count(driver.sim) > 5


def test_the_elections_of_an_isolated_server_are_no_pattern():
    driver = start_demo("raft", 101, "at 0.7s partition s2 | *")
    driver.go_to_time(3 * SECOND)
    assert len(leaders_by_term(driver.sim)) > 5 and [one.count(driver.sim) for one in PATTERNS] == [0, 1]


def test_failed_elections_are_counted_and_replace_a_leader_that_cannot_commit():
    driver = start_demo("raft", 63094, "at 0.3s loss 40%; at 0.6s partition s1,s2 | *")
    assert set(reaches(driver, 0.61, 1.5)) == {Reach.ALL}
    new_leaders, elections = [pattern.count(driver.sim) for pattern in PATTERNS]
    assert new_leaders == 0 and elections == len(leaders_by_term(driver.sim)) > 3
    assert numbers_in(obstacle_of(driver.sim).texts()[-1]) == [elections - 2]
