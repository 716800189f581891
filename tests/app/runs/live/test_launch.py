"""The drivers that sessions start."""

import pytest

from app.runs.live.launch import start_session
from app.runs.live.replays import open_replay_session
from tests.support.app import Clock
from tests.support.paths import RELEASES


@pytest.mark.parametrize("scenario", ["gossip", "finality"])  # one run, and two side by side
def test_a_replay_times_its_seeks_with_the_clock_of_its_driver(scenario):
    clock = Clock()
    driver = start_session(open_replay_session(str(RELEASES / f"5c32c1de/recordings/{scenario}-plain.swarm")), clock)
    assert {history.clock for history in driver.runs.histories} == {clock}
