"""The numbers in the reason for a pool size give that size."""

from __future__ import annotations

import re
from fractions import Fraction
from functools import partial
from math import ceil

import pytest

from engine.views.framing import Framer
from scenarios.launch import launch
from scenarios.scaling.policies import desired_size
from scenarios.scaling.reasons import utilization_reason

pytestmark = pytest.mark.usefixtures("few_samples")

SIZE_BY_PATTERN = {
    r"utilization ([\d.]+)% on (\d+) workers?, target (\d+)%": lambda busy, count, target: ceil(busy * count / target),
    r"(\d+) tasks? in the system, target ([\d.]+) per": lambda tasks, target: ceil(tasks / target),
    r"([\d.]+) tasks/s of ([\d.]+)s each within \S+ target (\d+)%(?:, plus (\d+))?": (
        lambda rate, service, target, extra: ceil(100 * rate * service / target) + extra
    ),
}


@pytest.mark.parametrize(
    ("total", "count", "printed"),
    [(1800, 2, "90%"), (2804, 3, "93.5%"), (2801, 3, "93.4%"), (1400, 3, "46.66%"), (1401, 3, "47%")],
)
def test_the_utilization_has_the_digits_that_the_size_needs(total: int, count: int, printed: str) -> None:
    target = Fraction(7, 10)
    size_for = partial(desired_size, count, 0, target=target)
    reason = utilization_reason(Fraction(total, 1000 * count), count, 0, target, size_for)
    assert reason == f"reported utilization {printed} on {count} workers, target 70%"


@pytest.mark.integration
@pytest.mark.parametrize("policy", ["target-utilisation", "queue-length", "predictive"])
def test_each_change_of_size_follows_from_its_event(policy: str) -> None:
    sim = launch("scaling", {"policy": policy, "target": 0.65}, 3, "at 10s spike x3 for 10s", record=True)
    sim.run(until=60)
    checked = 0
    for line in Framer(sim).event_lines():
        size = re.search(r"recommended (\d+)", line.text) or re.search(r"scales \w+ from \d+ to (\d+)", line.text)
        for pattern, size_for in SIZE_BY_PATTERN.items():
            if size and (numbers := re.search(pattern, line.text)):
                assert size_for(*[Fraction(number or 0) for number in numbers.groups()]) == int(size[1]), line.text
                checked += 1
    assert checked >= 3
