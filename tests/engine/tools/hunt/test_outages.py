"""The outage strategy cuts off the busiest agent for long, and only in scenarios with a `hunt_window`."""

from itertools import islice

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role
from engine.declarations.messages import Message
from engine.declarations.scenario import Scenario
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.strategies import TrialPlan, run_plan

LEADER = 2


class Heartbeat(Message):
    pass


class Peer(Agent):
    def __init__(self, params=None):
        pass

    def on_start(self):
        if self.id == LEADER:
            self.on_timer("heartbeat")

    def on_timer(self, name):
        for peer in range(LEADER):
            self.ctx.send(peer, Heartbeat())
        if self.ctx.now < 4 * SECOND:
            self.ctx.set_timer("heartbeat", 200 * MILLISECOND)

    def on_heartbeat(self, sender, message):
        if sender == LEADER:
            self.ctx.send(sender, Heartbeat())


class Endless(Scenario):
    name = "heartbeats"
    roles = (Role("p{}", Peer, 3),)


class Windowed(Endless):
    hunt_window = 4.0


def strategies(space):
    return [result.strategy for result in islice(Hunter(space).results(), 6)]


@pytest.mark.integration
def test_most_outages_isolate_the_busiest_agent_for_long():
    space = SearchSpace(Windowed, {})
    leader = space.base.survey.agents["peer"][LEADER]
    isolated = []
    for number in range(60):
        (result,) = run_plan(space, TrialPlan("outage", number))
        start, end = [fault for fault in result.schedule.faults if fault.at][:2]
        assert end.text == "heal" and end.at - start.at >= SECOND // 2
        isolated.append(start.text)
    assert 30 < isolated.count(f"partition {leader} | *") < 50
    partial = {text for text in isolated if not text.endswith("*")}
    assert partial == {f"partition {leader} | {peer}" for peer in space.base.survey.agents["peer"][:LEADER]}


def test_outages_need_a_window_and_partitions():
    assert strategies(SearchSpace(Windowed, {}))[:4] == ["random", "outage", "random", "outage"]
    assert "outage" not in strategies(SearchSpace(Windowed, {}, faults=("loss",)))
    assert "outage" not in strategies(SearchSpace(Endless, {}))
