"""The gossip models match published values, exact Markov chains and closed forms."""

import math
import statistics
from bisect import bisect_left
from itertools import islice, pairwise

import pytest

from engine.base.duration import SECOND
from scenarios.gossip.checks import theory
from swarmscope import simulate
from tests.scenarios.gossip.support import STEPS, exact_rounds

MODES = ("push", "pull", "push-pull")


@pytest.mark.parametrize(("mode", "published"), [("push", 18.04), ("pull", 13.77), ("push-pull", 9.15)])
def test_rounds_for_a_thousand_agents_match_the_published_values(mode: str, published: float) -> None:
    assert theory.mean_rounds_to_all(1000, mode) == pytest.approx(published, abs=0.03)


@pytest.mark.parametrize("n", [2, 3, 5, 20, 48, 60, 80])
@pytest.mark.parametrize("mode", STEPS)
def test_rounds_match_the_exact_markov_chain(mode: str, n: int) -> None:
    assert theory.mean_rounds_to_all(n, mode) == pytest.approx(exact_rounds(n, mode)[0], abs=0.05)


@pytest.mark.integration
@pytest.mark.parametrize("mode", MODES)
def test_rounds_grow_with_the_agents_and_shrink_with_the_fanout(mode: str) -> None:
    by_size = [theory.mean_rounds_to_all(n, mode) for n in (2, 10, 100, 1000, 10_000)]
    assert by_size == sorted(by_size) and by_size[0] == pytest.approx(1.0)
    by_fanout = [theory.mean_rounds_to_all(1000, mode, fanout) for fanout in (1, 2, 5, 20, 100)]
    assert by_fanout == sorted(by_fanout, reverse=True) and by_fanout[-1] > 1.99


def test_loss_adds_rounds() -> None:
    assert theory.mean_rounds_to_all(2, "push", loss=0.5) == pytest.approx(2.0, abs=1e-4)
    assert theory.mean_rounds_to_all(2, "pull", loss=0.5) == pytest.approx(4.0, abs=1e-4), "two messages must arrive"
    assert theory.mean_rounds_to_all(2, "push-pull", loss=0.5) == pytest.approx(1 / 0.625, abs=1e-4)
    assert math.isinf(theory.mean_rounds_to_all(2, "push", loss=1.0))


@pytest.mark.parametrize("mode", MODES)
def test_the_curve_of_rounds_starts_with_one_and_ends_with_all(mode: str) -> None:
    curve = theory.rounds_curve(1000, mode, 1, 0.0, 30)
    assert curve == tuple(islice(theory.RoundModel(1000, mode).informed_shares(), 30))
    assert curve[0] == 0.001 and curve[-1] == pytest.approx(1.0, abs=1e-4)
    assert list(curve) == sorted(curve)
    factor = 3.0 if mode == "push-pull" else 2.0
    assert curve[3] / curve[2] == pytest.approx(factor, rel=0.03), "it doubles, or triples where both tell"


def test_the_mean_time_is_the_published_formula() -> None:
    assert theory.mean_time_to_all(1000, "push", 1.0) == pytest.approx(14.95, abs=0.01)
    assert theory.mean_time_to_all(2, "pull", 1.0) == 1.0
    assert theory.mean_time_to_all(1000, "push-pull", 0.5) == pytest.approx(14.95, abs=0.01)
    assert theory.mean_time_to_all(5, "push", 1.0) == pytest.approx(2 * 4 / 5 * (1 + 1 / 2 + 1 / 3 + 1 / 4))
    assert math.isinf(theory.mean_time_to_all(5, "push", 1.0, loss=1.0))


@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("n", [2, 40, 1000])
def test_without_delay_the_curve_is_logistic(n: int, mode: str) -> None:
    times, shares = theory.spread_curve(n, mode, 1.0)
    growth = (2.0 if mode == "push-pull" else 1.0) * n / (n - 1)
    for time, share in zip(times, shares, strict=True):
        odds = math.exp(growth * time) / (n - 1)
        assert share == pytest.approx(odds / (1 + odds), abs=1e-3)
    assert shares[-1] > 1 - 0.02 / n


def when(share: float, *, delay: float, mode: str = "push") -> float:
    times, shares = theory.spread_curve(1000, mode, 1.0, 0.0, delay)
    return times[bisect_left(shares, share)]


def test_delays_slow_the_growth() -> None:
    halfway = [when(0.5, delay=delay) for delay in (0.0, 0.05, 0.5, 2.0, 20.0)]
    assert halfway == sorted(halfway)
    # While few know, growth g under a delay d solves g = e^(−g·d): the omega constant for d = 1.
    assert when(0.1, delay=1.0) - when(0.01, delay=1.0) == pytest.approx(math.log(11) / 0.567143, rel=0.08)
    assert when(0.002, delay=20.0) > 20.0, "nothing is heard before the first message arrives"


@pytest.mark.integration
@pytest.mark.parametrize("regular", [False, True])
def test_a_curve_has_a_bounded_number_of_points(regular: bool) -> None:
    for delay in (0.0, 1e-6, 0.01, 1.0, 100.0, 3600.0):
        for rate, fanout in ((0.001, 1), (1.0, 4), (1e5, 100)):
            times, shares = theory.spread_curve(10_000, "pull", rate, 0.0, delay, regular=regular, fanout=fanout)
            assert len(times) == len(shares) < 500
            assert all(a < b for a, b in pairwise(times))
            assert all(0.0 <= share <= 1.0 for share in shares)


def test_if_all_is_lost_the_curve_is_flat() -> None:
    assert theory.spread_curve(10, "push", 1.0, 1.0) == ((0.0,), (0.1,))
    assert set(theory.rounds_curve(10, "push-pull", 1, 1.0, 5)) == {0.1}


def test_residue_is_e_to_minus_the_traffic() -> None:
    assert theory.rumour_residue(0.0) == 1.0
    assert theory.rumour_residue(1.7) == pytest.approx(0.18, abs=0.005)
    assert theory.rumour_residue(4.5) == pytest.approx(0.011, abs=0.0005)


# --- partner=any ------------------------------------------------------------------------------------


def test_the_mean_time_is_twice_the_harmonic_number() -> None:
    """Each of i that know informs one of the n − i others at rate (n − i)/n."""
    for n in (2, 5, 40):
        chain = math.fsum(n / (i * (n - i)) for i in range(1, n))
        assert theory.mean_time_to_all(n, "push", 1.0, partner="any") == pytest.approx(chain)
        assert theory.mean_time_to_all(n, "push-pull", 1.0, partner="any") == pytest.approx(chain / 2)


@pytest.mark.parametrize("n", [2, 3, 5, 20, 60])
@pytest.mark.parametrize("mode", STEPS)
def test_rounds_with_any_partner_match_the_exact_markov_chain(mode: str, n: int) -> None:
    measured = theory.mean_rounds_to_all(n, mode, partner="any")
    assert measured == pytest.approx(exact_rounds(n, mode, n)[0], abs=0.05)
    assert measured > theory.mean_rounds_to_all(n, mode)


@pytest.mark.parametrize("mode", MODES)
def test_a_curve_with_any_partner_is_slower_by_one_in_n(mode: str) -> None:
    others, anybody = (theory.spread_curve(10, mode, 1.0, partner=partner)[0][-1] for partner in ("other", "any"))
    assert anybody == pytest.approx(others * 10 / 9, rel=1e-3)
    assert theory.rounds_curve(10, mode, 1, 0.0, 9, "any") < theory.rounds_curve(10, mode, 1, 0.0, 9)


# --- periodic timing --------------------------------------------------------------------------------


def test_periodic_push_matches_poisson_push() -> None:
    regular, by_chance = (theory.spread_curve(1000, "push", 1.0, 0.0, 0.05, regular=one) for one in (True, False))
    assert regular == by_chance


def test_periodic_pull_has_a_shorter_tail() -> None:
    times, shares = theory.spread_curve(1000, "pull", 1.0, regular=True)
    nearly_all = times[bisect_left(shares, 0.99)]
    assert times[-1] - nearly_all < 1.5
    by_chance, those = theory.spread_curve(1000, "pull", 1.0)
    assert by_chance[-1] - by_chance[bisect_left(those, 0.99)] > 4


def test_an_agent_informed_by_pull_pushes_an_interval_later() -> None:
    """Compare with the medians of 20 runs of 1,000 agents. Pushing at once would give 50% coverage at 3.7 s."""
    times, shares = theory.spread_curve(1000, "push-pull", 1.0, 0.0, 0.05, regular=True)
    reached = [times[bisect_left(shares, share)] for share in (0.1, 0.5, 0.9)]
    assert reached == pytest.approx([3.07, 4.33, 5.25], abs=0.1)


def test_simultaneous_pulls_are_slower_than_staggered_ones() -> None:
    together = theory.spread_curve(1000, "pull", 3.0, fanout=3)[0][-1]
    assert together > 1.5 * theory.spread_curve(1000, "pull", 3.0)[0][-1]


# --- partitions -------------------------------------------------------------------------------------


@pytest.mark.integration
def test_the_partition_model_matches_measurements() -> None:
    """19 agents of 40 can be reached, and over half of all contacts fail. Compare with the median of 40 runs."""
    script = "at 5s partition a-0*,a-1* | a-2*,a-3*,a-4*\nat 6s rumour a-01 news\nat 15s heal"
    runs = [simulate("gossip", params={"agents": 40}, seed=seed, until=20, script=script) for seed in range(40)]
    heard = [sorted(agent.learned["f2"] / SECOND - 6 for agent in sim.agents) for sim in runs]  # type: ignore[attr-defined]
    split = theory.PartitionPeriod(0.0, 9.0, (19, 21))
    times, shares = theory.spread_curve(40, "push-pull", 1.0, 0.0, 0.05, regular=True, split=split)
    for count in (10, 15, 18, 21, 30, 39):
        measured = statistics.median([times[count - 1] for times in heard])
        assert times[bisect_left(shares, count / 40)] == pytest.approx(measured, rel=0.15), count
    assert times[bisect_left(shares, 18 / 40)] == pytest.approx(6.0, abs=0.05), "without a cut it would take 2 s"


def test_after_a_late_partition_each_side_spreads_alone() -> None:
    whole, shares = theory.spread_curve(1000, "push", 1.0)
    half = whole[bisect_left(shares, 0.5)]
    times, parted = theory.spread_curve(1000, "push", 1.0, split=theory.PartitionPeriod(half, math.inf, (500, 500)))
    assert parted[-1] > 0.999, "both sides have heard of it by then"
    assert times[-1] > 1.5 * whole[-1] - 0.5 * half, "at half the pace"


def test_nothing_crosses_a_partition() -> None:
    for mode in MODES:
        times, shares = theory.spread_curve(
            40, mode, 1.0, 0.0, 0.05, split=theory.PartitionPeriod(0.0, 600.0, (10, 30))
        )
        assert shares[bisect_left(times, 590.0)] == pytest.approx(0.25, abs=0.001)
        assert 600 < times[-1] < 640 and shares[-1] > 0.99
        curve = theory.rounds_curve(40, mode, 1, 0.0, 80, "other", theory.PartitionPeriod(0, 50, (10, 30)))
        assert curve[50] == pytest.approx(0.25, abs=0.001) and curve[79] > 0.99
