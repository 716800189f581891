"""A history that is not linearizable names the update that a read missed."""

import pytest

from engine.checkers.checker import Anomaly, check_history
from engine.checkers.guarantees import Guarantee
from engine.checkers.models import Counter, Register, Set
from engine.checkers.operations import Operation
from engine.tools.explanation.violations.operations import find_missed_update
from tests.engine.tools.explanation.violations.support import Majority
from tests.support.explanations import assert_tells, checked_summary, played


def history_of(*steps):
    """Return the operations for tuples of a start, an end (0 if it is open), a call, an argument and a result."""
    history = []
    for number, (start, end, call, argument, result) in enumerate(steps):
        outcome = {"result": result, "returned": end, "returned_event": end, "status": "returned"} if end else {}
        history.append(Operation(number, number, call, "x", argument, start, start, **outcome))
    return history


def write(start, end, value):
    return start, end, "write", value, None


def read(start, end, value):
    return start, end, "read", None, value


@pytest.mark.parametrize(
    ("model", "steps", "expected"),
    [
        pytest.param(Register(), [write(1, 2, 5), write(3, 4, 6), read(5, 6, 5)], (1, 1), id="stale"),
        pytest.param(Register(), [write(1, 2, 5), write(3, 9, 6), read(4, 5, None)], (0, 0), id="initial"),
        pytest.param(Register(), [write(1, 0, 5), read(2, 3, 5), read(4, 5, None)], (0, 1), id="seen by a read"),
        pytest.param(
            Register(), [write(1, 3, 5), write(2, 4, 6), read(5, 6, 5), read(7, 8, 6)], (0, 2), id="concurrent writes"
        ),
        pytest.param(Register(), [write(1, 2, 5), (3, 4, "cas", (5, 6), True), read(5, 6, 5)], (1, 1), id="cas"),
        pytest.param(Register(), [write(1, 2, 5), read(3, 4, 99)], None, id="never written"),
        pytest.param(Counter(), [(1, 2, "add", 3, None), (3, 4, "add", 4, None), read(5, 6, 4)], (0, 0), id="counter"),
        pytest.param(Counter(), [(1, 2, "add", 3, None), read(5, 6, 6)], None, id="applied twice"),
        pytest.param(
            Set(), [(1, 2, "add", 3, None), (3, 4, "add", 4, None), (5, 6, "contains", 3, False)], (0, 0), id="set"
        ),
    ],
)
def test_the_missed_update_and_its_witness_are_found(model, steps, expected):
    guarantee, history = Guarantee("linearizable", model), history_of(*steps)
    anomaly = check_history(guarantee.new_checker(), history)
    assert isinstance(anomaly, Anomaly)
    missed = find_missed_update(guarantee, history, anomaly.operation, is_whole=True)
    assert (missed and (missed.update.number, missed.witness.number)) == expected


@pytest.mark.integration
def test_a_read_is_explained_with_its_replies_while_the_checker_waits_for_another_operation():
    history = played(Majority, {}, 0, "at 0s duplicate 100% r1 > c1\nat 0s partition c1,r1 | *", 3)
    assert not history.sim.invariant_checker.broken
    assert_tells(
        checked_summary(history, "linearizable"),
        "r1 receives Put value=7 from c1",
        r"c1 completes write x 7 after Ack from r1, r1 \(duplicated\)",
        r"c2 completes read x → nothing after Ack from r[23], r[23]\. "
        r"It started at 2\.000s and misses c1's write x 7, which had completed",
    )
