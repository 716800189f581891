"""The minimum-cost assignment, compared with brute force."""

from functools import cache
from math import inf

import pytest
from hypothesis import given
from hypothesis import strategies as st

from engine.protocols.assignment import least_cost_workers

IMPOSSIBLE = 1e9


def cheapest(costs: list[list[float]], places: tuple[int, ...]) -> float:
    """The least total cost, by brute force: each task in turn to each worker that has a place left."""

    @cache
    def rest(task: int, left: tuple[int, ...]) -> float:
        if task == len(costs):
            return 0.0
        ways = [worker for worker, room in enumerate(left) if room]
        return min(
            (
                costs[task][worker] + rest(task + 1, (*left[:worker], left[worker] - 1, *left[worker + 1 :]))
                for worker in ways
            ),
            default=inf,
        )

    return rest(0, places)


@pytest.mark.integration
@given(tasks=st.integers(1, 8), places=st.lists(st.integers(1, 3), min_size=1, max_size=5), data=st.data())
def test_no_other_assignment_costs_less(tasks: int, places: list[int], data: st.DataObject) -> None:
    tasks = min(tasks, sum(places))
    cost = st.one_of(st.integers(0, 3), st.floats(0, 10, allow_subnormal=False), st.just(IMPOSSIBLE))
    row = st.lists(cost, min_size=len(places), max_size=len(places))
    costs = data.draw(st.lists(row, min_size=tasks, max_size=tasks))
    workers = least_cost_workers(costs, places)
    assert all(workers.count(worker) <= room for worker, room in enumerate(places))
    total = sum(costs[task][worker] for task, worker in enumerate(workers))
    assert total == pytest.approx(cheapest(costs, tuple(places)), abs=1e-4)


def test_a_new_task_moves_earlier_ones_if_that_lowers_the_total() -> None:
    assert least_cost_workers([[9, 1, 2], [1, 2, 9], [1, 9, 9]], [1, 1, 1]) == [2, 1, 0]


def test_a_full_worker_gives_up_the_task_that_is_cheapest_to_move() -> None:
    assert least_cost_workers([[1, 5], [1, 2], [1, 4]], [2, 2]) == [0, 1, 0]
