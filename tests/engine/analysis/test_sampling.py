"""Which windows the detectors read."""

from types import SimpleNamespace

import pytest

from engine.analysis.sampling import FULLY_READ, MAX_CREDIT, ROUTINE_INTERVAL, WindowSampler, WindowSummary
from engine.analysis.window import TracePoint
from engine.runtime.events import Kind


def window(end=FULLY_READ + 1, duration=100, size=1):
    events = [(1, 0, 1, 0, Kind.DELIVER, "message", 0, 0)] * size
    return SimpleNamespace(events=events, start=TracePoint(1, 0), end=TracePoint(end, duration), typical_delay=1)


def selected(*windows):
    """Return the positions of the selected `windows`, which follow two equal early ones."""
    sampler = WindowSampler()
    assert sampler.selects(window(1)) and sampler.selects(window(FULLY_READ))
    return [position for position, one in enumerate(windows) if sampler.selects(one)]


def test_an_unchanged_window_is_read_only_after_the_routine_interval():
    assert selected(*[window()] * (ROUTINE_INTERVAL + 3)) == [ROUTINE_INTERVAL]


def test_three_windows_are_read_after_a_change():
    assert selected(window(), *[window(duration=201)] * 5) == [1, 2, 3]


def test_a_window_is_not_read_without_enough_credit():
    assert selected(*[window(duration=201, size=MAX_CREDIT // 2)] * 3) == [0, 1]


@pytest.mark.parametrize(
    ("changes", "differs"),
    [
        ({"duration": 200}, False),
        ({"duration": 49}, True),
        ({"late": 10}, False),
        ({"late": 11}, True),
        ({"undelivered": 1}, True),
    ],
)
def test_a_window_differs_only_if_chance_does_not_explain_it(changes, differs):
    usual = WindowSummary(duration=100, late=2, undelivered=0)
    assert usual._replace(**changes).differs_from(usual) == differs
