"""The key-value state machine and its client sessions."""

from engine.protocols.store import Command, Outcome, Store


def test_a_read_or_a_failed_cas_observes_the_version_of_the_last_write() -> None:
    store, calls = Store(), [("write", 1), ("read", None), ("cas", (2, 3)), ("cas", (1, 3))]
    outcomes = [store.apply(Command(0, index, call, "x", value), index) for index, (call, value) in enumerate(calls, 1)]
    assert outcomes == [Outcome(None, 1), Outcome(1, 1), Outcome(False, 1), Outcome(True, 4)]


def test_an_earlier_command_is_not_executed_and_a_copy_has_its_own_sessions() -> None:
    store = Store()
    store.apply(Command(0, 2, "write", "x", 2), 1)
    store.copy().apply(Command(1, 1, "write", "x", 3), 2)
    store.apply(Command(0, 1, "write", "x", 1), 2)
    assert store.read("x") == Outcome(2, 1) and list(store.sessions) == [0]


def test_a_retried_command_returns_its_first_outcome_and_has_no_effect() -> None:
    store, cas = Store(), Command(0, 1, "cas", "x", (None, 1))
    store.apply(cas, 1)
    store.apply(Command(1, 1, "write", "x", None), 2)
    assert (store.apply(cas, 3), store.read("x")) == (Outcome(True, 1), Outcome(None, 2))
