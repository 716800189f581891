"""The numbers in the reason for a pool size give that size."""

from fractions import Fraction

import pytest

from scenarios.scaling.protocol.autoscaler.formula import SizeFormula

FORMULA = SizeFormula(Fraction(7, 10))


@pytest.mark.parametrize(
    ("total", "count", "printed"),
    [(1800, 2, "90%"), (2804, 3, "93.5%"), (2801, 3, "93.4%"), (1400, 3, "46.66%"), (1401, 3, "47%")],
)
def test_the_utilization_has_the_digits_that_the_size_needs(total: int, count: int, printed: str) -> None:
    mean = Fraction(total, 1000 * count)
    size = FORMULA.desired_size(count, 0, mean)
    reason = FORMULA.utilization_reason(mean, size, reports=count, missing=0, starting=0)
    assert reason == f"reported utilization {printed} × {count} workers ÷ target 70% rounds up to {size}"


def test_workers_without_a_report_count_as_busy_for_scaling_down() -> None:
    assert FORMULA.utilization_reason(Fraction(38, 100), 7, reports=5, missing=3, starting=0) == (
        "(reported utilization 38% × 5 workers + 100% × 3) ÷ target 70% rounds up to 7; "
        "3 workers without a report count as busy"
    )


def test_a_utilization_within_the_tolerance_has_no_calculation() -> None:
    reason = FORMULA.utilization_reason(Fraction(75, 100), 4, reports=4, missing=0, starting=0)
    assert reason == "reported utilization 75% is within the tolerance of target 70%"
