"""Version 2 of messaging: repeated acks are compatible with version 1, and frames are not."""

import pytest

from engine.runtime.events import MESSAGE, NUMBER
from scenarios.messaging.protocol.messages import Frame
from swarmscope import simulate
from tests.support.compliance import breaches

QUIET = {"agents": 2, "rate": 0}


def test_version_1_reads_the_acks_of_version_2() -> None:
    sim = simulate("messaging", params=QUIET, script="upgrade a-02 2\nat 1s tell a-01 a-02 hello", until=0)
    assert breaches(sim, 10) == []
    assert (sim.metrics()["delivered"], sim.metrics()["transmissions"]) == (1, 1)


def test_a_frame_is_retried_until_its_receiver_is_upgraded() -> None:
    script = "upgrade a-01 2\nat 1s tell a-01 a-02 hello\nat 5s upgrade a-02 2"
    sim = simulate("messaging", params=QUIET, script=script, until=0)
    [report] = breaches(sim, 4.9)
    assert report.startswith("a-01 sent frame to a-02, but the receiver runs version 1")
    assert sim.metrics()["delivered"] == 0
    assert "unreadable by v1" in repr(sim.scenario.stage(sim))
    sim.run(20)
    assert (sim.metrics()["delivered"], sim.metrics()["dead_lettered"]) == (1, 0)


def test_a_corrupt_frame_is_dropped_and_retried() -> None:
    sim = simulate("messaging", params=QUIET, script="upgrade * 2\nat 5s tell a-01 a-02 hello", until=5.001)
    [frame] = [event for event in sim.calendar if isinstance(event[MESSAGE], Frame)]
    sim.apply(f"edit m{frame[NUMBER]} checksum=1")
    sim.run(10)
    assert (sim.metrics()["delivered"], sim.metrics()["transmissions"]) == (1, 2)


@pytest.mark.integration
def test_repeated_acks_avoid_duplicates() -> None:
    params = {"agents": 2, "rate": 20, "loss": 0.2}
    old, new = (simulate("messaging", params=params, script=script, until=20) for script in ("", "upgrade * 2"))
    assert new.metrics()["duplicates"] < old.metrics()["duplicates"] / 4


@pytest.mark.integration
@pytest.mark.parametrize(
    "mode",
    [
        {"steps": True},
        {"batch": 3, "pool": 1},
        *({"pattern": one} for one in ("request", "pubsub", "broadcast", "queue")),
    ],
    ids=str,
)
def test_a_complete_upgrade_loses_nothing(mode: dict[str, object]) -> None:
    params = {"agents": 3, "rate": 0.5, "delivery": "exactly-once", **mode}
    sim = simulate("messaging", params=params, script="at 2s upgrade * 2", until=0)
    assert all("the receiver runs version 1" in report for report in breaches(sim, 50))
    assert sim.metrics()["dead_lettered"] == 0
    assert all(one["holds"] for one in sim.invariants()) and not sim.failures
