"""How versions order the operations of a session."""

import pytest

from engine.checkers.checker import Anomaly, check_history
from engine.checkers.operations import Operation
from engine.checkers.sessions import SessionChecker, SessionGuarantee


def is_violated(guarantee: SessionGuarantee, *steps: tuple[int, str, int, int]) -> bool:
    """Check operations that do not overlap. Each step is a client, a call, a value and a version."""
    history = []
    for number, (client, call, value, version) in enumerate(steps, 1):
        argument, result = (value, None) if call == "write" else (None, value)
        start, end = 10 * number, 10 * number + 5
        history.append(
            Operation(number, client, call, "x", argument, start, start, result, end, end, version, "returned")
        )
    return isinstance(check_history(SessionChecker(guarantee), history), Anomaly)


@pytest.mark.parametrize("version", [4, 5, 6])
def test_a_write_needs_a_higher_version_than_its_clients_previous_write(version):
    assert is_violated("monotonic-writes", (1, "write", 10, 5), (1, "write", 20, version)) == (version <= 5)


@pytest.mark.parametrize("version", [4, 5, 6])
def test_a_write_needs_a_higher_version_than_its_clients_previous_read(version):
    steps = (1, "write", 10, 5), (2, "read", 10, 5), (2, "write", 20, version)
    assert is_violated("writes-follow-reads", *steps) == (version <= 5)


@pytest.mark.parametrize("version", [4, 5, 6])
@pytest.mark.parametrize(("guarantee", "client"), [("read-your-writes", 1), ("monotonic-reads", 3)])
def test_a_read_needs_at_least_the_version_that_its_client_has_seen(guarantee, client, version):
    earlier = (1, "write", 10, 5), (3, "read", 10, 5), (2, "write", 20, version)
    assert is_violated(guarantee, *earlier, (client, "read", 20, version)) == (version < 5)
