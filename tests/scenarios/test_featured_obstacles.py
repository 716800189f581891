"""The obstacles and patterns of `pbft`, `auction`, `pow` and `gossip`, as the menu opens them."""

import pytest

from engine.declarations.obstacles import Reach
from engine.declarations.stories import obstacle_of, stories_of
from engine.declarations.work import work_of
from engine.tools.explanation.reasons.evidence import RunEvidence
from tests.support.demos import recorded_demo

pytestmark = pytest.mark.integration

RUMOUR = {"protocol": "rumour", "update_interval": 0}
READINGS = 200


def run_with(name, script="", seed=1, **params):
    (sim,) = recorded_demo(name, seed, script.replace("; ", "\n"), **params)
    return sim


def readings(sim, start, end):
    """Yield the obstacle at even steps after `start`, until `end` (s)."""
    for step in range(1, READINGS + 1):
        sim.run(until=start + (end - start) * step / READINGS)
        yield obstacle_of(sim)
        assert sim.sample_error is None


@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize(
    ("name", "params", "end"),
    [("pbft", {}, 10), ("auction", {}, 40), ("pow", {}, 400), ("gossip", {}, 30), ("gossip", RUMOUR, 30)],
)
def test_a_healthy_run_has_no_obstacle(name, params, end, seed):
    sim = run_with(name, seed=seed, **params)
    assert obstacle_of(sim) is None and not any(readings(sim, 0, end))


@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize(
    ("name", "script", "end", "in_flight"),
    [
        ("pbft", "at 2s crash r0", 6, 0.25),
        ("pbft", "at 2s crash r1,r2", 6, 0.25),
        ("pbft", "at 2s partition r0 > r2,r3", 6, 0.25),
        ("pbft", "at 2s partition * > r0", 6, 0.25),
        ("pbft", "at 2s partition client | *", 6, 0.25),
        ("auction", "at 6s crash m-1", 15, 0),
        ("auction", "at 6s partition m-1 | *", 15, 0),
        ("auction", "at 6s partition m-1 > contractor", 15, 0),
        ("pow", "at 20s crash *; at 60s restart *", 100, 0),
    ],
)
def test_no_new_work_is_completed_behind_an_obstacle_to_all_work(name, script, end, in_flight, seed):
    sim, since, totals = run_with(name, script, seed), None, []
    for obstacle in readings(sim, 0, end):
        if obstacle is None or obstacle.reach is not Reach.ALL:
            since = None
        elif since is None:
            since = sim.seconds
            totals.append([])
        elif sim.seconds > since + in_flight:
            totals[-1].append(work_of(sim).done)
    assert any(len(done) > 5 for done in totals) and all(len(set(done)) <= 1 for done in totals)


@pytest.mark.parametrize(
    ("name", "params", "script", "start", "end", "reach", "words"),
    [
        ("pbft", {"rate": 0}, "at 2s crash r0", 2, 8, Reach.ALL, "No working primary"),
        ("pbft", {}, "at 2s partition r1 > *; at 3s crash r0", 6, 8, Reach.ALL, "No backup hears primary r1"),
        ("pbft", {}, "at 2s partition c-1 | *", 2, 8, Reach.SOME, "c-1 can reach no replica"),
        ("pbft", {}, "at 2s partition c-1 | r0", 2, 8, Reach.SLOWS, "miss the primary"),
        ("auction", {}, "at 6s crash c-02", 6, 30, Reach.SLOWS, "waits for c-02 until the bid deadline"),
        ("auction", {}, "at 6s latency 600ms", 6, 7, Reach.SOME, "round trip of 1.2 s exceeds the 0.85 s"),
        ("auction", {}, "at 6s crash m-1", 9, 12, Reach.SOME, "s-1 holds back"),
        ("pow", {}, "at 20s partition 50% | 50%", 20, 80, Reach.SOME, "No block can cross"),
        ("pow", {}, "at 30s loss 40%; at 60s crash miner-[1-4]", 70, 300, Reach.SLOWS, "4 miners are on"),
        ("gossip", {}, "at 2s partition a-05,a-06 | *", 7, 30, Reach.SOME, "2 agents cannot get"),
        ("gossip", {}, "at 3s freeze a-05", 7, 30, Reach.SOME, "a-05 cannot get"),
        ("gossip", RUMOUR, "at 0.1s partition a-05,a-06 | *; at 20s heal", 10, 40, Reach.SOME, "2 agents missed"),
    ],
)
def test_a_lasting_harm_is_an_obstacle_without_gaps(name, params, script, start, end, reach, words):
    sim = run_with(name, script, **params)
    for obstacle in readings(sim, start, end):
        assert obstacle.reach is reach and words in obstacle.texts()[0]
    assert list(obstacle.reason(RunEvidence(sim)))


@pytest.mark.parametrize(
    ("name", "script", "start", "end"),
    [
        ("pbft", "at 2s crash r0", 5, 10),
        ("pbft", "at 2s crash r3", 2, 6),
        ("auction", "at 6s crash c-02; at 12s restart *", 12, 20),
        ("auction", "at 6s crash m-1", 13, 20),
        ("pow", "at 20s partition 50% | 50%; at 60s heal", 60, 120),
        ("gossip", "at 6.9s crash a-01", 7, 20),
    ],
)
def test_a_fault_that_the_protocol_has_overcome_is_no_obstacle(name, script, start, end):
    assert not any(readings(run_with(name, script), start, end))


@pytest.mark.parametrize(
    ("name", "script", "end", "nouns"),
    [
        ("pbft", "at 2s loss 40%", 12, {"view change", "resent request"}),
        ("auction", "at 6s loss 40%", 40, {"lost lease", "repeated round"}),
    ],
)
def test_lasting_loss_repeats_the_patterns(name, script, end, nouns):
    faulty, healthy = run_with(name, script), run_with(name)
    for sim in (faulty, healthy):
        sim.run(until=end)
    patterns = stories_of(type(faulty.scenario)).patterns
    assert {one.noun for one in patterns if one.count(faulty) > one.count(healthy) + 2} == nouns


def test_a_lost_lease_is_not_failed_work_if_its_task_is_completed():
    sim = run_with("auction", "at 6s freeze m-1; at 12s thaw *", 20635)
    sim.run(until=30)
    assert sim.metrics()["leases_lost"] and not any(harm.count for harm in work_of(sim).harms)
