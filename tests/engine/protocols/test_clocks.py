"""Logical clocks: causes come before effects."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.protocols.clocks import LamportClock, VectorClock

HOSTS = "abc"
histories = st.lists(st.tuples(st.sampled_from(HOSTS), st.none() | st.integers(0, 30)), max_size=30)
"""Events: whose each is, and which earlier one its message comes from."""


@pytest.mark.integration
@given(histories)
def test_clocks_agree_with_the_happened_before_relation(events: list[tuple[str, int | None]]) -> None:
    lamport = {host: LamportClock() for host in HOSTS}
    vector = {host: VectorClock[str]() for host in HOSTS}
    before: list[set[int]] = []  # of each event, all that may be a cause of it
    numbers, stamps, last = [], [], dict[str, int]()
    for index, (host, heard) in enumerate(events):
        causes = [cause for cause in (last.get(host), heard) if cause is not None and cause < index]
        before.append({one for cause in causes for one in (*before[cause], cause)})
        from_message = heard is not None and heard < index
        numbers.append(lamport[host].tick(numbers[heard] if from_message else 0))
        vector[host].merge(stamps[heard] if from_message else {})
        vector[host].tick(host)
        stamps.append(VectorClock(vector[host]))
        last[host] = index
    for index, causes in enumerate(before):
        assert all(numbers[cause] < numbers[index] for cause in causes)
        assert {one for one, stamp in enumerate(stamps) if stamp.is_before(stamps[index])} == causes


def test_a_lamport_timestamp_exceeds_both_the_last_one_and_the_received_one() -> None:
    clock = LamportClock()
    assert [clock.tick(heard) for heard in (0, 5, 2, 7)] == [1, 6, 7, 8]


def test_a_merge_takes_the_maximum_for_each_host() -> None:
    clock = VectorClock({"a": 3, "b": 1})
    clock.merge({"a": 2, "b": 4, "c": 1})
    clock.tick("a")
    assert clock == {"a": 4, "b": 4, "c": 1}


@pytest.mark.parametrize(
    ("other", "is_before"),
    [({"a": 1, "b": 2}, True), ({"a": 1, "b": 1}, False), ({"a": 5}, False), ({"a": 1, "b": 1, "c": 1}, True)],
)
def test_a_vector_clock_is_not_before_an_equal_or_a_concurrent_one(other: dict[str, int], is_before: bool) -> None:
    assert VectorClock({"a": 1, "b": 1}).is_before(other) == is_before
