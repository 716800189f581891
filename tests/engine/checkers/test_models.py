"""The sequential specifications."""

import pytest

from engine.checkers.accounts import Account
from engine.checkers.models import (
    PENDING,
    UNKNOWN,
    Counter,
    Queue,
    Register,
    Set,
    UnknownOperationError,
    check_operation_name,
    depends_on_state,
)


def test_a_set_reads_as_a_sorted_tuple_without_duplicates():
    model, state = Set(), ()
    for call, argument in (("add", 3), ("add", 1), ("add", 3), ("add", 2), ("remove", 2), ("remove", 9)):
        state, _ = model.apply(state, call, argument)
    assert model.apply(state, "read", None)[1] == (1, 3)


def test_only_a_failed_cas_is_read_only():
    assert [Register().only_looks("cas", result) for result in (False, True, UNKNOWN)] == [True, False, False]


@pytest.mark.parametrize(("first_end", "is_possible"), [(2, False), (4, True)])
def test_items_may_be_taken_out_of_order_only_if_their_puts_overlap(first_end, is_possible):
    assert bool(Queue().outcomes((("a", 1, first_end), ("b", 3, 5)), "take", None, "b")) == is_possible


@pytest.mark.parametrize(("end", "is_possible"), [(PENDING, True), (2, False)])
def test_a_take_may_find_nothing_only_while_no_put_has_ended(end, is_possible):
    assert bool(Queue().outcomes((("a", 1, end),), "take", None, None)) == is_possible


def test_among_equal_items_a_take_removes_the_one_that_blocks_the_most():
    assert Queue().outcomes((("a", 1, 9), ("a", 2, 3)), "take", None, "a") == [(("a", 1, 9),)]


def test_a_failed_put_removes_only_its_own_item():
    queue = Queue()
    state = queue.begins(queue.begins((), "a", 1), "a", 2)
    assert queue.ends(state, 1, 0) == (("a", 2, PENDING),)


def test_a_transfer_that_may_not_arrive_raises_only_the_highest_balance():
    assert Account().outcomes((1, 2), "receive", 5, None) == [(6, 7)]
    assert Account().outcomes((1, 2), "may-receive", 5, None) == [(1, 7)]


@pytest.mark.parametrize(
    ("amount", "paid", "refused"),
    [(3, [(0, 2)], []), (4, [(0, 1)], [(3, 5)]), (5, [(0, 0)], [(3, 5)]), (6, [], [(3, 5)])],
)
def test_a_payment_needs_the_highest_balance_and_a_refusal_needs_a_lower_one(amount, paid, refused):
    outcomes = [Account().outcomes((3, 5), "pay", amount, result) for result in (True, False, UNKNOWN)]
    assert outcomes == [paid, refused, paid + refused]


@pytest.mark.parametrize(
    ("model", "call", "argument", "result", "expected"),
    [
        (Register(), "write", 1, None, False),
        (Register(), "read", None, None, True),
        (Register(), "cas", (1, 2), True, True),
        (Register(), "cas", (None, 2), True, True),
        (Counter(), "add", 1, None, False),
        (Queue(), "put", 1, None, False),
    ],
)
def test_an_acknowledgement_reveals_nothing_about_the_state(model, call, argument, result, expected):
    assert depends_on_state(model, call, argument, result) == expected


def test_session_guarantees_reject_only_other_names_for_a_read_or_a_write():
    for call in ("read", "append"):
        check_operation_name([], call, 1)
    for call in ("get", "Write"):
        with pytest.raises(UnknownOperationError):
            check_operation_name([], call, 1)
