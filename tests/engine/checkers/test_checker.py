"""The consistency checkers, compared with a brute-force search of all orders."""

from collections.abc import Callable, Iterator, Sequence
from itertools import combinations, permutations
from random import Random
from typing import Any

import pytest
from msgspec.structs import replace

from engine.checkers.checker import Anomaly, Checker, check_history
from engine.checkers.guarantees import Guarantee, GuaranteeName
from engine.checkers.models import UNKNOWN, Counter, Model, Queue, Register, Set
from engine.checkers.operations import Operation
from tests.benchmarks import judging

Call = tuple[str, Any]


def register(rng: Random) -> Call:
    call = rng.choice(["read", "read", "write", "cas"])
    return call, {"read": None, "write": rng.randrange(3), "cas": (rng.randrange(3), rng.randrange(3))}[call]


def counter(rng: Random) -> Call:
    return ("read", None) if rng.random() < 0.5 else ("add", rng.randrange(1, 3))


def elements(rng: Random) -> Call:
    call = rng.choice(["add", "remove", "contains", "read"])
    return call, None if call == "read" else rng.randrange(2)


def queue(rng: Random) -> Call:
    return ("take", None) if rng.random() < 0.5 else ("put", rng.randrange(3))


MODELS = [(Register(), register), (Counter(), counter), (Set(), elements), (Queue(), queue)]


def history(model: Model, draw: Callable[[Random], Call], seed: int, *, keys: str = "x") -> list[Operation]:
    """Generate a short correct history of three clients, and usually swap two of its results."""
    rng = Random(seed)
    free = [0, 0, 0]
    operations = []
    for number in range(rng.randrange(2, 7)):
        client = rng.randrange(3)
        invoked = free[client] + rng.randrange(1, 4)
        free[client] = returned = invoked + rng.randrange(1, 9)
        call, argument = draw(rng)
        op = Operation(number, client, call, rng.choice(keys), argument, invoked, invoked, UNKNOWN, returned, returned)
        op.status = "lost" if rng.random() < 0.15 else "returned"
        operations.append(op)
    states = dict.fromkeys(keys, model.initial)
    for op in sorted(operations, key=lambda op: rng.uniform(op.invoked, op.returned)):
        if op.status == "returned" or rng.random() < 0.5:
            states[op.key], result = model.apply(states[op.key], op.call, op.argument)
            op.result = result if op.status == "returned" else UNKNOWN
    completed = [op for op in operations if op.status == "returned"]
    if completed and rng.random() < 0.7:
        op, other = rng.choice(completed), rng.choice(completed)
        if op.call == other.call:
            op.result, other.result = other.result, op.result
    return operations


def has_order(model: Model, operations: Sequence[Operation], before: Callable[[Operation, Operation], bool]) -> bool:
    """Return whether any permutation, with any subset of the abandoned operations, is valid."""
    return any(_is_valid(model, order, before) for order in _orders(operations))


def _orders(operations: Sequence[Operation]) -> Iterator[tuple[Operation, ...]]:
    completed = [op for op in operations if op.status == "returned"]
    lost = [op for op in operations if op.status == "lost"]
    for size in range(len(lost) + 1):
        for subset in combinations(lost, size):
            yield from permutations([*completed, *subset])


def _is_valid(model: Model, order: Sequence[Operation], before: Callable[[Operation, Operation], bool]) -> bool:
    states: dict[str, Any] = {}
    for place, op in enumerate(order):
        if any(before(later, op) for later in order[place + 1 :]):
            return False
        states[op.key], result = model.apply(states.get(op.key, model.initial), op.call, op.argument)
        if op.status == "returned" and result != op.result:
            return False
    return True


def precedes_in_time(op: Operation, other: Operation) -> bool:
    return op.status == "returned" and op.returned <= other.invoked


def precedes_in_session(op: Operation, other: Operation) -> bool:
    return op.status == other.status == "returned" and op.client == other.client and op.number < other.number


def prefix(operations: Sequence[Operation], time: int) -> list[Operation]:
    """Return the history as of `time`, so that no read can observe a later write."""
    known = [op for op in operations if op.invoked < time]
    return [op if op.returned <= time else replace(op, status="lost", result=UNKNOWN) for op in known]


def holds(guarantee: GuaranteeName, model: Model, operations: Sequence[Operation]) -> bool:
    return check_history(Guarantee(guarantee, model).new_checker(), operations) == ""


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(("model", "draw"), MODELS, ids=[type(model).__name__ for model, _ in MODELS])
def test_a_history_is_linearizable_if_some_real_time_order_explains_it(
    model: Model, draw: Callable[[Random], Call]
) -> None:
    verdicts = set()
    for seed in range(400):
        operations = history(model, draw, seed)
        expected = has_order(model, operations, precedes_in_time)
        assert holds("linearizable", model, operations) == expected, (seed, list(map(str, operations)))
        verdicts.add(expected)
    assert verdicts == {True, False}


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize("keys", ["x", "xy"])
def test_a_history_is_sequential_if_some_order_preserves_each_clients_order(keys: str) -> None:
    verdicts = set()
    for seed in range(400):
        operations = history(Register(), register, seed, keys=keys)
        expected = all(has_order(Register(), prefix(operations, op.returned), precedes_in_session) for op in operations)
        assert holds("sequential", Register(), operations) == expected, (seed, list(map(str, operations)))
        verdicts.add(expected)
    assert verdicts == {True, False}


def test_exceeding_the_budget_is_inconclusive() -> None:
    """Twelve concurrent additions are followed by a read of an impossible sum."""
    adds = [Operation(n, n, "add", "x", 1, 0, result=None, returned=100, status="returned") for n in range(12)]
    read = Operation(12, 12, "read", "x", None, 200, result=99, returned=210, status="returned")
    assert (
        check_history(Guarantee("linearizable", Counter(), 100).new_checker(), [*adds, read])
        == "too many orders are possible"
    )
    assert isinstance(
        check_history(Guarantee("linearizable", Counter(), 100).new_checker(), [*adds[:5], read]), Anomaly
    )


def test_an_operation_that_never_returns_does_not_block_the_check() -> None:
    checker = Guarantee("linearizable").new_checker()
    checker.on_invoke(Operation(0, 0, "write", "x", 7))
    for number in range(1, 2000):
        op = Operation(number, 1, "write" if number % 2 else "read", "x", number if number % 2 else None, number)
        checker.on_invoke(op)
        op.result, op.returned, op.status = (None if number % 2 else number - 1), number, "returned"
        assert checker.on_complete(op) is None
    assert checker.verdict() == ""
    stale = Operation(2000, 1, "read", "x", None, 2000)
    checker.on_invoke(stale)
    stale.result, stale.returned, stale.status = 1, 2000, "returned"
    assert checker.on_complete(stale) or checker.verdict()


def check_online(checker: Checker, operations: Sequence[Operation]) -> Anomaly | str:
    """Check a history as a run does: an operation's result is unknown until it completes."""
    known = {op.number: replace(op, status="open", result=UNKNOWN, returned=-1) for op in operations}
    steps = [(op.invoked, True, op) for op in operations] + [(op.returned, False, op) for op in operations]
    for time, is_invocation, op in sorted(steps, key=lambda step: step[:2]):
        pending = known[op.number]
        if is_invocation:
            checker.on_invoke(pending)
            continue
        pending.status = op.status
        pending.result = op.result
        pending.returned = time if op.status == "returned" else -1
        if anomaly := checker.on_complete(pending):
            return anomaly
    return checker.verdict()


@pytest.mark.parametrize(("model", "draw"), MODELS, ids=[type(model).__name__ for model, _ in MODELS])
def test_a_failed_operation_has_no_effect(model: Model, draw: Callable[[Random], Call]) -> None:
    for seed in range(150):
        operations = history(model, draw, seed)
        operations[0].status, operations[0].result = "failed", UNKNOWN
        assert (check_online(Guarantee("linearizable", model).new_checker(), operations) == "") == has_order(
            model, operations, precedes_in_time
        ), seed


@pytest.mark.integration
def test_fifty_clients_on_one_key_get_a_verdict() -> None:
    operations = judging.history(400, keys=1, clients=50)
    assert check_online(Guarantee("linearizable").new_checker(), operations) == ""
    stale = next(op for op in reversed(operations) if op.call == "read")
    stale.result = next(op.argument for op in operations if op.call == "write")
    anomaly = check_online(Guarantee("linearizable").new_checker(), operations)
    assert isinstance(anomaly, Anomaly) and anomaly.operation.number == stale.number


def history_of(*rows: tuple[int, str, Any, int, int]) -> list[Operation]:
    """Build a history from tuples of client, call, value, invocation time and response time."""
    return [
        Operation(
            number,
            client,
            call,
            "x",
            value if call == "write" else None,
            invoked,
            0,
            value if call == "read" else None,
            returned,
            status="returned",
        )
        for number, (client, call, value, invoked, returned) in enumerate(rows)
    ]


def test_an_unobserved_write_is_ordered_before_the_observed_one() -> None:
    operations = history_of((0, "write", 1, 0, 5), (1, "write", 2, 1, 2), (1, "read", 2, 6, 7), (1, "read", 1, 8, 9))
    anomaly = check_online(Guarantee("linearizable").new_checker(), operations)
    assert isinstance(anomaly, Anomaly) and (anomaly.operation.number, anomaly.order) == (3, (0, 1, 2))


def test_other_operations_are_still_checked_after_a_late_response() -> None:
    writes = [(1, "write", n, 2 * n, 2 * n + 1) for n in range(1, 600)]
    operations = history_of((0, "read", 1, 0, 2000), *writes, (1, "read", 1, 2001, 2002))
    assert (
        check_online(Guarantee("linearizable").new_checker(), operations[:-1])
        == "a response arrived too late to be checked"
    )
    assert isinstance(check_online(Guarantee("linearizable").new_checker(), operations), Anomaly)


@pytest.mark.parametrize("guarantee", ["linearizable", "monotonic-reads", "monotonic-writes"])
def test_a_value_written_twice_causes_no_false_violation(guarantee: GuaranteeName) -> None:
    operations = history_of(
        (0, "write", 1, 0, 1), (1, "read", 1, 2, 6), (0, "write", 2, 3, 4), (0, "write", 1, 5, 9), (1, "read", 2, 7, 8)
    )
    assert check_online(Guarantee(guarantee).new_checker(), operations) == ""
