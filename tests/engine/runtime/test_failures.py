"""The record of exceptions in scenario code."""

from engine.runtime.failures import MAX_STORED_FAILURES, Failure, Failures


def test_all_failures_are_counted_and_only_the_first_are_stored():
    failures = Failures()
    for event in range(MAX_STORED_FAILURES + 2):
        failures.add(Failure("p-1", event, 0, "error"))
    assert failures.count == MAX_STORED_FAILURES + 2
    assert [one.event for one in failures.first] == list(range(MAX_STORED_FAILURES))


def test_a_saved_state_does_not_include_later_failures():
    failures, first = Failures(), Failure("p-1", 1, 0, "error")
    failures.add(first)
    state = failures.state()
    failures.add(Failure("p-2", 2, 0, "error"))
    failures.load(state)
    assert (failures.first, failures.count) == ([first], 1)
