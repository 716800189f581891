"""Version 2 of gossip: longer answers are compatible with version 1, and checksums are not."""

import pytest

from swarmscope import simulate
from tests.support.compliance import breaches

PAIR = {"agents": 2, "mode": "pull"}  # a-01 has the update


def test_version_1_reads_the_answers_of_version_2() -> None:
    sim = simulate("gossip", params=PAIR, script="upgrade a-01 2", until=0)
    assert not [report for report in breaches(sim, 5) if "answer" in report]
    assert sim.metrics()["coverage"] == 1


def test_version_2_cannot_pull_from_version_1_until_that_is_upgraded() -> None:
    sim = simulate("gossip", params=PAIR, script="upgrade a-02 2\nat 10s upgrade a-01 2", until=0)
    [report] = breaches(sim, 9.9)
    assert report.startswith("a-02 sent checksum to a-01, but the receiver runs version 1")
    assert sim.metrics()["coverage"] == 0.5
    sim.run(15)
    assert sim.metrics()["coverage"] == 1


@pytest.mark.parametrize("timing", ["periodic", "rounds"])
@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
def test_version_2_converges_and_then_sends_no_updates(mode: str, timing: str) -> None:
    params = {"agents": 5, "mode": mode, "timing": timing, "rumours": 2}
    sim = simulate("gossip", params=params, script="upgrade * 2\nat 6s rumour a-03 hello", until=0)
    assert all("the receiver runs version 1" in report for report in breaches(sim, 25))
    before = sim.metrics()
    sim.run(30)
    assert before["coverage"] == 1
    assert sim.metrics()["updates_per_agent"] == before["updates_per_agent"]
