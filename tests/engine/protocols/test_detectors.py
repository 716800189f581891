"""Failure detectors, compared with worked examples and the C library's normal distribution."""

import math
import pickle

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.base.streams import Stream
from engine.protocols.detectors import HIGHEST_PHI, PhiAccrualDetector, TimeoutDetector, ln_normal_tail

S = 1_000_000


def tail(x: float) -> float:
    return math.erfc(x / math.sqrt(2)) / 2


@pytest.mark.parametrize(
    "x", [-30.0, -8.0, -3.0, -2.0, -1.0, 0.0, 0.3, 1.0, 1.99, 2.0, 2.01, 3.0, 5.0, 8.0, 20.0, 35.0]
)
def test_the_normal_tail_matches_the_c_library(x: float) -> None:
    assert math.exp(ln_normal_tail(x)) == pytest.approx(tail(x), rel=1e-8)


def test_the_log_of_the_normal_tail_does_not_underflow() -> None:
    assert ln_normal_tail(1000.0) == pytest.approx(-0.5e6 - math.log(1000 * math.sqrt(2 * math.pi)), rel=1e-9)
    assert ln_normal_tail(-1000.0) == 0.0


@pytest.mark.integration
@given(st.floats(-20.0, 40.0), st.floats(0.001, 5.0))
def test_the_normal_tail_is_decreasing(x: float, step: float) -> None:
    assert ln_normal_tail(x + step) <= ln_normal_tail(x) <= 0.0


# --- timeout --------------------------------------------------------------------------------------


def test_the_timeout_detector_suspects_after_the_timeout() -> None:
    detector = TimeoutDetector(2 * S, 0)
    detector.heartbeat(1 * S)
    assert [detector.suspicion(at * S) for at in (1, 2, 3, 5)] == [0.0, 0.5, 1.0, 2.0]
    assert not detector.suspects(3 * S)
    assert detector.suspects(3 * S + 1)
    detector.heartbeat(4 * S)
    assert not detector.suspects(4 * S)


def test_a_heartbeat_out_of_order_changes_nothing() -> None:
    detector = TimeoutDetector(2 * S, 0)
    detector.heartbeat(5 * S)
    detector.heartbeat(3 * S)
    assert detector.last == 5 * S
    assert detector.suspicion(4 * S) == 0.0


def test_the_timeout_must_be_positive() -> None:
    with pytest.raises(ValueError, match="at least 1us"):
        TimeoutDetector(0, 0)


# --- phi accrual ----------------------------------------------------------------------------------


def beating(intervals: list[int], **options: object) -> tuple[PhiAccrualDetector, int]:
    """A detector whose window holds just these intervals, and when the last heartbeat came."""
    detector = PhiAccrualDetector(intervals[0], 0, window=len(intervals), **options)  # type: ignore[arg-type]
    now = 0
    for interval in [*intervals[:2], *intervals]:
        now += interval
        detector.heartbeat(now)
    return detector, now


def test_phi_is_minus_log_of_the_probability_of_the_silence() -> None:
    detector, last = beating([900_000, 1_100_000] * 5)
    assert detector.mean == 1_000_000.0
    assert detector.deviation == 100_000.0
    assert detector.phi(last) == 0.0
    assert detector.phi(last + S) == pytest.approx(-math.log10(0.5))
    for silence in (1_100_000, 1_300_000, 1_600_000, 2_000_000):
        expected = -math.log10(tail((silence - 1_000_000) / 100_000))
        assert detector.phi(last + silence) == pytest.approx(expected, rel=1e-9)
        assert detector.suspicion(last + silence) == detector.phi(last + silence)


def test_phi_of_exponential_intervals_is_linear_in_the_silence() -> None:
    detector, last = beating([1_000_000] * 4, distribution="exponential")
    assert detector.phi(last + 1_000_000) == pytest.approx(math.log10(math.e))
    assert detector.phi(last + 7_000_000) == pytest.approx(7 * math.log10(math.e))
    assert detector.phi(last + 10**16) == HIGHEST_PHI


def test_the_detector_suspects_at_and_above_the_threshold() -> None:
    detector, last = beating([900_000, 1_100_000] * 5, threshold=2.0)
    at = next(silence for silence in range(0, 3 * S, 1000) if detector.suspects(last + silence))
    assert detector.phi(last + at) >= 2.0 > detector.phi(last + at - 1000)
    assert tail((at - 1_000_000) / 100_000) == pytest.approx(0.01, rel=0.05)


@pytest.mark.integration
def test_one_false_alarm_in_a_hundred_at_phi_two() -> None:
    stream, detector, alarms, now = Stream(7, "beats"), PhiAccrualDetector(S, 0, threshold=2.0, window=1000), 0, 0
    for _ in range(20_000):
        interval = round(S + 100_000 * sum(stream.uniform() - 0.5 for _ in range(12)))  # normal, nearly
        alarms += detector.suspects(now + interval)
        now += interval
        detector.heartbeat(now)
    assert 0.007 < alarms / 20_000 < 0.013


def test_the_detector_adapts_to_a_slow_network() -> None:
    detector, last = beating([S] * 50, threshold=8.0, least_deviation=50_000)
    assert detector.suspects(last + 2 * S)
    for gap in [2 * S, 3 * S] * 25:
        last += gap
        detector.heartbeat(last)
    assert not detector.suspects(last + 4 * S)


def test_regular_heartbeats_do_not_make_the_detector_oversensitive() -> None:
    patient, last = beating([S] * 10, least_deviation=100_000)
    assert patient.phi(last + S + 1) == pytest.approx(-math.log10(0.5), rel=1e-3)
    nervous, last = beating([S] * 10)
    assert nervous.deviation == 0.0
    assert nervous.phi(last + S) == 0.0
    assert nervous.phi(last + S + 1) == HIGHEST_PHI


def test_the_initial_estimate_applies_until_heartbeats_arrive() -> None:
    detector = PhiAccrualDetector(S, 5 * S)
    assert detector.mean == S
    assert detector.deviation == S / 4
    assert not detector.suspects(6 * S)
    assert detector.suspects(8 * S)


def test_only_intervals_in_the_window_count() -> None:
    detector = PhiAccrualDetector(S, 0, window=3)
    for now in (10, 20, 30, 40):
        detector.heartbeat(now * S)
    detector.heartbeat(40 * S)
    detector.heartbeat(35 * S)
    assert list(detector.intervals) == [10 * S] * 3
    assert detector.total == 30 * S
    assert detector.squares == 300 * S * S


def test_invalid_settings_are_rejected() -> None:
    with pytest.raises(ValueError, match="at least 1us apart"):
        PhiAccrualDetector(0, 0)
    with pytest.raises(ValueError, match="at least 1 interval"):
        PhiAccrualDetector(S, 0, window=0)


@pytest.mark.integration
@given(st.lists(st.integers(1, 10 * S), min_size=1, max_size=50), st.integers(0, 100 * S))
def test_a_copy_of_the_detector_gives_the_same_results(intervals: list[int], silence: int) -> None:
    detector = PhiAccrualDetector(S, 0, window=20)
    now = 0
    for interval in intervals:
        now += interval
        detector.heartbeat(now)
    copy = pickle.loads(pickle.dumps(detector))
    assert vars(copy) == vars(detector)
    assert copy.phi(now + silence) == detector.phi(now + silence) >= 0.0
    assert copy.suspects(now + silence) == (detector.phi(now + silence) >= detector.threshold)
