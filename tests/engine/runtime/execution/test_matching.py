"""Which pending messages and timers a pattern can name."""

from engine.base.commands.values import ANY_KIND, LinkSelector, MessagePattern, Selector, SelectorTerm, TimerPattern
from engine.runtime.events import MESSAGE, NUMBER, TARGET
from engine.runtime.execution.matching import matching_messages, matching_timers, pending_messages, pending_timers
from tests.support.engine import S, puppet_run


def test_pending_messages_are_in_sending_order_without_those_that_will_not_arrive() -> None:
    sim = puppet_run(4)
    sim.apply("latency 1s p-1 > p-2")
    sim.apply("loss 100% p-1 > p-4")
    for to in (1, 2, 3):
        sim.agents[0].ctx.send(to, "a")
    assert [event[TARGET] for event in pending_messages(sim)] == [1, 2]


def test_pending_timers_are_earliest_first_without_those_of_frozen_agents() -> None:
    sim = puppet_run()
    for agent in sim.agents:
        agent.ctx.set_timer("a", S - agent.id)
    sim.apply("freeze p-2")
    assert [event[TARGET] for event in pending_timers(sim, range(3))] == [2, 0]


def selector(*names: str) -> Selector:
    return Selector(tuple(map(SelectorTerm, names)))


def test_a_pattern_matches_the_oldest_message_of_each_link_that_is_not_excluded() -> None:
    sim, pattern = puppet_run(), MessagePattern(ANY_KIND, None)
    for to, text in ((1, "a"), (1, "b"), (2, "c")):
        sim.agents[0].ctx.send(to, text)
    oldest = matching_messages(sim, pattern)
    assert [event[MESSAGE] for event in oldest] == ["a", "c"]
    assert [event[MESSAGE] for event in matching_messages(sim, pattern, [oldest[0][NUMBER]])] == ["b", "c"]


def test_a_pattern_matches_the_reverse_direction_only_if_it_names_both() -> None:
    sim, ends = puppet_run(), (selector("p-1"), selector("p-2"))
    for source, to, text in ((0, 1, "forward"), (1, 0, "reverse"), (2, 0, "other")):
        sim.agents[source].ctx.send(to, text)
    for both, expected in ((False, ["forward"]), (True, ["forward", "reverse"])):
        pattern = MessagePattern(ANY_KIND, LinkSelector(*ends, both=both))
        assert [event[MESSAGE] for event in matching_messages(sim, pattern)] == expected


def test_a_pattern_matches_the_earliest_timer_of_that_name_of_each_agent() -> None:
    sim = puppet_run()
    for agent, name, delay in ((0, ("retry", 1), 4), (0, ("retry", 2), 3), (0, "tick", 2), (1, "retry", 1)):
        sim.agents[agent].ctx.set_timer(name, delay * S)
    timers = matching_timers(sim, TimerPattern(selector("p-1", "p-2"), "Retry"))
    assert [(event[TARGET], event[MESSAGE]) for event in timers] == [(0, ("retry", 2)), (1, "retry")]
