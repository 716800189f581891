"""The ticks of an axis and their labels."""

import pytest

from widgets.kit.axis import labels, ticks


@pytest.mark.parametrize(
    ("low", "high", "max_ticks", "expected"),
    [
        (0, 43, 3, [0, 20, 40]),
        (0, 43, 2, [0, 40]),
        (0, 7, 2, [0, 5]),
        (-30, 30, 3, [-20, 0, 20]),
        (-43, 0, 2, [-40, 0]),
    ],
)
def test_a_step_is_not_longer_than_the_axis(low: float, high: float, max_ticks: int, expected: list[float]) -> None:
    assert ticks(low, high, max_ticks) == expected


@pytest.mark.parametrize("max_ticks", [2, 3, 4, 6])
def test_an_axis_from_zero_has_another_tick(max_ticks: int) -> None:
    counts = {len(ticks(0, high / 100, max_ticks)) for high in range(1, 1_200)}
    assert 2 <= min(counts) <= max(counts) <= max_ticks


@pytest.mark.parametrize(
    ("values", "percent", "expected"),
    [
        ([0, 0.005, 0.01], True, ["0%", "0.5%", "1%"]),
        ([0, 0.0002, 0.0004], True, ["0%", "0.02%", "0.04%"]),
        ([0, 0.2, 3 * 0.2], True, ["0%", "20%", "60%"]),
        ([0, 0.5, 1], False, ["0.0", "0.5", "1.0"]),
        ([0.05, 0.15], False, ["0.05", "0.15"]),
        ([0, 2e6, 4e6], False, ["0", "2e+06", "4e+06"]),
        ([1e6, 1.002e6], False, ["1e+06", "1.002e+06"]),
        ([1, 1.00002], False, ["1", "1.00002"]),
    ],
)
def test_a_label_gives_the_value_of_its_tick(values: list[float], percent: bool, expected: list[str]) -> None:
    assert labels(values, percent) == expected
