"""Which settings of the network and the agents count as active faults."""

import pytest

from engine.runtime.observers.active_faults import built_in_faults
from tests.support.engine import puppet_run


def faults_after(*commands: str) -> set:
    sim = puppet_run(loss=0.1)
    for command in commands:
        sim.apply(command)
    return set(built_in_faults(sim))


@pytest.mark.parametrize(
    "command",
    [
        "skew p-1 +5%",
        "skew p-1 -1s",
        "slow p-1 0.5x",
        "freeze p-1",
        "byzantine p-1 liar",
        "loss 20%",
        "loss 20% p-1 > p-2",
        "latency 0s",
        "reorder 1%",
        "bandwidth 1kB/s",
    ],
)
def test_each_setting_is_one_fault(command: str) -> None:
    assert len(faults_after(command)) == 1


@pytest.mark.parametrize(
    "commands", [("loss 10%",), ("loss 5%",), ("crash p-1", "leave p-1"), ("slow p-1 2x", "leave p-1")]
)
def test_less_loss_and_an_agent_that_has_left_are_not_faults(commands: tuple[str, ...]) -> None:
    assert not faults_after(*commands)


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("loss 20%", "loss 30%"),
        ("loss 20%", "duplicate 20%"),
        ("loss 20% p-1 > p-2", "loss 20% p-2 > p-1"),
        ("slow p-1 2x", "slow p-1 3x"),
        ("byzantine p-1 liar", "byzantine p-1 mute"),
        ("crash p-1", "freeze p-1"),
    ],
)
def test_another_setting_or_value_is_another_fault(first: str, second: str) -> None:
    assert faults_after(first) != faults_after(second)
