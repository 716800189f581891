"""Only a key that a keyboard repeats counts as held."""

from itertools import accumulate

import pytest

from app.ui.terminal.held_key import HeldKey


def after(gaps, held=None):
    held = held or HeldKey()
    for time in accumulate([0, *gaps]):
        held.record("down", time)
    return held


@pytest.mark.parametrize(("delay", "interval"), [(0.25, 0.033), (0.66, 0.04), (0.5, 0.083), (0.18, 0.015)])
def test_a_delay_and_then_quick_repeats_are_a_held_key(delay, interval):
    assert after([delay, *[interval] * 5]).is_held


@pytest.mark.parametrize(
    "gaps",
    [[0.13] * 20, [0.3] * 20, [0.3, 0.08, 0.08], [0.05] * 20, [0.4, *[0.0001] * 20], [0.4, *[0.033] * 9, 0.3]],
    ids=["quick presses", "slow presses", "a triple tap", "a script", "a burst", "a press after the release"],
)
def test_separate_presses_are_not_a_held_key(gaps):
    assert not after(gaps).is_held


def test_another_key_ends_a_held_key():
    held = after([0.4, *[0.033] * 5])
    held.record("up", 0.6)
    assert not held.is_held


@pytest.mark.parametrize("stall", [0.2, 0.9, 5])
def test_a_key_stays_held_when_its_delayed_repeats_arrive_together(stall):
    held = [0.4, *[0.033] * 15]
    assert after([*held, stall, 0]).is_held
    assert after([*held, stall, *[0] * 26, 0.033, stall, 0]).is_held
    assert not after([*held, stall, 0.08]).is_held
    assert not after([*held, stall, 0.3, 0, 0]).is_held


@pytest.mark.parametrize("stall", [1.5, 9])
def test_steady_repeats_are_a_held_key_after_a_stall_before_the_first_repeat(stall):
    delayed = [stall, *[0] * 32]
    assert not after(delayed).is_held
    assert after([*delayed, *[0.033] * 3]).is_held
