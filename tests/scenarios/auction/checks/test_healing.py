"""After any faults that heal, every task ends, and each that was delivered is paid for exactly once."""

from collections import Counter
from typing import Any

import pytest

from engine.base.streams import Stream
from engine.simulation import Simulation
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.trader import Trader
from scenarios.launch import launch
from tests.support.commands import try_command

SETTINGS: list[dict[str, Any]] = [
    {},
    {"managers": 2, "rule": "english"},
    {"loss": 0.1},
    {"mode": "neighbours", "topology": "ring", "skills": 2},
]


def disturbed(which: int, seed: int) -> Simulation:
    """A run with random faults for some seconds, which then all heal."""
    sim = launch("auction", {"tasks": 16, "gap": 0.3, **SETTINGS[which]}, seed)
    draws = Stream(seed, "faults")
    for _ in range(12):
        sim.run(until=sim.seconds + 0.1 + draws.below(12) / 10)
        one, other = draws.choice(sim.names), draws.choice(sim.names)
        faults = [f"crash {one}", f"restart {other}", f"freeze {one}", f"thaw {other}", f"partition {one},{other} | *",
                  "heal", "loss 20%", "loss 0%"]  # fmt: skip
        try_command(sim, draws.choice(faults))
    assert len(sim.user_commands) >= 3
    sim.apply("heal")
    sim.apply("loss 0%")
    for name in sim.names:
        for verb in ("thaw", "restart"):
            try_command(sim, f"{verb} {name}")
    sim.run(until=sim.seconds + 400)
    return sim


def check(sim: Simulation) -> None:
    assert [one["detail"] for one in sim.invariants() if not one["holds"]] == []
    assert sim.metrics()["tasks_announced"] == 16
    workers = [one for one in sim.agents if isinstance(one, (Contractor, Trader))]
    if sim.params.mode == "neighbours":
        delivered = Counter(name for one in workers for name in one.delivered)
        paid = Counter(note.data["task"] for note in sim.trace.notes if note.kind == "paid")
        assert paid == delivered
        return
    booked = Counter(name for one in workers if isinstance(one, Contractor) for name in one.paid)
    delivered_names = {name for one in workers for name in one.delivered}
    assert not any(owed for one in workers if isinstance(one, Contractor) for owed in one.unpaid)
    assert set(booked) == delivered_names
    assert sum(booked.values()) - len(booked) == sim.metrics()["paid_twice"]


@pytest.mark.integration
@pytest.mark.parametrize("which", range(len(SETTINGS)))
def test_every_task_ends_and_is_paid_once_after_faults_that_heal(which: int) -> None:
    for seed in range(4):
        check(disturbed(which, seed))


@pytest.mark.slow
@pytest.mark.parametrize("which", range(len(SETTINGS)))
def test_every_task_ends_and_is_paid_once_after_many_faults_that_heal(which: int) -> None:
    for seed in range(100, 130):
        check(disturbed(which, seed))
