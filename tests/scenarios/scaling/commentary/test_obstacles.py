"""The obstacles and patterns of a scaling run."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from scenarios.scaling.commentary.obstacles import PATTERNS

MAX_SHORTEST_CELLS = 30


def demo(script: str = "", **params) -> Simulation:
    return launch("scaling", with_preset(find("scaling"), DEMO, params), 1, script)


def reaches(sim: Simulation, start: int, end: int) -> set[Reach]:
    """Return the reach of the worst obstacle at each half second from `start` until just before `end` (s)."""
    found = set()
    for half_seconds in range(2 * start, 2 * end):
        sim.run_to(half_seconds * SECOND // 2 + 1)
        obstacle = obstacle_of(sim)
        assert obstacle is None or len(obstacle.texts()[-1]) <= MAX_SHORTEST_CELLS
        found.add(obstacle.reach if obstacle else Reach.NONE)
    assert sim.sample_error is None
    return found


@pytest.mark.parametrize(
    "params",
    [{}, {"max_workers": 3}, {"teams": 2}, {"latency": 0.5}, {"workers": 0, "min_workers": 0, "arrival_rate": 0.05}],
    ids=str,
)
def test_a_healthy_run_has_no_obstacle(params: dict) -> None:
    assert reaches(demo(**params), 0, 70) == {Reach.NONE}


@pytest.mark.parametrize(
    ("fault", "repair", "reach"),
    [
        ("crash coordinator", "restart *", Reach.ALL),
        ("freeze clients", "thaw *", Reach.ALL),
        ("partition coordinator | *", "heal", Reach.ALL),
        ("partition * > coordinator", "heal", Reach.ALL),
        ("partition clients > *", "heal", Reach.ALL),
        ("freeze w-1,w-2,w-3", "thaw *", Reach.ALL),
        ("latency 500ms", "latency default", Reach.NONE),
        ("partition w-1,w-2 | *", "heal", Reach.NONE),
    ],
)
def test_an_obstacle_lasts_from_the_fault_to_its_repair(fault: str, repair: str, reach: Reach) -> None:
    sim = demo(f"at 2s {fault}\nat 6s {repair}", policy="fixed")
    assert reaches(sim, 2, 6) == {reach}
    assert reaches(sim, 8, 12) == {Reach.NONE}


@pytest.mark.parametrize(("params", "reach"), [({}, Reach.SOME), ({"policy": "fixed"}, Reach.SLOWS)], ids=str)
def test_a_full_pool_is_an_obstacle_until_the_overload_ends(params: dict, reach: Reach) -> None:
    sim = demo("at 2s spike x10 for 40s", **params)
    assert reaches(sim, 20, 42) == {reach}
    assert reaches(sim, 42, 50) == {Reach.NONE}


@pytest.mark.parametrize(("fault", "is_repeated"), [("loss 60%", True), ("crash w-1,w-2", False)])
def test_the_patterns_count_lost_messages_and_not_real_failures(fault: str, is_repeated: bool) -> None:
    sim = demo(f"at 2s {fault}")
    sim.run_to(90 * SECOND)
    assert [bool(pattern.count(sim)) for pattern in PATTERNS] == [is_repeated] * len(PATTERNS)
