"""The stops of the smaller demos are short history, so none can go false while the run moves on."""

import pytest

from tests.support.stop_rules import check_stop
from tests.support.told_stories import press_through, start_demo

NAMES = [
    *("blackboard", "crdt", "generals", "hierarchy", "hybrid", "interop", "knowledge", "market", "membership"),
    *("messaging", "negotiation", "paxos", "quorum", "scheduling", "security", "streams", "voting", "workflow"),
]
SEEDS = [pytest.param(seed, marks=pytest.mark.integration if seed == 1 else pytest.mark.slow) for seed in (1, 2, 3)]


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("name", NAMES)
def test_the_stops_of_the_suggested_faults_follow_the_rules(name, seed):
    stops = [arrival.told.stop for arrival in press_through(start_demo(name, seed))]
    assert stops
    for stop in stops:
        check_stop(stop)
