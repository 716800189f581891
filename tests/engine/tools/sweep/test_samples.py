"""The summaries of a sweep keep every point, and their intervals have the coverage that they claim."""

from random import Random

import pytest

from engine.tools.sweep.plan import make_plan
from engine.tools.sweep.samples import Samples, SweepMetric
from tests.engine.tools.sweep.support import Params, sample_sweep

GRID = {"mode": "push,pull", "heat": "0..8:9"}
SWEEPS = 400  # the standard error of a coverage of 95% is then 1.1 points


def test_a_point_at_which_no_run_has_a_value_is_kept():
    samples = sample_sweep({"heat": "0..4:3"}, 2, lambda seed, heat: heat if heat > 2 * seed else None)
    rows = [(point.params["heat"], point.runs, point.missing, point.estimate is None) for point in samples.summaries()]
    assert rows == [(0, 0, 2, True), (2, 1, 1, False), (4, 2, 0, False)]


def test_a_point_that_has_not_run_yet_is_kept():
    samples = Samples(make_plan(Params, {"heat": "1,2"}, 1), SweepMetric("speed"))
    samples.add({"params": {"heat": 2.0}, "seed": 0, "metrics": {"speed": 7}, "theory": {}})
    assert [(point.params["heat"], point.runs, point.missing) for point in samples.summaries()] == [
        (1, 0, 0),
        (2, 1, 0),
    ]


def test_pairing_cancels_the_noise_of_a_seed():
    [comparison] = sample_sweep(GRID, 4, lambda seed, mode, heat: 10 * seed + heat + (mode == "pull")).comparisons()
    difference = comparison.difference
    assert (difference.value, difference.low, difference.high, difference.runs, comparison.pairs) == (1, 1, 1, 4, 36)


def test_a_comparison_counts_the_pairs_that_it_omits():
    samples = sample_sweep({"mode": "push,pull"}, 5, lambda seed, mode: None if mode == "pull" and seed < 2 else seed)
    assert [(comparison.pairs, comparison.missing) for comparison in samples.comparisons()] == [(3, 2)]


def coverage(seeds, outcome, truth, estimate_of):
    """Return the share of simulated sweeps whose interval contains `truth`.

    A seed decides a run's luck, a number from 0 to 1, whatever its `heat`, as it does for a parameter of little effect.
    """
    random = Random(1)
    hits = 0
    for _ in range(SWEEPS):
        luck = {(seed, mode): random.random() for seed in range(seeds) for mode in ("push", "pull")}
        samples = sample_sweep(GRID, seeds, lambda seed, mode, heat, luck=luck: outcome(luck[seed, mode], mode, heat))
        estimate = estimate_of(samples)
        hits += estimate.low <= truth <= estimate.high
    return hits / SWEEPS


def difference(samples):
    return samples.comparisons()[0].difference


def pooled(samples):
    return samples.summaries(["mode"])[0].estimate


def duration(luck, mode, heat):
    return luck + heat / 100 + (mode == "pull")


def fails(luck, mode, heat):
    return luck < (0.15 if mode == "pull" else 0.05)


@pytest.mark.integration
@pytest.mark.parametrize("seeds", [5, 10])
@pytest.mark.parametrize(("truth", "estimate_of"), [(1.0, difference), (0.54, pooled)])
def test_the_interval_of_a_mean_has_its_coverage(seeds, truth, estimate_of):
    assert 0.91 <= coverage(seeds, duration, truth, estimate_of) <= 0.98


@pytest.mark.integration
@pytest.mark.parametrize("seeds", [5, 10])
@pytest.mark.parametrize(("truth", "estimate_of"), [(0.1, difference), (0.05, pooled)])
def test_the_interval_of_a_rare_outcome_has_at_least_its_coverage(seeds, truth, estimate_of):
    assert coverage(seeds, fails, truth, estimate_of) >= 0.9
