"""Gossip matches published results: rounds to full coverage, the tables of Demers et al., and the SI epidemic."""

import math
from typing import Any

import pytest

from tests.scenarios.gossip.support import STEPS, exact_rounds
from tests.support.bulk_runs import finished_run
from tests.support.fidelity import Row, agree, deviation, mean

SOURCE = "Frieze & Grimmett 1985; Pittel 1987; Karp et al. 2000"
DEMERS = "Demers et al. 1987 (CSL-89-1)"

ROUNDS = {"push": ("18.04", 40), "pull": ("13.77", 40), "push-pull": ("9.15", 20)}

# Demers et al. 1987, report CSL-89-1, n = 1000: k, residue, traffic, last cycle, trials.
FEEDBACK_COUNTER_PUSH = [
    (1, ".18", "1.7", "16.8", 20),
    (2, ".037", "3.3", "16.9", 20),
    (3, ".011", "4.5", "17.4", 60),
    (4, ".0036", "5.6", "17.5", 90),
    (5, "", "6.7", "17.7", 15),  # a residue of .0012 is too small to detect a wrong model
]
BLIND_COIN_PUSH = [
    (1, ".96", ".04", "38", 340),
    (2, ".20", "1.6", "33", 20),
    (3, ".060", "2.8", "32", 20),
    (4, ".021", "3.9", "32", 30),
]
FEEDBACK_COUNTER_PULL = [
    (1, ".031", "2.7", "17.6", 15),
    (2, "", "4.5", "15.4", 12),  # so is 5.8e-4
    (3, "", "6.1", "14.0", 12),  # 4.0e-6 would need about 100,000 runs
]


def runs(names: tuple[str, ...], trials: int, **params: Any) -> list[tuple[float, ...]]:
    """The named metrics of one run for each seed, as columns."""
    results = [finished_run("gossip", params, seed).metrics() for seed in range(trials)]
    return [tuple([result[name] for result in results]) for name in names]


# --- rounds until all know ------------------------------------------------------------------------


def rounds(mode: str, n: int, trials: int, expected: Any, sd: Any, **params: Any) -> list[Row]:
    [samples] = runs(("rounds_to_all",), trials, agents=n, mode=mode, timing="rounds", **params)
    return [mean("rounds until all know", samples, expected), deviation("… standard deviation", samples, sd)]


@pytest.mark.fidelity
@pytest.mark.parametrize("mode", ROUNDS)
def test_rounds_to_full_coverage_match_the_published_values(request: pytest.FixtureRequest, mode: str) -> None:
    expected, trials = ROUNDS[mode]
    [samples] = runs(("rounds_to_all",), trials, agents=1000, mode=mode, timing="rounds")
    agree(request, f"in rounds, n=1000, {mode}", [mean("rounds until all know", samples, expected)])


@pytest.mark.fidelity
@pytest.mark.parametrize(("n", "trials"), [(7, 600), (40, 400)])
@pytest.mark.parametrize("mode", STEPS)
def test_rounds_to_full_coverage_match_the_exact_markov_chain(
    request: pytest.FixtureRequest, mode: str, n: int, trials: int
) -> None:
    agree(request, f"in rounds, n={n}, {mode}", rounds(mode, n, trials, *exact_rounds(n, mode)))


@pytest.mark.fidelity
@pytest.mark.parametrize(("n", "trials"), [(2, 1500), (7, 600)])  # with more agents, `partner` hardly matters
@pytest.mark.parametrize("mode", STEPS)
def test_rounds_with_any_partner_match_the_exact_markov_chain(
    request: pytest.FixtureRequest, mode: str, n: int, trials: int
) -> None:
    expected = exact_rounds(n, mode, n)
    agree(request, f"in rounds, any partner, n={n}, {mode}", rounds(mode, n, trials, *expected, partner="any"))


@pytest.mark.parametrize("mode", STEPS)
def test_two_agents_need_exactly_one_round(mode: str) -> None:
    assert runs(("rounds_to_all",), 5, agents=2, mode=mode, timing="rounds") == [(1, 1, 1, 1, 1)]
    assert exact_rounds(2, mode) == (1, 0)


# --- rumour mongering -----------------------------------------------------------------------------


def rumour(trials: int, k: int, **params: Any) -> list[tuple[float, ...]]:
    names = ("residue", "updates_per_agent", "last_informed_cycle")
    return runs(names, trials, agents=1000, protocol="rumour", timing="rounds", k=k, **params)


def demers(row: tuple[int, str, str, str, int], **params: Any) -> list[Row]:
    k, residue, traffic, last, trials = row
    residues, updates, cycles = rumour(trials, k, **params)
    rows = [mean("updates per agent", updates, traffic), mean("last cycle", cycles, last)]
    return [mean("residue", residues, residue), *rows] if residue else rows


def of_k(row: tuple[int, str, str, str, int]) -> str:
    return f"k{row[0]}"


@pytest.mark.fidelity
@pytest.mark.parametrize("row", FEEDBACK_COUNTER_PUSH, ids=of_k)
def test_table_1_push_with_feedback_and_counter(request: pytest.FixtureRequest, row: Any) -> None:
    agree(
        request, f"table 1, push, k={row[0]}", demers(row, mode="push", feedback=True, removal="counter"), source=DEMERS
    )


@pytest.mark.fidelity
@pytest.mark.parametrize("row", BLIND_COIN_PUSH, ids=of_k)
def test_table_2_push_blind_with_coin(request: pytest.FixtureRequest, row: Any) -> None:
    agree(
        request, f"table 2, push, k={row[0]}", demers(row, mode="push", feedback=False, removal="coin"), source=DEMERS
    )


@pytest.mark.fidelity
@pytest.mark.parametrize("row", FEEDBACK_COUNTER_PULL, ids=of_k)
def test_table_3_pull_with_feedback_and_counter(request: pytest.FixtureRequest, row: Any) -> None:
    agree(
        request, f"table 3, pull, k={row[0]}", demers(row, mode="pull", feedback=True, removal="counter"), source=DEMERS
    )


@pytest.mark.slow
@pytest.mark.parametrize("k", [1, 3])
@pytest.mark.parametrize(("feedback", "removal"), [(True, "counter"), (True, "coin"), (False, "counter")])
def test_residue_of_a_pushed_rumour_is_e_to_minus_the_traffic(feedback: bool, removal: str, k: int) -> None:
    residues, updates, _ = rumour(4, k, mode="push", feedback=feedback, removal=removal)
    for residue, traffic in zip(residues, updates, strict=True):
        expected = math.exp(-traffic)
        assert residue == pytest.approx(expected, abs=4 * math.sqrt(expected / 1000) + 0.002)


# --- continuous time ------------------------------------------------------------------------------


def epidemic(n: int, trials: int, mode: str, **params: Any) -> tuple[list[float], float]:
    """Return sampled times to full coverage, and the mean of the pure birth chain.

    Each of i informed agents informs one of the n − i others at rate (n − i)/(n − 1).
    """
    [samples] = runs(("time_to_all",), trials, agents=n, mode=mode, timing="poisson", latency=0, **params)
    ways = 2 if mode == "push-pull" else 1
    return list(samples), 2 * (n - 1) / n * math.fsum(1 / i for i in range(1, n)) / ways


def spread_of(n: int, ways: int) -> float:
    """The standard deviation of the same sum of exponential times."""
    return math.sqrt(math.fsum(((n - 1) / (i * (n - i))) ** 2 for i in range(1, n))) / ways


@pytest.mark.fidelity
def test_continuous_time_to_full_coverage_matches_the_published_value(request: pytest.FixtureRequest) -> None:
    samples, formula = epidemic(1000, 30, "push")
    assert formula == pytest.approx(14.95, abs=0.01)
    agree(
        request,
        "Poisson times, n=1000, push",
        [mean("time until all know", samples, formula)],
    )


@pytest.mark.fidelity
@pytest.mark.parametrize(("n", "trials"), [(2, 1500), (20, 600)])
@pytest.mark.parametrize("mode", STEPS)
def test_continuous_time_to_full_coverage_matches_the_formula(
    request: pytest.FixtureRequest, mode: str, n: int, trials: int
) -> None:
    samples, formula = epidemic(n, trials, mode)
    sd = spread_of(n, 2 if mode == "push-pull" else 1)
    agree(
        request,
        f"Poisson times, n={n}, {mode}",
        [mean("time until all know", samples, formula), deviation("… standard deviation", samples, sd)],
    )


@pytest.mark.fidelity
@pytest.mark.parametrize("mode", STEPS)
def test_continuous_time_with_any_partner_matches_the_formula(request: pytest.FixtureRequest, mode: str) -> None:
    n = 2  # with many agents, `partner` hardly matters
    samples, formula = epidemic(n, 1500, mode, partner="any")
    slower = n / (n - 1)
    sd = spread_of(n, 2 if mode == "push-pull" else 1)
    agree(
        request,
        f"Poisson times, any partner, n={n}, {mode}",
        [
            mean("time until all know", samples, formula * slower),
            deviation("… standard deviation", samples, sd * slower),
        ],
    )


@pytest.mark.fidelity
def test_half_the_interval_is_half_the_time(request: pytest.FixtureRequest) -> None:
    samples, formula = epidemic(30, 100, "pull", interval=0.5)
    agree(request, "Poisson times, n=30, every .5s", [mean("time until all know", samples, formula / 2)])
