"""Casper FFG matches its paper: the finality delay, the stall threshold, and accountable safety."""

import pytest

from tests.scenarios.hybrid.support import played
from tests.support.fidelity import agree, mean

SOURCE = "Buterin & Griffith 2017"
TRIALS = range(5)
pytestmark = pytest.mark.fidelity


@pytest.mark.parametrize("every", [2, 5, 10])
def test_finality_trails_the_tip_by_one_to_two_epochs(request: pytest.FixtureRequest, every: int) -> None:
    means, within = [], []
    for seed in TRIALS:
        sim = played(until=0, seed=seed, checkpoint_every=every, latency=0.0001, interval=10.0, blocks=10 * every)
        while not sim.over:
            sim.run(until=sim.seconds + 10)
            found = sim.metrics()
            if found["height"] >= every:
                within.append(float(every <= found["height"] - found["finalised_height"] <= 2 * every))
        means.append(found["finality_delay"])
    rows = [mean("blocks behind the tip", means, (3 * every - 1) / 2), mean("share of looks in K to 2K", within, 1)]
    agree(request, f"prompt votes, K={every}", rows)


@pytest.mark.parametrize(("validators", "silent"), [(4, 1), (4, 2), (9, 3), (9, 4)])
def test_more_than_a_third_of_silent_validators_stall_finality(
    request: pytest.FixtureRequest, validators: int, silent: int
) -> None:
    script = f"at 0s byzantine {silent} of validator silent"
    found = [played(script, 120, seed, validators=validators).metrics() for seed in TRIALS]
    assert all(result["height"] > 6 for result in found)
    finalised = [float(result["finalised_height"] > 0) for result in found]
    row = mean("share of runs that finalise", finalised, float(3 * silent <= validators))
    agree(request, f"{silent} of {validators} silent", [row])


@pytest.mark.parametrize(("each_side", "byzantine"), [(2, 2), (2, 3), (3, 2)])
def test_a_conflict_requires_a_third_of_the_stake_and_makes_it_slashable(
    request: pytest.FixtureRequest, each_side: int, byzantine: int
) -> None:
    honest, validators = 2 * each_side, 2 * each_side + byzantine
    script = f"""at 0s byzantine v[{honest + 1}-{validators}] votes-twice
        at 0s partition miner-[1-2],v[1-{each_side}] | miner-[3-4],v[{each_side + 1}-{honest}]"""
    found = [played(script, 250, seed, validators=validators).metrics() for seed in TRIALS]
    rows = [
        mean(
            "share of runs in conflict",
            [float(result["conflicting"] > 0) for result in found],
            int(3 * byzantine >= validators),
        ),
        mean("slashable stake", [result["slashable"] for result in found], byzantine / validators),
    ]
    agree(request, f"{byzantine} of {validators} vote on both sides of a cut", rows)
