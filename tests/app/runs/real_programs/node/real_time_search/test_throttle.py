"""The number of clusters follows the load of the machine."""

from contextlib import ExitStack

from app.runs.real_programs.node.real_time_search.throttle import Throttle


def test_one_overload_lowers_the_limit_once_and_a_test_on_time_raises_it():
    throttle, slots = Throttle(10), []
    with ExitStack() as stack:
        for _ in range(10):
            slots.append(stack.enter_context(throttle.admit()))
            throttle.report_started(slots[-1])
        for slot in slots:
            throttle.report_late(slot)
    assert (throttle.limit, throttle.peak) == (6, 10) and all(slot.was_shared for slot in slots)
    with throttle.admit() as slot:
        throttle.report_started(slot)
    assert throttle.limit == 7 and not slot.was_shared
