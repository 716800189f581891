"""Lines fold only if they repeat regularly, and only between the lines that do not."""

import pytest

from engine.tools.explanation.violations.folding import regular_series


def counting(*values):
    return {index: f"count → {value:,}" for index, value in enumerate(values, 1)}


def test_a_regular_series_folds_after_its_first_event():
    assert regular_series(counting(998, 999, 1000, 1001, 1002), set()) == [[2, 3, 4, 5]]


@pytest.mark.parametrize("jump", [6, 4, 0])
def test_a_counter_that_jumps_repeats_or_falls_starts_another_series(jump):
    assert regular_series(counting(1, 2, 3, 4, *range(jump, jump + 4)), set()) == [[2, 3, 4], [6, 7, 8]]


def test_times_may_advance_unevenly_but_not_go_back():
    texts = {index: f"seen → {time}s" for index, time in enumerate([1.5, 2.25, 3, 4.75, 4.5, 5, 6], 1)}
    assert regular_series(texts, set()) == [[2, 3, 4]]


def test_the_digits_of_a_name_are_not_a_counter():
    assert regular_series({index: f"w{index} and a-{index} leave" for index in range(1, 9)}, set()) == []


def test_interleaved_series_fold_separately():
    texts = {index: f"{'ping' if index % 2 else 'pong'} {index}" for index in range(1, 9)}
    assert regular_series(texts, set()) == [[3, 5, 7], [4, 6, 8]]


@pytest.mark.parametrize(("other", "fixed"), [({45: "the leader changes"}, set()), ({}, {45})])
def test_no_series_passes_another_event(other, fixed):
    texts = {10 * index: text for index, text in counting(*range(8)).items()}
    assert regular_series(texts | other, fixed) == [[20, 30, 40], [60, 70, 80]]
