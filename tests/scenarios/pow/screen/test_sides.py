"""The sides of a partition and an attacker's published blocks, in Agents and Metrics."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.work import work_of
from scenarios.pow.screen.activities import activities
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration


def cut_off(script):
    driver = start_demo("pow", 17603, script)
    driver.go_to_time(60 * SECOND)
    return {driver.sim.names[agent] for agent, one in activities(driver.sim).items() if "cut off" in one.texts[0]}


def test_only_a_smaller_side_is_cut_off():
    assert cut_off("at 20s partition miner-[1-4] | *") == set()
    assert cut_off("at 20s partition miner-[1-2] | *") == {"miner-1", "miner-2"}


def test_the_count_of_blocks_does_not_fall_when_a_double_spend_starts():
    driver = start_demo("pow", 18180, "at 20s hashpower miner-8 0.8; at 36s double-spend miner-8 miner-1 2")
    counts = []
    for time in (36 * SECOND - 1, 36 * SECOND + 10_000):
        driver.go_to_time(time)
        counts.append(work_of(driver.sim).done)
    assert counts[0] == counts[1] > 0
