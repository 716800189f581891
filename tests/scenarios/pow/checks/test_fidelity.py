"""Proof of work matches published results for block intervals, stale blocks, retargeting and attacks."""

import math
from statistics import NormalDist
from typing import Any, NamedTuple

import pytest

from scenarios.pow.checks import faults, formulas
from tests.support.bulk_runs import finished_run, start_run
from tests.support.fidelity import Row, agree, mean

SOURCE = "Poisson finds at a constant delay"

PLAIN = {"topology": "mesh", "latency_model": "constant", "relay": "direct", "mining": "sampled", "transactions": 0}


def fork_rate(interval: float, unaware: float) -> float:
    """Decker & Wattenhofer 2013, equation 3; `unaware` is the mean time (s) until the hash power has a block."""
    return 1.0 - math.pow(1.0 - 1.0 / interval, unaware)


def runs(trials: int, *metric_names: str, script: str = "", **params: Any) -> list[list[float]]:
    """Run `trials` seeds, and return one list of values for each named metric."""
    settings = {**PLAIN, "retarget": 0, **params}
    results = [finished_run("pow", settings, seed, script).metrics() for seed in range(trials)]
    return [[result[figure] for result in results] for figure in metric_names]


# --- intervals --------------------------------------------------------------------------------------


def distance_to_exponential(times: list[float], wanted: float) -> float:
    """Return the Kolmogorov-Smirnov statistic of `times` against an exponential distribution with mean `wanted`."""
    times = sorted(times)
    n = len(times)
    law = [1 - math.exp(-time / wanted) for time in times]
    return max(max((at + 1) / n - p, p - at / n) for at, p in enumerate(law))


@pytest.mark.fidelity
@pytest.mark.parametrize(
    ("mining", "blocks", "params"),
    [
        ("sampled", 5000, {"miners": 8}),
        ("sampled", 5000, {"miners": 5, "hashpower": "zipf"}),
        ("real", 1200, {"miners": 4, "bits": 10.5}),
        ("real", 600, {"miners": 8, "bits": 12, "hashpower": "zipf"}),
    ],
)
def test_intervals_are_exponential(
    request: pytest.FixtureRequest, mining: str, blocks: int, params: dict[str, Any]
) -> None:
    settings = {**PLAIN, "retarget": 0, "latency": 0, "mining": mining, "blocks": blocks, **params}
    sim = finished_run("pow", settings, 3)
    found = sorted(time for node in sim.agents for time, _ in node.mined_blocks.values())  # type: ignore[attr-defined]
    gaps = [(later - sooner) / 1e6 for sooner, later in zip([0, *found], found, strict=False)]
    assert len(gaps) == blocks
    d = distance_to_exponential(gaps, 10.0)
    agree(
        request,
        f"{mining} mining, {settings['miners']} miners",
        [
            Row("D of intervals from exponential", 0.0, d, 1.95 / math.sqrt(blocks), blocks),
            mean("mean interval", gaps, 10.0),
        ],
    )


@pytest.mark.integration
def test_intervals_of_a_real_search_have_the_right_mean(request: pytest.FixtureRequest) -> None:
    times = runs(40, "mean_block_interval", mining="real", bits=7.3, miners=3, latency=0, blocks=20)[0]
    agree(request, "real mining, few bits", [mean("mean interval", times, 10.0)], source="Nakamoto 2008")


# --- stale blocks -----------------------------------------------------------------------------------


def fork_rows(trials: int, miners: int, x: float, blocks: int, stale: float | str) -> list[Row]:
    """Compare the fork metrics of equal miners at a constant delay with theory. `stale` is published or exact."""
    stales, forks, rivals, intervals = runs(
        trials,
        "stale_rate",
        "heights_forked",
        "rival_share",
        "mean_block_interval",
        miners=miners,
        interval=10,
        latency=10 * x,
        blocks=blocks,
    )
    shares = [1 / miners] * miners
    return [
        mean("stale blocks", stales, stale),
        mean("finds with a rival within the delay", rivals, formulas.rival_share(shares, x)),
        mean("heights forked", forks, formulas.forked_heights(shares, x)),
        mean("mean interval between blocks of the chain", intervals, formulas.block_interval(shares, 10.0, 10.0 * x)),
    ]


@pytest.mark.fidelity
@pytest.mark.parametrize(
    ("miners", "x", "trials", "blocks", "stale"),
    [(10, 0.1, 8, 1500, ".0822"), (100, 1.0, 6, 300, ".4945"), (2, 1.0, 8, 1500, 0.25), (8, 0.2, 8, 1000, 0.1458)],
)
def test_stale_rates_match_the_published_values(
    request: pytest.FixtureRequest, miners: int, x: float, trials: int, blocks: int, stale: float | str
) -> None:
    agree(request, f"M={miners}, x={x}", fork_rows(trials, miners, x, blocks, stale))


@pytest.mark.fidelity
@pytest.mark.parametrize("minus_one", [False, True])
def test_after_retargeting_the_stale_rate_follows_the_interval_between_finds(
    request: pytest.FixtureRequest, minus_one: bool
) -> None:
    every, delay, shares = 50, 2.0, [1 / 8] * 8
    stales, intervals = runs(
        6,
        "stale_rate",
        "mean_block_interval",
        miners=8,
        latency=delay,
        retarget=every,
        blocks=4000,
        retarget_intervals="minus-one" if minus_one else "all",
    )
    between, finds = formulas.retargeted_intervals(shares, 10.0, delay, every, minus_one)
    agree(
        request,
        f"M=8, delay of 2 s, retarget every {every}{' by one interval less' if minus_one else ''}",
        [
            mean("stale blocks", stales, formulas.stale_rate(shares, delay / finds)),
            mean("mean interval between blocks of the chain", intervals, between),
        ],
    )


@pytest.mark.fidelity
@pytest.mark.parametrize(("miners", "x"), [(2, 0.05), (20, 0.3)])
def test_the_stale_rate_is_close_to_the_formula(request: pytest.FixtureRequest, miners: int, x: float) -> None:
    trials = 6
    stales, rivals = runs(
        trials, "stale_rate", "rival_share", miners=miners, interval=100, latency=100 * x, blocks=2500
    )
    shares = [1 / miners] * miners
    rough = mean("stale blocks", stales, formulas.stale_rate(shares, x))
    rows = [
        Row(rough.figure, rough.expected, rough.measured, rough.bound + 0.04 * rough.expected, trials),
        mean("finds with a rival within the delay", rivals, formulas.rival_share(shares, x)),
    ]
    agree(request, f"M={miners}, x={x}", rows)


@pytest.mark.fidelity
@pytest.mark.parametrize(
    ("median", "sigma", "miners", "published"),
    [
        (6.5, 1.0574, 30, ".0178"),  # with ∫(1−f) as their 1.78 % has it
        (60.0, 0.5, 12, None),
    ],
)
def test_fork_rates_match_decker_and_wattenhofer(
    request: pytest.FixtureRequest, median: float, sigma: float, miners: int, published: str | None
) -> None:
    interval = 633.68
    unaware = median * math.exp(sigma**2 / 2) * (1 - 1 / miners)
    expected = fork_rate(interval, unaware)
    [forks] = runs(
        12 if expected < 0.05 else 6,
        "heights_forked",
        miners=miners,
        interval=interval,
        blocks=2000,
        script=f"latency lognormal {median:g}s {sigma}",
    )
    # The model lets a height fork once at most, and takes the informed share at the next find for all that follow.
    of_the_model = mean("heights forked", forks, expected)
    slack = expected**2 / 2
    rows = [Row(of_the_model.figure, expected, of_the_model.measured, of_the_model.bound + slack, len(forks))]
    if published:
        rows.append(mean("… published, model 1.78 %, observed 1.69 %", forks, published))
    agree(request, f"delays of {median:g}s, σ={sigma}", rows, source="Decker & Wattenhofer 2013")


def test_the_model_of_decker_and_wattenhofer_gives_their_figure_for_their_delays() -> None:
    delay = NormalDist(math.log(6.5), 1.1505)  # median 6.5 s, mean 12.6 s, and 5 % not reached after 40 s

    def reached(t: float) -> float:
        return delay.cdf(math.log(t))

    assert 6.5 * math.exp(1.1505**2 / 2) == pytest.approx(12.6, abs=0.01)
    assert 1 - reached(40) == pytest.approx(0.05, abs=0.01)
    unaware = math.fsum(1 - reached((at + 0.5) / 100) for at in range(6_000)) / 100  # up to 60 s
    assert fork_rate(633.68, unaware) == pytest.approx(0.0178, abs=0.0003)
    assert fork_rate(633.68, 11.37) == pytest.approx(0.0178, abs=5e-5)


# --- retargeting ------------------------------------------------------------------------------------


@pytest.mark.fidelity
@pytest.mark.parametrize(
    ("every", "trials", "intervals"),
    [(10, 10, "all"), (5, 10, "all"), (50, 6, "all"), (10, 10, "minus-one")],
)
def test_retargeting_has_the_predicted_bias(
    request: pytest.FixtureRequest, every: int, trials: int, intervals: str
) -> None:
    [times] = runs(
        trials, "mean_block_interval", miners=4, latency=0, retarget=every, retarget_intervals=intervals, blocks=3000
    )
    row = mean("mean interval", times, 10.0 * formulas.retarget_bias(every, intervals == "minus-one"))
    # The clamp cuts the longest swings off.
    slack = 0.1 if every < 10 else 0.01
    agree(
        request,
        f"proof of work, retarget every {every}{'' if intervals == 'all' else ', by one interval less'}",
        [Row(row.figure, row.expected, row.measured, row.bound + slack, trials)],
    )


# --- double spends ----------------------------------------------------------------------------------

PUBLISHED = {1: "20", 2: "5.6", 3: "1.712", 4: ".546", 5: ".178", 6: ".059"}


EAGER = 0.35  # an attacker share at which successes are frequent


class Attempt(NamedTuple):
    """A double-spend attempt, with the blocks that the attacker and the others mined during it."""

    wins: bool
    own_blocks: int
    other_blocks: int

    def weight(self, q: float) -> float:
        """Return the likelihood ratio of a success for the attacker share `q`, or 0 for a failure.

        The mean of these importance-sampling weights estimates the success probability, even when successes are rare.
        """
        return self.wins * (q / EAGER) ** self.own_blocks * ((1 - q) / (1 - EAGER)) ** self.other_blocks


def eager_attempts(z: int, premined: int, trials: int, blocks: int) -> list[Attempt]:
    """Return the double-spend attempts of an attacker with the share `EAGER`."""
    attempts: list[Attempt] = []
    for seed in range(trials):
        settings = {
            **PLAIN,
            "retarget": 0,
            "miners": 2,
            "latency": 0,
            "attacker": "double-spend",
            "blocks": blocks,
            "attacker_share": EAGER,
            "confirmations": z,
            "premined": premined,
        }
        sim = start_run("pow", settings, seed)
        sim.stop_at()
        won = told = 0
        going = True
        while going:
            going = sim.advance(1_000)  # before the trace forgets
            for note in sim.trace.notes.after(told):
                told = note.serial
                if note.kind in ("double-spend-wins", "double-spend-ends"):
                    wins = note.kind == "double-spend-wins"
                    won += wins
                    attempts.append(Attempt(wins, note.data["blocks"] - premined, note.data["against"]))
        assert won == sim.metrics()["double_spends_won"] > 50, "the merchant was cheated as often"
    return attempts


@pytest.mark.parametrize("z", PUBLISHED)
def test_the_formula_gives_the_published_probabilities(z: int) -> None:
    digits = len(PUBLISHED[z].partition(".")[2])
    assert round(100 * formulas.double_spend_probability(0.1, z), digits) == float(PUBLISHED[z])


def test_the_formula_is_the_incomplete_beta_function_and_nakamotos_own_is_near_it() -> None:
    from scipy.special import betainc

    for q in (0.05, 0.1, 0.3, 0.45):
        for z in (1, 2, 6, 30):
            assert formulas.double_spend_probability(q, z) == pytest.approx(betainc(z, 0.5, 4 * q * (1 - q)), rel=1e-6)
    assert formulas.nakamoto_estimate(0.1, 5) == pytest.approx(0.0009137, abs=5e-8)
    assert formulas.nakamoto_estimate(0.3, 10) == pytest.approx(0.0416605, abs=5e-8)
    assert formulas.nakamoto_estimate(0.1, 5) < formulas.double_spend_probability(0.1, 5)


@pytest.mark.fidelity
@pytest.mark.parametrize(
    ("z", "premined", "shares", "trials"),
    [
        (1, 1, (0.1,), 1),
        (2, 1, (0.1, 0.3), 1),
        (3, 1, (0.1,), 2),
        (4, 1, (0.1,), 3),
        (5, 1, (0.1,), 3),
        (6, 1, (0.1, 0.3), 4),
        (1, 0, (0.1,), 2),
        (2, 0, (0.3,), 2),
    ],
)
def test_double_spends_succeed_at_the_predicted_rate(
    request: pytest.FixtureRequest,
    monkeypatch: pytest.MonkeyPatch,
    z: int,
    premined: int,
    shares: tuple[float, ...],
    trials: int,
) -> None:
    # At this deficit, an attacker with the smaller share has practically lost.
    monkeypatch.setattr(faults, "GIVE_UP_PROBABILITY", 1e-3)
    attempts = eager_attempts(z, premined, trials, 12_000)
    for share in shares:
        expected = formulas.double_spend_probability(share, z, premined)
        agree(
            request,
            f"double spend, q={share}, z={z}{'' if premined else ', no block mined in advance'}",
            [mean("double spends that succeed", [attempt.weight(share) for attempt in attempts], expected)],
            source="Rosenfeld 2014; Grunspan & Pérez-Marco 2018",
        )


# --- selfish mining ---------------------------------------------------------------------------------


@pytest.mark.fidelity
@pytest.mark.parametrize(
    ("share", "gamma", "published"),
    [(0.3, 0.0, ".2731"), (0.3, 0.5, ".3269"), (0.3, 1.0, ".3806"), (0.4, 0.25, None), (0.15, 0.0, None)],
)
def test_selfish_revenue_matches_eyal_and_sirer(
    request: pytest.FixtureRequest, share: float, gamma: float, published: str | None
) -> None:
    [revenue] = runs(
        6, "attacker_revenue", miners=3, latency=0, attacker="selfish", attacker_share=share, gamma=gamma, blocks=5_000
    )
    expected = formulas.selfish_revenue(share, gamma) if published is None else published
    agree(
        request,
        f"selfish mining, α={share}, γ={gamma}",
        [mean("revenue", revenue, expected)],
        source="Eyal & Sirer 2014",
    )


def test_selfish_mining_pays_above_the_published_threshold() -> None:
    for gamma in (0.0, 0.25, 0.5, 0.9):
        threshold = (1 - gamma) / (3 - 2 * gamma)  # Eyal & Sirer 2014, observation 1
        assert formulas.selfish_revenue(threshold, gamma) == pytest.approx(threshold, abs=1e-9)
        assert formulas.selfish_revenue(threshold + 0.01, gamma) > threshold + 0.01
        assert formulas.selfish_revenue(threshold - 0.01, gamma) < threshold - 0.01
