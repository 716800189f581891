"""The Byzantine behaviours of `membership`."""

from swarmscope import simulate


def test_the_messages_that_an_overloaded_member_reads_late_are_not_lost():
    sim = simulate("membership", script="at 0s byzantine m1 overloaded", until=12)
    assert sim.lifecycle.interceptors[0].queue
    assert sim.messages["dropped"] == 0
