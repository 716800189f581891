"""The first stop that the engine writes for each fault and repair."""

import pytest

from tests.engine.runtime.stories.support import run
from tests.support.told_stories import start_demo

FAULTS = {
    "crash server-1": "The server server-1 crashed",
    "crash server-[23]": "server-2 and server-3 crashed",
    "freeze server-2": "server-2 froze, so its messages and timers had to wait",
    "leave server-2": "server-2 left the run",
    "partition server-2 | *": "server-2 was cut off from all other agents",
    "partition server-2 | server-3": "server-2 was cut off from server-3",
    "partition server-2 | server-3 | *": "The network split into 3 sides",
    "partition * > server-2": "Messages from all other agents to server-2 were blocked, in that direction only",
    "loss 2.5%": "The network began to lose 2.5% of the messages",
    "loss 100% server-2 - server-3": "The network began to lose all messages between server-2 and server-3",
    "duplicate 5% server-2 > server-3": "The network began to duplicate 5% of the messages from server-2 to server-3",
    "reorder 5% server-2 - *": "The network began to reorder 5% of the messages to and from server-2",
    "latency 2ms": "Messages began to take 0.002 s",
    "latency 0.1s..2s server-2 > *": "Messages from server-2 to all other agents began to take 0.1 s to 2 s",
    "bandwidth 64kB/s": "The messages were limited to 64,000 bytes/s on each link",
    "skew server-2 -250ms": "The clock of server-2 was set 0.25 s behind",
    "skew server-[23] +5%": "The clocks of server-2 and server-3 began to run 5% too fast",
    "slow server-2 10x": "server-2 became 10× slower",
}
REPAIRS = {
    ("crash server-2", "restart *"): "server-2 restarted",
    ("freeze server-[23]", "thaw *"): "server-2 and server-3 thawed, and could handle the messages that waited",
    ("partition server-2 | *", "heal"): "The network healed",
    ("loss 5%", "loss 0%"): "The message loss ended",
    ("skew server-2 +1s", "skew server-2 +0s"): "The clock of server-2 was corrected",
    ("slow server-2 4x; at 1s slow server-3 4x", "slow server-2 1x"): "The slowdown of server-2 ended",
    ("skew server-2 +1s; at 1s skew server-2 +5%", "skew server-2 +0s"): "The clock skew of server-2 ended",
    ("loss 5% server-1 - server-2; at 1s loss 5% server-3 - server-4", "loss 0% server-1 - server-2"): (
        "The message loss between server-1 and server-2 ended"
    ),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_is_described_from_its_record(fault):
    assert run(f"at 1s {fault}", 1.1).fault_log.stories.change.full_cause == FAULTS[fault]


@pytest.mark.parametrize(("fault", "repair"), REPAIRS)
def test_a_repair_is_described_from_its_record(fault, repair):
    change = run(f"at 1s {fault}; at 2s {repair}", 2.1).fault_log.stories.change
    assert change.is_repair and change.full_cause == REPAIRS[fault, repair]


@pytest.mark.parametrize("fault", FAULTS)
def test_an_agent_is_the_subject_if_the_sentence_begins_with_it_alone(fault):
    change = run(f"at 1s {fault}", 1.1).fault_log.stories.change
    assert change.has_subject(2) == (change.cause.startswith("server-2 ") and " and " not in change.cause)


def test_a_repair_names_the_loss_that_remains():
    driver = start_demo("messaging", 1, "at 1s loss 50%; at 2s loss 10%")
    driver.go_to_time(2_100_000)
    assert driver.sim.fault_log.stories.change.full_cause == "The message loss returned to 10%"
