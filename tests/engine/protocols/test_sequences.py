"""The reorder buffer and the compact set of sequence numbers."""

import pickle

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.protocols.sequences import Numbers, Resequencer


@pytest.mark.integration
@given(st.permutations(range(1, 12)))
def test_messages_are_delivered_in_order(numbers: list[int]) -> None:
    order: Resequencer[str] = Resequencer()
    out = [text for number in numbers for text in order.add_and_release(number, f"m{number}")]
    assert out == [f"m{number}" for number in range(1, 12)]
    assert not order.early and order.last == 11


def test_a_gap_blocks_later_messages_until_give_up() -> None:
    order: Resequencer[str] = Resequencer()
    assert order.add_and_release(1, "a") == ["a"]
    assert order.add_and_release(4, "d") == order.add_and_release(3, "c") == []
    assert order.release_buffered() == ["c", "d"]
    assert order.add_and_release(2, "b") == ["b"], "late is better than never"
    assert order.add_and_release(5, "e") == ["e"]
    assert order.release_buffered() == []
    assert pickle.loads(pickle.dumps(order)) == order


@pytest.mark.integration
@given(st.lists(st.integers(-2, 30)))
def test_numbers_behaves_like_a_set(numbers: list[int]) -> None:
    found, plain = Numbers(), set[int]()
    for number in numbers:
        assert found.add(number) == (number > 0 and number not in plain)
        plain |= {number} if number > 0 else set()
        assert len(found) == len(plain)
    assert all((number in found) == (number in plain) for number in range(-2, 32))


def test_consecutive_numbers_take_constant_memory() -> None:
    found = Numbers()
    for number in range(1, 1000):
        found.add(number)
    assert found.below == 1000 and not found.above
