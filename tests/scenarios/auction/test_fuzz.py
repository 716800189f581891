"""Under random commands, no agent crashes, no task is awarded twice at once, and checkpoints restore exactly."""

from typing import Any

import pytest

from engine.base.streams import Stream
from engine.runtime.events import MESSAGE, NUMBER
from engine.runtime.execution.matching import pending_messages
from engine.simulation import Simulation
from scenarios.auction.scenario import Auction
from scenarios.launch import launch
from tests.support.commands import try_command
from tests.support.invariants import violations

pytestmark = pytest.mark.integration

STEPS = 26
NUMERIC_FIELDS = ("amount", "price", "round", "term", "sent", "share", "cost", "lasts", "step", "called")
BREAKS_SAFETY = ("pretender", "greedy")  # on purpose
MODES = ["honest", *(one.name for one in Auction.misbehaviours if one.name not in BREAKS_SAFETY)]
SETTINGS: list[dict[str, Any]] = [
    {},
    {"managers": 2, "gap": 0.1, "bids": "shaded", "rule": "first-price"},
    {"rule": "english", "skills": 2},
    {"mode": "single-item", "bids": "adaptive", "rule": "first-price", "loss": 0.1},
    {"mode": "neighbours", "topology": "ring", "skills": 3, "gap": 0.1},
    {"mode": "neighbours", "topology": "small-world", "loss": 0.15},
    {"loss": 0.1, "lease": 1.0, "latency_model": "lognormal"},
]


def anything(sim: Simulation, draws: Stream, *, clocks: bool) -> str:
    """Some command, which may make no sense."""
    names = [sim.names[agent] for agent in sim.present()]
    one, other = draws.choice(names), draws.choice(names)
    commands = [
        f"crash {one}",
        f"crash {one}",
        f"restart {one}",
        "restart *",
        f"freeze {one}",
        "thaw *",
        "join 1",
        "join 1 manager",
        f"leave {one}",
        f"partition {one},{other} | *",
        f"partition 40% | {one}" if draws.chance(0.5) else f"partition {one} > {other}",
        "heal",
        "heal",
        f"slow {one} 3x",
        f"loss {draws.below(40)}%",
        f"duplicate {draws.below(40)}%",
        f"reorder {draws.below(40)}%",
        f"byzantine {one} {draws.choice(MODES)}",
        f"byzantine {one} honest",
        f"announce {one} {draws.between(1, 5)}",
        f"deviate {one} {draws.choice(['0.5', '2'])}",
        f"bidding {one} {draws.choice(['truthful', 'shaded', 'adaptive', 'equilibrium'])}",
    ]
    if clocks:
        commands += [f"skew {one} +2s", f"skew {one} -30%", f"skew {other} +30%", f"skew {one} -1s"]
    if in_flight := pending_messages(sim):
        event = draws.choice(in_flight)
        commands += [f"{verb} m{event[NUMBER]}" for verb in ("drop", "deliver", "duplicate")]
        fields = [name for name in NUMERIC_FIELDS if hasattr(event[MESSAGE], name)]
        if clocks and fields:  # and other nonsense
            value = draws.choice(["0", "-1", "3", "1e300", "0.5"])
            commands += [f"edit m{event[NUMBER]} {draws.choice(fields)}={value}"] * 6
    return draws.choice(commands)


def disturb(sim: Simulation, seed: int, *, clocks: bool = False) -> None:
    draws = Stream(seed, "fuzz")
    applied = 0
    for _ in range(STEPS):
        sim.run(events=draws.between(5, 60))
        applied += try_command(sim, anything(sim, draws, clocks=clocks))
    assert applied > STEPS / 3


def failures(sim: Simulation) -> list[str]:
    return [str(note.data.get("traceback", note.data)) for note in sim.trace.notes if note.kind == "failed"]


@pytest.mark.parametrize("which", range(len(SETTINGS)))
def test_no_disturbance_makes_an_agent_fail_or_doubles_an_award(which: int) -> None:
    for seed in range(3):
        sim = launch("auction", SETTINGS[which], seed)
        disturb(sim, 100 * which + seed)
        assert not failures(sim), failures(sim)[0]
        assert violations(sim).keys() <= {"every-task-ends"}
        sim.apply("heal")
        sim.apply("loss 0%")
        for agent in sim.present():
            for verb in ("thaw", "restart"):
                try_command(sim, f"{verb} {sim.names[agent]}")
            sim.apply(f"byzantine {sim.names[agent]} honest")
        sim.run(until=sim.seconds + 200)
        assert not failures(sim), failures(sim)[0]
        managed = sim.params.mode == "neighbours" or {"m-1", "s-1"} & {sim.names[one] for one in sim.present()}
        voters = [sim.names[one] for one in sim.present() if sim.names[one] in ("m-1", "s-1", "w-1")]
        if managed and (sim.params.mode == "neighbours" or len(voters) >= 2) and sim.params.managers == 1:
            assert violations(sim) == {}, (which, seed)


@pytest.mark.parametrize("which", range(len(SETTINGS)))
def test_clocks_that_jump_make_no_agent_fail(which: int) -> None:
    words: set[str] = set()
    for seed in range(3):
        sim = launch("auction", SETTINGS[which], seed)
        disturb(sim, 1000 + 100 * which + seed, clocks=True)
        sim.run(events=2000)
        assert not failures(sim), failures(sim)[0]
        words.update(" ".join(sim.user_commands).split())
    assert {"skew", "edit"} <= words


@pytest.mark.parametrize("which", range(len(SETTINGS)))
def test_a_restored_checkpoint_gives_the_same_result(which: int) -> None:
    for seed in range(2):
        straight = launch("auction", SETTINGS[which], seed)
        disturb(straight, 7 + seed)
        broken_off = launch("auction", SETTINGS[which], seed)
        disturb(broken_off, 7 + seed)
        saved = broken_off.checkpoint()
        broken_off.run(events=700)
        broken_off.restore(saved)
        straight.run(events=1500)
        broken_off.run(events=1500)
        assert straight.digest == broken_off.digest
        assert straight.metrics() == broken_off.metrics()
        fresh = launch("auction", SETTINGS[which], seed)
        fresh.restore(saved)
        fresh.run(events=1500)
        assert fresh.digest == straight.digest
