"""Correct replicas never disagree with at most f Byzantine replicas, whatever other faults occur."""

import random
from typing import Any

import pytest

from engine.runtime.events import IN_FLIGHT
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.scenario import Pbft
from tests.scenarios.pbft.support import RECOVERY_COMMANDS, try_command

pytestmark = pytest.mark.integration

REPLICA_MODES = [one.name for one in Pbft.misbehaviours if one.name != "two-faced"]
NEED_AUTHENTICATION = ("validity", "true-answers", "linearizable")  # a forger violates these without authentication


def random_params(seed: int) -> dict[str, Any]:
    """Return random parameters for `seed`."""
    rng = random.Random(f"params {seed}")
    return {
        "f": rng.choice([1, 1, 1, 2]),
        "clients": rng.choice([1, 2, 4]),
        "requests": 0,
        "rate": rng.choice([1, 3]),
        "checkpoint_interval": rng.choice([0, 1, 3, 10]),
        "batch": rng.choice([1, 1, 4]),
        "authentication": rng.choice(["none", "mac", "mac", "signature"]),
        "timeout": rng.choice([0.5, 1.0]),
        "latency": rng.choice([0.01, 0.05]),
        "latency_model": rng.choice(["constant", "uniform", "lognormal"]),
        "loss": rng.choice([0, 0, 0.02, 0.1]),
    }


def random_fault(rng: random.Random, n: int, byzantine: list[int]) -> str:
    """Return a random command that starts or ends a fault."""
    target = f"r{rng.randrange(n)}"
    half = rng.sample(range(n), n // 2)
    rest = [number for number in range(n) if number not in half]
    sides = " | ".join(",".join(f"r{number}" for number in side) for side in (half, rest))
    kinds = {
        f"crash {target}": 15,
        "restart *": 20,
        f"partition {sides}": 10,
        "heal": 15,
        f"byzantine r{rng.choice(byzantine)} {rng.choice(REPLICA_MODES)}": 5,
        "byzantine c-1 two-faced": 2,
        f"freeze {target}": 5,
        "thaw *": 10,
        f"skew {target} +{rng.choice([5, 50])}%": 3,
        f"slow {target} {rng.choice([1, 3])}x": 5,
        "duplicate 20%": 3,
        "reorder 30%": 3,
        f"join {rng.choice(['replica', 'client'])}": 2,
        "loss 20%": 3,
        "loss 0%": 3,
    }
    return rng.choices(list(kinds), list(kinds.values()))[0]


def run_with_random_faults(seed: int, steps: int = 20) -> Simulation:
    """Return a run with f Byzantine replicas after `steps` random fault commands."""
    params = random_params(seed)
    rng = random.Random(f"faults {seed}")
    sim = launch("pbft", params, seed)
    n = 3 * params["f"] + 1
    byzantine = rng.sample(range(n), params["f"])
    for faulty in byzantine:
        sim.apply(f"byzantine r{faulty} {rng.choice(REPLICA_MODES)}")
    for _ in range(steps):
        sim.run(until=sim.seconds + rng.choice([0.2, 0.7, 1.5, 3.0]))
        try_command(sim, random_fault(rng, n, byzantine))
    return sim


def problems(sim: Simulation, quiet: float = 30.0) -> list[str]:
    """End the faults, run for `quiet` seconds, and list the failures, violations and unanswered clients."""
    accepts_forgeries = sim.params.authentication == "none" and any("forger" in text for text in sim.commands)
    for command in RECOVERY_COMMANDS:
        try_command(sim, command)
    clients = [
        one
        for one in sim.agents
        if isinstance(one, Client) and one.id not in sim.lifecycle.misbehaved and one.pending is not None
    ]
    before = [one.completed for one in clients]
    sim.run(until=sim.seconds + quiet)
    errors = [note.data["traceback"] for note in sim.trace.notes if note.kind == "failed"]
    errors += [
        f"{name}: {one.detail}" for name, one in sim.invariant_checker.broken.items() if name not in NEED_AUTHENTICATION
    ]
    if not accepts_forgeries:
        errors += [one.detail for name, one in sim.invariant_checker.broken.items() if name in NEED_AUTHENTICATION]
        late = [one.name for one, count in zip(clients, before, strict=True) if one.completed == count]
        errors += [f"{name} was not answered" for name in late]
    return errors


@pytest.mark.parametrize("seed", range(8))
def test_correct_replicas_agree_and_recover_when_faults_stop(seed: int) -> None:
    assert problems(run_with_random_faults(seed)) == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(100, 130))
def test_correct_replicas_agree_with_many_seeds(seed: int) -> None:
    assert problems(run_with_random_faults(seed)) == []


EDGE_VALUES = (-1, 0, 1, 2, 3, 7, 100, 10**9, 10**20)


def tamper(sim: Simulation, rng: random.Random) -> None:
    """Edit, drop, duplicate or deliver one message in flight."""
    in_flight = [event for event in sim.calendar if event[4] in IN_FLIGHT]
    if not in_flight:
        return
    event = rng.choice(in_flight)
    message = f"m{event[1]}"
    fields = [name for name in event[5].__struct_fields__ if type(getattr(event[5], name)) is int]
    if rng.random() < 0.7 and fields:
        try_command(sim, f"edit {message} {rng.choice(fields)}={rng.choice(EDGE_VALUES)}")
    else:
        try_command(sim, f"{rng.choice(['drop', 'deliver', 'duplicate'])} {message}")


@pytest.mark.parametrize("authentication", ["none", "mac"])
@pytest.mark.parametrize("seed", range(4))
def test_no_integer_in_a_message_makes_an_agent_fail(seed: int, authentication: str) -> None:
    rng = random.Random(f"messages {seed}")
    sim = launch("pbft", {"requests": 0, "rate": 4, "authentication": authentication, "checkpoint_interval": 5}, seed)
    sim.apply(f"byzantine r{rng.randrange(4)} {rng.choice(REPLICA_MODES)}")
    for _ in range(150):
        sim.run(until=sim.seconds + 0.1 * rng.random())
        tamper(sim, rng)
        if rng.random() < 0.05:
            try_command(sim, random_fault(rng, 4, [0]))
    assert not [note.data["traceback"] for note in sim.trace.notes if note.kind == "failed"]
    if authentication == "mac":
        assert sim.metrics()["rejected_messages"] > 10
    sim.scenario.stage(sim)


def states(sim: Simulation) -> list[dict[str, str]]:
    """Return every agent's attributes as text."""
    return [
        {name: str(vars(value) if hasattr(value, "__dict__") else value) for name, value in one.state().items()}
        | ({"ledger": one.bank.ledger.digest().hex()} if isinstance(one, Replica) else {})
        for one in sim.agents
    ]


@pytest.mark.parametrize("seed", range(3))
def test_a_run_with_faults_continues_identically_from_a_checkpoint(seed: int) -> None:
    sim = run_with_random_faults(seed, steps=12)
    checkpoint = sim.checkpoint()
    sim.run(until=sim.seconds + 5)
    restored = launch("pbft", random_params(seed), seed)
    restored.restore(checkpoint)
    restored.run(until=sim.seconds)
    assert restored.digest == sim.digest
    assert restored.metrics() == sim.metrics()
    assert states(restored) == states(sim)
