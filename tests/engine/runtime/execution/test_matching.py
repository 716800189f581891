"""Which pending messages and timers a pattern can name."""

from __future__ import annotations

from engine.runtime.events import TARGET
from engine.runtime.execution.matching import pending_messages, pending_timers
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
