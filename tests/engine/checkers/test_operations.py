"""The history of client operations."""

import pytest

from engine.checkers.sessions import SessionChecker
from tests.support.engine import puppet_run


@pytest.fixture(params=["unchecked", "checked"])
def operations(request):
    operations = puppet_run().operations
    if request.param == "checked":
        operations.checkers["sessions"] = SessionChecker("read-your-writes")
    return operations


def test_only_the_first_response_counts(operations):
    number = operations.invoked(0, "read", "x")
    operations.invoked(1, "read", "x")
    for _ in range(2):
        operations.returned(number)
    assert (operations.completed, operations.count_open()) == (1, 1)


@pytest.mark.parametrize("ending", ["failed", "gave_up"])
def test_an_operation_that_failed_or_was_abandoned_is_neither_open_nor_completed(operations, ending):
    number = operations.invoked(0, "write", "x", 1)
    getattr(operations, ending)(number)
    operations.returned(number)
    assert (operations.completed or 0, operations.count_open()) == (0, 0)
