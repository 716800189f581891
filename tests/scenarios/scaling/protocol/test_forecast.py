"""The seasonal forecast of the arrival rate."""

import pytest

from scenarios.scaling.protocol.autoscaler.forecast import MIN_RATE, Forecast


def test_the_forecast_starts_again_if_its_expected_level_is_zero() -> None:
    forecast = Forecast(season=2)
    for rate in (3.0, 1.0, 5.0):  # the first season gives the level 2 and the trend −2
        forecast.update(rate)
    assert not forecast.is_initialized
    forecast.update(5.0)
    assert forecast.predict(2) == [5.0, 5.0]


def forecast_after(*rates: float, season: int = 0) -> Forecast:
    forecast = Forecast(season)
    for rate in rates:
        forecast.update(rate)
    return forecast


@pytest.mark.parametrize(("rates", "expected"), [((), 0.0), ((0.0,), MIN_RATE), ((8.0,), 8.0), ((8.0, 4.0, 2.0), 4.0)])
def test_the_forecast_is_the_recent_average_until_a_season_is_complete(rates: tuple, expected: float) -> None:
    forecast = forecast_after(*rates, season=4)
    assert (forecast.predict(2), forecast.samples) == ([expected] * 2, len(rates))


@pytest.mark.parametrize("season", [0, 1])
def test_without_a_season_the_level_takes_half_of_an_error_and_the_trend_a_twentieth(season: int) -> None:
    assert forecast_after(9.0, 11.0, season=season).predict(2) == [12.0, 14.0]
    assert forecast_after(9.0, 11.0, 32.0, season=season).predict(2) == pytest.approx([22 + 3, 22 + 6])


def test_a_periodic_load_is_predicted_exactly_for_several_periods() -> None:
    assert forecast_after(2.0, 8.0, 2.0, 2.0, season=3).predict(5) == pytest.approx([8, 2, 2, 8, 2])


def test_an_error_corrects_the_level_the_trend_and_its_own_seasonal_factor() -> None:
    # The first season gives the level 10, the trend 4 and the factors 0.8 and 1.2. The next rate is twice the forecast.
    level, trend, factor = 14 * 1.3, 4 + 0.21, 0.8 * 1.3
    predicted = forecast_after(8.0, 12.0, 22.4, season=2).predict(2)
    assert predicted == pytest.approx([(level + trend) * 1.2, (level + 2 * trend) * factor])


def test_a_forecast_stays_between_zero_and_twice_the_highest_rate() -> None:
    assert forecast_after(1.0, 5.0, 4.0).predict(9)[-1] == 10.0
    assert forecast_after(3.0, 1.0, 1.0).predict(9)[-1] == 0.0
