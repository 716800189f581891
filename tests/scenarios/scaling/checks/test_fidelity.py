"""Scaling agrees with the published results: Erlang C, Pollaczek and Khinchine, Little, two choices, Kubernetes."""

from fractions import Fraction
from typing import Any

import pytest

from engine.base.duration import SECOND
from scenarios.launch import launch
from scenarios.scaling.checks.theory import (
    erlang_c,
    idle_probability,
    mean_time_with_choices,
    mean_wait,
    probability_of_wait_over,
    share_with_tasks,
    squared_variation,
    wait_percentile,
)
from scenarios.scaling.protocol.autoscaler.formula import SizeFormula
from scenarios.scaling.protocol.autoscaler.policies import (
    Autoscaler,
    RatePolicy,
    ScalingBehaviour,
    Stabiliser,
)
from swarmscope import simulate
from tests.support.bulk_runs import finished_run
from tests.support.fidelity import Row, agree, mean

SOURCE = "Erlang C"
KUBERNETES = "Kubernetes autoscaling/v2"

fidelity = pytest.mark.fidelity

# Servers, arrival rate, service rate; the probability to wait and the mean wait, as published or by Erlang C.
MMC = [
    (2, 1.6, 1.0, ".7111", "1.778", 2000, 16),
    (3, 2.0, 1.0, ".4444", ".4444", 2000, 16),
    (5, 4.0, 1.0, ".5541", ".5541", 1600, 24),
    (10, 8.0, 1.0, ".4092", ".2046", 1200, 20),
    (1, 1.0, 2.0, ".5", ".5", 2200, 16),
]


def fixed(workers: int, arrival_rate: float, horizon: float, trials: int, **params: Any) -> list[dict[str, Any]]:
    """The metrics of independent runs of a pool of a fixed size."""
    settings = {
        "policy": "fixed",
        "workers": workers,
        "arrivals": "poisson",
        "arrival_rate": arrival_rate,
        "service_rate": 1.0,
        "horizon": horizon,
        **params,
    }
    actual = [finished_run("scaling", settings, seed).metrics() for seed in range(trials)]
    assert all(one["done"] == one["arrived"] and not one["retried"] for one in actual)
    return actual


def column(actual: list[dict[str, Any]], name: str) -> list[float]:
    return [one[name] for one in actual]


@fidelity
@pytest.mark.parametrize(("servers", "arrival_rate", "rate", "waits", "wait", "horizon", "trials"), MMC)
def test_waiting_in_mmc(
    request: pytest.FixtureRequest,
    servers: int,
    arrival_rate: float,
    rate: float,
    waits: str,
    wait: str,
    horizon: float,
    trials: int,
) -> None:
    assert erlang_c(servers, arrival_rate / rate) == pytest.approx(float(waits), abs=5e-5)
    assert mean_wait(servers, arrival_rate, rate) == pytest.approx(float(wait), rel=3e-4)
    actual = fixed(servers, arrival_rate, horizon, trials, service_rate=rate, routing="central")
    rows = [
        mean("share that waits", column(actual, "wait_probability"), waits),
        mean("mean wait", column(actual, "wait_mean"), wait),
        mean("time in system", column(actual, "time_in_system_mean"), float(wait) + 1 / rate),
        mean("utilisation", column(actual, "utilisation"), arrival_rate / rate / servers),
    ]
    long, idle = (
        probability_of_wait_over(servers, arrival_rate, rate, 1.0),
        idle_probability(servers, arrival_rate / rate),
    )
    if long > 0.1:  # what is rarer needs longer runs than these
        rows.append(mean("share that waits over 1 s", column(actual, "wait_over_1"), long))
    if idle > 0.01:
        rows.append(mean("time with no task", column(actual, "idle_probability"), idle))
    if servers == 1:
        rows.append(
            mean("wait of 95 %", column(actual, "wait_p95"), wait_percentile(servers, arrival_rate, rate, 0.95))
        )
    agree(request, f"M/M/{servers}, λ={arrival_rate:g}, μ={rate:g}", rows)


@fidelity
@pytest.mark.parametrize("service", ["deterministic", "uniform", "pareto"])
def test_waiting_in_mg1(request: pytest.FixtureRequest, service: str) -> None:
    tail = 3.5
    expected = mean_wait(1, 0.7, 1.0, squared_variation(service, tail))
    actual = fixed(1, 0.7, 2500, 20, service=service, tail=tail, routing="central")
    agree(
        request,
        f"M/G/1, {service}, λ=0.7",
        [mean("mean wait", column(actual, "wait_mean"), expected)],
        source="Pollaczek–Khinchine",
    )


@fidelity
def test_waiting_is_the_same_whatever_the_latency(request: pytest.FixtureRequest) -> None:
    by_latency = [fixed(5, 4.0, 500, 3, latency=latency, latency_model="constant") for latency in (0.0, 0.05, 0.3)]
    for actual in by_latency[1:]:  # a constant delay shifts all that comes, and changes nothing else
        for name in ("wait_mean", "wait_probability", "time_in_system_mean"):
            assert column(actual, name) == pytest.approx(column(by_latency[0], name), rel=0.02)
    actual = fixed(5, 4.0, 1200, 16, latency=0.3, latency_model="uniform")
    rows = [mean("mean wait, 0.3s uniform", column(actual, "wait_mean"), ".5541")]
    agree(request, "M/M/5 at any latency", rows)


@fidelity
@pytest.mark.parametrize(
    ("routing", "choices", "load", "workers", "horizon", "warmup", "trials", "expected"),
    [
        ("two-choices", 2, 0.9, 400, 80, 0.4, 5, "2.614"),
        ("two-choices", 3, 0.9, 400, 60, 0.4, 5, mean_time_with_choices(3, 0.9)),
        ("two-choices", 5, 0.8, 400, 40, 0.4, 4, mean_time_with_choices(5, 0.8)),
        ("two-choices", 1, 0.7, 100, 250, 0.3, 4, 1 / 0.3),
        ("random", 2, 0.5, 200, 80, 0.3, 4, 2.0),
    ],
)
def test_choices(
    request: pytest.FixtureRequest,
    routing: str,
    choices: int,
    load: float,
    workers: int,
    horizon: float,
    warmup: float,
    trials: int,
    expected: float | str,
) -> None:
    settings = {"routing": routing, "choices": choices, "warmup": warmup, "heartbeat": 5}
    actual = fixed(workers, load * workers, horizon, trials, **settings)
    drawn = choices if routing == "two-choices" else 1
    rows = [mean("time in system", column(actual, "time_in_system_mean"), expected, least_sd=0.02 * float(expected))]
    for tasks in (2, 3) if drawn < 3 else (2,):
        share = share_with_tasks(tasks, drawn, load)
        shares = column(actual, f"workers_with_{tasks}")
        rows.append(mean(f"workers with {tasks} tasks and more", shares, share, least_sd=0.03 * share))
    source = "Mitzenmacher 2001" if drawn > 1 else "M/M/1"
    agree(request, f"{routing}, d={drawn}, λ={load:g}, n={workers}", rows, source=source)


def exact(figure: str, expected: int, measured: int) -> Row:
    return Row(figure, expected, measured, 0.0, 1)


@fidelity
def test_the_rule_of_kubernetes(request: pytest.FixtureRequest) -> None:
    rows = [
        exact(
            f"{current} at {metric} of {target}",
            wanted,
            SizeFormula(Fraction(target)).desired_size(current, 0, Fraction(metric)),
        )
        for current, metric, target, wanted in ((3, 200, 100, 6), (4, 50, 100, 2), (50, 90, 75, 60), (10, 105, 100, 10))
    ]
    agree(request, "autoscaler, desired", rows, source=KUBERNETES)


@fidelity
def test_the_rate_policies_of_kubernetes(request: pytest.FixtureRequest) -> None:
    minute = 60 * SECOND
    slowly = ScalingBehaviour(down=(RatePolicy("pods", 4, minute), RatePolicy("percent", 10, minute)), down_window=0)
    for subject, behaviour, period, published in (
        ("shrinking", slowly, minute, (80, 72, 64, 57, 51, 45, 40, 36, 32, 28, 24, 20, 16, 12, 10)),
        ("growing", ScalingBehaviour(), 15 * SECOND, (1, 5, 10, 20, 40, 80, 100)),
    ):
        scaler, size, rows = Autoscaler(behaviour), published[0], []
        for step, expected in enumerate(published[1:], 1):
            size = scaler.decide_size(step * period, size, published[-1], 1, 100)
            rows.append(exact(f"step {step:2}", expected, size))
        agree(request, f"autoscaler, {subject}", rows, source=KUBERNETES)


@fidelity
def test_the_stabilisation_of_kubernetes(request: pytest.FixtureRequest) -> None:
    stabiliser, size, rows = Stabiliser(), 10, []
    for second in range(0, 331, 15):
        size = stabiliser.stabilise(second * SECOND, size, 10 if second == 0 else 4).size
        if second in (15, 300, 315):
            rows.append(exact(f"at {second}s", 10 if second < 300 else 4, size))
    agree(request, "autoscaler, stabilised", rows, source=KUBERNETES)


def test_the_sum_for_two_choices_matches_the_published_value() -> None:
    assert round(mean_time_with_choices(2, 0.9), 3) == 2.614
    assert round(mean_time_with_choices(2, 0.99), 3) == 5.432
    assert mean_time_with_choices(1, 0.9) == pytest.approx(10.0)


@pytest.mark.integration
def test_littles_law_holds_exactly() -> None:
    for params in (
        {"policy": "fixed", "workers": 3, "arrivals": "poisson", "horizon": 100},
        {"policy": "target-utilisation", "horizon": 60},
        {"policy": "queue-length", "routing": "two-choices", "horizon": 60, "latency": 0},
    ):
        sim = launch("scaling", params, 3)
        area = before = there = 0
        while not sim.over:  # how many there are, counted after each event
            sim.step()
            area += there * (sim.now - before)
            metrics = sim.metrics()
            before, there = sim.now, metrics["arrived"] - metrics["done"]
        assert there == 0 and metrics["done"] > 100
        assert metrics["in_system_mean"] == area / (metrics["elapsed"] * SECOND), "in whole microseconds"
        arrivals = metrics["arrived"] / metrics["elapsed"]
        assert metrics["in_system_mean"] == pytest.approx(arrivals * metrics["response_mean"], rel=1e-12)


def test_without_latency_response_and_time_in_system_are_the_same() -> None:
    settings = {"policy": "fixed", "workers": 3, "arrivals": "poisson", "horizon": 100, "latency": 0, "warmup": 0}
    metrics = simulate("scaling", params=settings, seed=3).metrics()
    assert metrics["response_mean"] == metrics["time_in_system_mean"]
