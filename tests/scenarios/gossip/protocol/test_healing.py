"""After all faults heal, every live agent receives every update that a live agent holds."""

from typing import Any

import pytest

from engine.base.streams import Stream
from engine.runtime.topology.topology import TOPOLOGIES
from engine.simulation import Simulation
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.launch import launch
from tests.support.commands import try_command

SEEDS = 60
CONVERGENCE_TIMEOUT_S = 200.0  # seconds after the heal
FAULTS = (
    "crash 1", "crash 20%", "restart *", "restart 1", "join 1", "join 2", "leave 1", "leave 1", "leave 1", "freeze 1",
    "freeze 2", "thaw *", "loss 40%", "loss 100%", "loss 0%", "heal", "partition a-0[1-4] | a-0[5-9],a-1*",
    "partition a-01 | a-0[2-9],a-1*", "partition a-0[1-3] > a-0[4-9]", "duplicate 20%", "reorder 30%", "latency 2s",
    "slow 1 5x", "skew 1 +1h", "skew 1 -1h", "skew 1 +5%", "skew 1 -20%", "byzantine 1 silent", "byzantine 1 honest",
)  # fmt: skip
HEALED = (
    "heal", "loss 0%", "latency 25ms..75ms", "duplicate 0%", "reorder 0%", "thaw *", "slow * 1x", "byzantine * honest",
)  # fmt: skip


def after_many_faults(seed: int) -> Simulation:
    draws = Stream(seed, "faults")
    params: dict[str, Any] = {
        "agents": draws.between(6, 12),
        "topology": draws.choice(sorted(TOPOLOGIES)),
        "mode": draws.choice(["push", "pull", "push-pull"]),
        "timing": draws.choice(["rounds", "periodic", "poisson"]),
        "partner": draws.choice(["other", "any"]),
        "fanout": draws.between(1, 2),
        "rumours": draws.below(3),
    }
    sim = launch("gossip", params, seed)
    for number in range(draws.between(5, 30)):
        sim.run_to(sim.now + draws.choice([0, 10_000, 300_000, 1_000_000, 3_000_000]))
        live = [one for one in sim.alive() if isinstance(one, Gossiper)]
        if draws.below(4) or not live:
            try_command(sim, draws.choice(FAULTS))
            continue
        publisher = draws.choice(live)
        new = not publisher.facts or draws.below(3)
        try_command(
            sim,
            f"rumour {publisher.name} news"
            if new
            else f"update {publisher.name} {draws.choice([*publisher.facts])} {number}",
        )
    assert sim.user_commands
    for command in HEALED:
        try_command(sim, command)
    if draws.below(2):
        try_command(sim, "restart *")
    return sim


def lacking(sim: Simulation) -> str:
    """Describe a live agent that lacks an update held by a reachable agent, or return an empty string."""
    reach = sim.reachability()
    live = [one for one in sim.alive() if isinstance(one, Gossiper)]
    for one in live:
        cut = set(reach.cut_from(one.id))
        for other in live:
            for entry in one.facts.values() if other.id not in cut else ():
                if entry.newer_than(other.facts.get(entry.key)):
                    return f"{other.name} lacks {entry.key} of {one.name}"
    return ""


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(SEEDS))
def test_agents_converge_after_all_faults_heal(seed: int) -> None:
    sim = after_many_faults(seed)
    end = sim.seconds + CONVERGENCE_TIMEOUT_S
    while lacking(sim) and sim.seconds < end:
        sim.run(until=sim.seconds + 10)
    assert not lacking(sim)
    assert not [note for note in sim.trace.notes if note.kind == "failed"]
