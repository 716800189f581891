"""The generated tasks, the load forecast, and the queueing formulas."""

import math
import pickle
from typing import Any

import pytest

from scenarios.launch import launch
from scenarios.scaling.checks.theory import erlang_c, mean_time_with_choices, mean_wait, squared_variation
from scenarios.scaling.protocol.autoscaler.forecast import MIN_RATE, Forecast
from scenarios.scaling.queries import cluster


@pytest.mark.integration
def test_priorities_and_kinds_have_their_shares() -> None:
    sim = launch("scaling", {"kinds": 4, "arrivals": "poisson", "arrival_rate": 10_000, "horizon": 1, "loss": 1}, 1)
    sim.run(until=1)
    drawn = list(cluster.clients(sim).pending.values())
    assert [sum(one.priority == priority for one in drawn) / len(drawn) for priority in range(3)] == pytest.approx(
        [0.3, 0.5, 0.2], abs=0.02
    )
    assert [sum(one.kind == kind for one in drawn) / len(drawn) for kind in range(4)] == pytest.approx(
        [0.25] * 4, abs=0.02
    )


@pytest.mark.integration
def test_one_seed_gives_the_same_tasks_for_any_pool() -> None:
    def sizes(**params: Any) -> list[int]:
        sim = launch("scaling", {"horizon": 20, **params}, 5)
        sim.finish()
        clients = cluster.clients(sim)
        return [clients.arrived, clients.sizes.position]

    assert sizes() == sizes(policy="fixed", workers=9) == sizes(routing="two-choices", teams=2)


# Forecasts


def test_a_forecast_learns_the_season_after_one_period() -> None:
    forecast = Forecast(season=12)
    wave = [10 + 5 * math.sin(2 * math.pi * at / 12) for at in range(48)]
    for at, rate in enumerate(wave):
        assert forecast.is_initialized == (at >= 12)
        forecast.update(rate)
    assert forecast.predict(6) == pytest.approx(wave[:6], rel=0.15)


def test_the_equations_of_winters_by_hand() -> None:
    """A season of 12, 10, 8, 10 has the level 10, falls by 2/3 each time, and weighs 1.2, 1, 0.8, 1. Then 14 come where
    28/3 · 1.2 = 11.2 were expected."""
    forecast = Forecast(season=4)
    for rate in (12.0, 10.0, 8.0, 10.0):
        forecast.update(rate)
    assert forecast.predict(2) == pytest.approx([11.2, 26 / 3])
    forecast.update(14.0)
    level = 0.3 * 14 / 1.2 + 0.7 * 28 / 3  # 10.0333
    trend = 0.05 * (level - 10) - 0.95 * 2 / 3  # −0.6317
    weight = 0.3 * 14 / (28 / 3) + 0.7 * 1.2  # 1.29
    assert forecast.predict(4) == pytest.approx([9.401667, 7.016, 8.138333, 9.6836], rel=1e-6)
    assert forecast.predict(4)[-1] == pytest.approx((level + 4 * trend) * weight)


def test_the_equations_of_holt_by_hand() -> None:
    forecast = Forecast()
    for rate in (10.0, 12.0, 15.0):  # level 11 and trend 2 after two of them; 13 was expected
        forecast.update(rate)
    assert forecast.predict(2) == pytest.approx([14 + 2.1, 14 + 4.2])


def test_without_a_season_it_uses_level_and_trend() -> None:
    forecast = Forecast()
    assert forecast.predict(2) == [0.0, 0.0]
    for rate in range(1, 30):
        forecast.update(float(rate))
    assert forecast.predict(3) == pytest.approx([30, 31, 32], rel=0.05)


def test_a_forecast_stays_bounded() -> None:
    forecast = Forecast(season=4)
    for rate in (0.0, 0.0, 0.0, 0.0, 100.0, 0.0, 0.0, 100.0, 0.0, 0.0):
        forecast.update(rate)
        assert all(0.0 <= one <= 2 * max(forecast.highest, MIN_RATE) for one in forecast.predict(8))
    copy = pickle.loads(pickle.dumps(forecast))
    assert copy.predict(8) == forecast.predict(8)


# Theory


def test_erlang_c_for_one_server_is_its_load() -> None:
    assert erlang_c(1, 0.3) == pytest.approx(0.3)
    assert erlang_c(2, 2.0) == erlang_c(2, 5.0) == 1.0
    assert erlang_c(1000, 900.0) < 0.01
    assert mean_wait(2, 3.0, 1.0) == math.inf


def test_one_server_by_pollaczek_and_khinchine() -> None:
    assert mean_wait(1, 0.5, 1.0, squared_variation("deterministic", 0)) == pytest.approx(0.5)
    assert mean_wait(1, 0.5, 1.0, squared_variation("uniform", 0)) == pytest.approx(2 / 3)
    assert squared_variation("pareto", 3.0) == pytest.approx(1 / 3)
    assert mean_wait(1, 0.5, 1.0, squared_variation("pareto", 2.0)) == math.inf


def test_more_choices_help_less_and_less() -> None:
    one, two, three = (mean_time_with_choices(choices, 0.95) for choices in (1, 2, 3))
    assert one > 4 * two > 4 * three > 4
    assert mean_time_with_choices(2, 1.0) == math.inf
