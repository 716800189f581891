"""The formulas for proof of work, and that they are shown only while their assumptions hold."""

import math
import random
from collections.abc import Sequence
from typing import Any

import pytest

from engine.base.errors import ParameterError
from engine.base.viewdata.main_view import Plot
from engine.base.viewdata.panes import MetricView
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pow.checks import formulas

QUICK: dict[str, Any] = {"mining": "sampled", "relay": "direct", "latency_model": "constant", "transactions": 0}


def play(until: float, script: str = "", *, record: bool = False, **params: Any) -> Simulation:
    sim = launch("pow", {**QUICK, **params}, 1, script, record=record)
    sim.run(until=until)
    return sim


def shown(sim: Simulation) -> dict[str, MetricView]:
    return {view.name: view for view in sim.scenario.metric_views(sim)}


def number(view: MetricView) -> float:
    return float(view.theory.split(" ")[0].rstrip("%")) / (100 if "%" in view.theory else 1)


# --- formulas ---------------------------------------------------------------------------------------


def race(shares: Sequence[float], x: float, heights: int) -> tuple[float, float, float]:
    """Simulate the mining race at delay `x`. Return the stale rate, relative block interval and share of forked
    heights.

    `ready[j]` is when miner j starts on the next height: after its own block, or one delay after the first block.
    """
    draw = random.Random(7)
    ready, first, start, blocks, forked = [0.0] * len(shares), 0.0, 0.0, 0, 0
    for height in range(heights + 50):
        if height == 50:
            start, blocks, forked = first, 0, 0
        finds = [ready[j] + draw.expovariate(share) for j, share in enumerate(shares)]
        first = min(finds)
        ready = [min(find, first + x) for find in finds]
        many = sum(find < first + x for find in finds)
        blocks, forked = blocks + many, forked + (many > 1)
    return 1 - heights / blocks, (first - start) / heights, forked / heights


@pytest.mark.integration
@pytest.mark.parametrize(
    ("shares", "x", "slack"),
    [
        ([1 / 2] * 2, 1.0, 0.0),
        ([1 / 2] * 2, 3.0, 0.0),
        ([1 / 8] * 8, 0.2, 0.01),
        ([1 / 10] * 10, 0.1, 0.01),
        ([1 / 3] * 3, 1.0, 0.02),
        ([1 / 20] * 20, 0.3, 0.01),
        ([1 / 60] * 60, 1.0, 0.02),
        ([0.5, 0.25, 0.125, 0.125], 0.5, 0.05),
    ],
)
def test_the_fork_formulas_match_a_simulated_race(shares: list[float], x: float, slack: float) -> None:
    heights = 40_000 if len(shares) < 10 else 8_000
    stale, interval, forked = race(shares, x, heights)
    noise = 4 / math.sqrt(heights)
    assert formulas.stale_rate(shares, x) == pytest.approx(stale, rel=slack, abs=noise / 2)
    assert formulas.block_interval(shares, 10.0, 10.0 * x) == pytest.approx(10 * interval, rel=slack, abs=10 * noise)
    assert formulas.forked_heights(shares, x) == pytest.approx(forked, rel=slack, abs=noise / 2)


def test_known_values_of_the_fork_formulas() -> None:
    assert formulas.forked_heights([1 / 2] * 2, 1.0) == pytest.approx(1 / 3)
    assert formulas.rival_share([1 / 2] * 2, 1.0) == pytest.approx(0.3935, abs=1e-4)
    assert formulas.block_interval([1 / 8] * 8, 10.0, 2.0) == pytest.approx(11.71, abs=0.01)
    assert formulas.block_interval([1 / 8] * 8, 10.0, 0.2) == pytest.approx(10 * (1 + 0.02 * 7 / 8), rel=1e-3)
    assert formulas.forked_heights([1 / 10] * 10, 0.1) == pytest.approx(0.0857, abs=1e-4)
    many = [1 / 10_000] * 10_000
    assert formulas.forked_heights(many, 1.0) == pytest.approx(1 - math.exp(-1), abs=1e-3)


def test_interval_between_finds_inverts_block_interval() -> None:
    for shares in ([0.5] * 2, [1 / 8] * 8, [0.7, 0.2, 0.1]):
        for delay in (0.0, 0.5, 2.0, 30.0):
            blocks = formulas.block_interval(shares, 9.0, delay)
            assert formulas.interval_between_finds(shares, blocks, delay) == pytest.approx(9.0)


def by_the_race(share: float, z: int, lead: int) -> float:
    """Return the probability of a double spend, computed one block at a time."""
    q, p = share, 1 - share

    def chance(mine: int, theirs: int) -> float:
        if theirs == z:
            return min(1.0, (q / p) ** max(0, z + 1 - mine))
        if mine > z:
            return 1.0
        return q * chance(mine + 1, theirs) + p * chance(mine, theirs + 1)

    return chance(lead, 0)


@pytest.mark.integration
@pytest.mark.parametrize("share", [0.05, 0.1, 0.3, 0.45])
@pytest.mark.parametrize("premined", [0, 1])
def test_double_spends_with_and_without_a_block_in_advance(share: float, premined: int) -> None:
    for z in (1, 2, 3, 6, 10):
        assert formulas.double_spend_probability(share, z, premined) == pytest.approx(
            by_the_race(share, z, premined), rel=1e-9
        )
    assert formulas.double_spend_probability(0.1, 1, 0) == pytest.approx(0.0311, abs=1e-4)
    assert formulas.double_spend_probability(0.1, 1) == pytest.approx(0.2)
    assert (
        formulas.double_spend_probability(0.5, 6, premined)
        == formulas.double_spend_probability(0.7, 6, premined)
        == 1.0
    )


def test_a_period_timed_by_one_interval_less_is_biased_more() -> None:
    assert formulas.retarget_bias(10) == pytest.approx(10 / 9)
    assert formulas.retarget_bias(10, minus_one=True) == pytest.approx(10 / 8)
    assert formulas.retarget_bias(2, minus_one=True) == math.inf == formulas.retarget_bias(1)
    assert formulas.retargeted_intervals([0.5, 0.5], 10.0, 0.0, 10) == pytest.approx((100 / 9, 100 / 9))
    with pytest.raises(ParameterError, match="minus-one needs periods of 2 blocks or more"):
        launch("pow", {"retarget": 1, "retarget_intervals": "minus-one"}, 1)


# --- what is shown ----------------------------------------------------------------------------------


@pytest.mark.integration
def test_stale_blocks_lengthen_the_block_interval() -> None:
    views = shown(play(2000, latency=2.0))
    assert number(views["mean_block_interval"]) == pytest.approx(11.71, abs=0.05)
    assert number(views["stale_rate"]) == pytest.approx(0.146, abs=0.002)
    assert number(views["heights_forked"]) == pytest.approx(0.159, abs=0.002)


@pytest.mark.integration
def test_after_retargeting_the_stale_rate_is_by_the_interval_between_finds() -> None:
    sim = play(2000, latency=2.0, retarget=20)
    views = shown(sim)
    between, finds = formulas.retargeted_intervals([1 / 8] * 8, 10.0, 2.0, 20)
    assert finds < 10 < between < 200 / 19
    assert number(views["stale_rate"]) == pytest.approx(formulas.stale_rate([1 / 8] * 8, 2 / finds), abs=0.002)
    assert number(views["mean_block_interval"]) == pytest.approx(between, abs=0.02)
    assert not views["difficulty"].theory and "follow the hash power" in views["difficulty"].help


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({}, ""),
        ({"relay": "inventory", "topology": "star"}, "similar delays"),
        ({"relay": "inventory", "topology": "ring"}, "similar delays"),
        ({"loss": 0.1}, "no message loss"),
        ({"retarget": 10, "bits": 1}, "a difficulty that can fall"),
        ({"retarget": 3}, "periods of 5 blocks or more"),
    ],
)
def test_fork_theory_requires_uniform_lossless_propagation(params: dict[str, Any], words: str) -> None:
    views = shown(play(200, **params))
    for metric_name in ("stale_rate", "heights_forked", "mean_block_interval"):
        assert bool(views[metric_name].theory) != bool(words) and words in views[metric_name].help


@pytest.mark.parametrize(
    ("command", "keeps"),
    [
        ("pay miner-1 miner-2 5", {"stale_rate", "heights_forked", "mean_block_interval", "rival_share", "difficulty"}),
        ("latency 5s", {"rival_share", "difficulty"}),
        ("loss 20%", {"rival_share", "difficulty"}),
        ("partition miner-1 | miner-2", {"rival_share", "difficulty"}),
        ("eclipse miner-1 miner-2", {"rival_share", "difficulty"}),
        ("crash miner-1", {"difficulty"}),
        ("hashpower miner-1 0.5", {"difficulty"}),
        ("slow miner-1 5x", {"difficulty"}),
        ("skew miner-1 +10%", {"difficulty"}),
        ("join", {"difficulty"}),
        ("leave miner-1", {"difficulty"}),
        ("byzantine miner-1 withholder", {"difficulty"}),
    ],
)
def test_a_command_that_violates_an_assumption_withdraws_the_theory_with_a_reason(
    command: str, keeps: set[str]
) -> None:
    metric_names = ("stale_rate", "heights_forked", "mean_block_interval", "rival_share", "difficulty")
    before = play(200)
    assert {name for name in metric_names if shown(before)[name].theory} == set(metric_names)
    sim = play(200, f"at 100s {command}")
    views = shown(sim)
    assert {name for name in metric_names if views[name].theory} == keeps
    for name in set(metric_names) - keeps:
        assert "; no theory: " in views[name].help and not views[name].theory_series
    [plot] = [part for part in sim.scenario.stage(sim).parts if isinstance(part, Plot)]  # type: ignore[union-attr]
    assert any(curve.label.startswith("theory") for curve in plot.curves) == ("stale_rate" in keeps)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("params", "script", "words"),
    [
        ({}, "", ""),
        ({}, "at 5s pay miner-1 miner-2 5", ""),
        ({"attacker_share": 0.6}, "", "half of the hash power"),
        ({"attacker_share": 0.5}, "", "half of the hash power"),
        ({}, "at 5s hashpower miner-8 0.6", "hashpower since 5s"),
        ({}, "at 5s crash miner-1", "crash since 5s"),
        ({"latency": 2.0}, "", "negligible propagation delay"),
        ({"loss": 0.1}, "", "no message loss"),
        ({"retarget": 1}, "", "periods of 5 blocks or more"),
        ({"topology": "ring", "relay": "inventory", "miners": 24, "latency": 0.1}, "", "negligible propagation delay"),
        ({"relay": "inventory", "latency": 0.1}, "", ""),
        ({}, "at 5s byzantine miner-2 selfish", "byzantine since 5s"),
    ],
)
def test_selfish_mining_theory_requires_a_minority_attacker_and_no_faults(
    params: dict[str, Any], script: str, words: str
) -> None:
    sim = play(300, script, record=not words, **{"attacker": "selfish", "latency": 0.01, **params})
    view = shown(sim)["attacker_revenue"]
    assert bool(view.theory) != bool(words) and words in view.help
    [plot] = [part for part in sim.scenario.stage(sim).parts if isinstance(part, Plot)]  # type: ignore[union-attr]
    assert ([curve.label for curve in plot.curves if curve.theory] == ["theory", "hash power"]) != bool(words)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("params", "script", "words"),
    [
        ({}, "", ""),
        ({"premined": 0}, "", ""),
        ({"attacker_share": 0.6}, "", ""),
        ({}, "at 5s hashpower miner-8 0.6", "hashpower since 5s"),
        ({"latency": 2.0}, "", "negligible propagation delay"),
    ],
)
def test_double_spend_theory_requires_no_faults(params: dict[str, Any], script: str, words: str) -> None:
    settings = {"attacker": "double-spend", "latency": 0.01, "confirmations": 1, **params}
    view = shown(play(3000, script, **settings))["double_spends_won"]
    assert bool(view.theory) != bool(words) and words in view.help
    if not words:
        assert ("Nakamoto" in view.theory) == (params.get("premined", 1) == 1)


def test_attack_theory_requires_the_attacker_parameter() -> None:
    sim = play(300, "at 5s double-spend miner-8 miner-1 1", latency=0.01)
    assert not shown(sim)["double_spends_won"].theory
    assert "assumes attacker=double-spend" in shown(sim)["double_spends_won"].help


# --- hashes -----------------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("bits", [1.0, 2.0, 4.5, 9.0])
def test_every_hash_is_counted_however_few_a_block_takes(bits: float) -> None:
    params = {"mining": "real", "bits": bits, "miners": 3, "latency": 0, "blocks": 1500, "interval": 1.0}
    sim = launch("pow", {**QUICK, **params}, 3)
    sim.finish()
    blocks = sim.metrics()["blocks_mined"]
    expected = blocks * 2**bits
    assert sim.metrics()["hashes"] == pytest.approx(expected, rel=4 * math.sqrt((1 - 2**-bits) / blocks) + 0.002)


@pytest.mark.parametrize("share", [0.499999, 0.5, 0.9])
def test_selfish_revenue_reaches_one_at_half_of_the_hash_power(share: float) -> None:
    assert formulas.selfish_revenue(share, gamma=0.0) == pytest.approx(1.0, abs=1e-4)
