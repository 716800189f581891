"""The groupings of the events in a window."""

from engine.analysis.critical_path import critical_path_share
from engine.analysis.window import Window
from engine.base.duration import MILLISECOND
from engine.runtime.events import MESSAGE
from tests.support.engine import Do, puppet_run


def window_of(sim, *sends):
    """Send each (source, target, message), and return the window of the next second."""
    after = sim.events
    for source, target, message in sends:
        sim.agents[source].ctx.send(target, message)
    sim.run(until=1)
    return Window(sim, after, follows_gap=False)


def test_messages_include_lost_ones_but_not_those_to_the_sender_itself():
    sim = puppet_run()
    sim.apply("loss 100% p-1 > p-3")
    window = window_of(sim, (0, 0, "own"), (0, 1, "delivered"), (0, 2, "lost"))
    assert {event[MESSAGE] for event in window.messages} == {"delivered", "lost"}
    assert [event[MESSAGE] for event in window.undelivered] == ["lost"]


def test_one_busy_and_slow_sender_does_not_shift_the_typical_delay():
    sim = puppet_run()
    sim.apply("latency 50ms p-1 > p-2")
    assert window_of(sim, *[(0, 1, "slow")] * 5, (1, 2, "a"), (2, 0, "b")).typical_delay == MILLISECOND


def test_a_message_that_a_command_released_is_not_timed():
    sim = puppet_run()
    sim.apply("freeze p-2")
    sim.schedule("at 500ms thaw p-2")
    assert set(window_of(sim, (0, 1, "held"), (0, 2, "timed")).delays) == {MILLISECOND}


def test_a_reply_goes_back_to_the_sender_of_its_trigger():
    window = window_of(puppet_run(), (0, 1, Do((("send", 0, "back"), ("send", 2, "onward")))))
    assert [event[MESSAGE] for event in window.messages if window.is_reply(event)] == ["back"]


def test_a_message_that_causes_nothing_is_on_no_critical_path():
    sim = puppet_run()
    sim.apply("latency 3ms p-2 > p-3")
    window = window_of(sim, (0, 1, Do((("send", 2, Do((("send", 0, "last"),))),))))
    assert [critical_path_share(window, [agent]) for agent in range(3)] == [0.25, 0.75, 0.0]
