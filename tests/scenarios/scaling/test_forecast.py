"""The seasonal forecast of the arrival rate."""

from __future__ import annotations

from scenarios.scaling.forecast import Forecast


def test_the_forecast_starts_again_if_its_expected_level_is_zero() -> None:
    forecast = Forecast(season=2)
    for rate in (3.0, 1.0, 5.0):  # the first season gives the level 2 and the trend −2
        forecast.update(rate)
    assert not forecast.is_initialized
    forecast.update(5.0)
    assert forecast.predict(2) == [5.0, 5.0]
