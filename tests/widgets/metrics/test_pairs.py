"""Two values of one metric in one format."""

import pytest

from engine.base.viewdata.formatting import NO_VALUE, format_metric
from widgets.metrics.pairs import pair_forms


@pytest.mark.parametrize(
    ("own", "other", "unit", "pairs"),
    [
        ("18.69", "19.31", "", ["18.69 19.31", "18.7 19.3"]),
        ("78%", "77.9%", "", ["78.0% 77.9%"]),
        ("5", "4", "tx", ["5 tx 4 tx", "5 4"]),
        ("1.20", "1.44", "s", ["1.20s 1.44s", "1.2s 1.4s", "1.20 1.44", "1.2 1.4"]),
        ("12,345", "900", "", ["12,345 900", "12.3k 0.9k", "12k 1k"]),
        (NO_VALUE, "4", "s", ["no data 4s", "n/a 4s", "no data 4", "n/a 4"]),
        (NO_VALUE, NO_VALUE, "s", ["no data no data", "n/a n/a"]),
    ],
)
def test_both_values_lose_their_digits_together_then_their_units_and_stay_different(own, other, unit, pairs):
    assert list(map(" ".join, pair_forms(own, other, unit).precise)) == pairs


@pytest.mark.parametrize(
    ("own", "other", "pair"),
    [(0.0042, 0.2549, ("<0.01", "0.25")), (0.005, 0.0042, ("0.0050", "0.0042")), (0.0, 2.5, ("0.00", "2.50"))],
)
def test_no_digit_is_invented_and_a_small_value_does_not_read_as_zero(own, other, pair):
    assert pair_forms(format_metric(own), format_metric(other), "").precise[0] == pair
