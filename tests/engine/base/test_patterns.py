"""The replacement for possessive groups."""

import re
import tracemalloc

import pytest

from engine.base.patterns import possessive


@pytest.mark.parametrize("count", [0, 1, 255, 256, 257, 1000])
def test_it_takes_every_whole_repetition_and_no_part_of_the_next(count):
    found = re.match(possessive(r" *+\n") + "(?P<rest>.*)", " \n" * count + "    a")
    assert found["rest"] == "    a"


def test_it_gives_no_repetition_back():
    assert re.match(possessive("ab") + "ab", "ab" * 600) is None


def test_at_least_one_repetition_can_be_required():
    pattern = re.compile(possessive("ab", at_least=1))
    assert pattern.match("ac") is None
    assert pattern.match("abac")[0] == "ab"


def test_a_long_text_needs_less_memory_than_its_own_size():
    pattern, text = re.compile(possessive("ab|cd")), "abcd" * 100_000
    tracemalloc.start()
    try:
        assert pattern.match(text).end() == len(text)
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < len(text)
