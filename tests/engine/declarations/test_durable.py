"""A former name in `durable` keeps the attribute that it stands for."""

from dataclasses import dataclass

import pytest

from engine.declarations.durable import copy_durable_state, durable_attributes
from swarmscope import Agent, Role, Scenario, simulate


@dataclass
class Totals:
    kept: int = 0
    lost: int = 0


class Counter(Agent):
    renamed_attributes = {"ticks": "count", "total": "totals.kept"}  # noqa: RUF012

    def __init__(self, params):
        self.count = 0
        self.totals = Totals()

    def on_start(self):
        self.ctx.set_timer("tick", 1_000_000)

    def on_timer(self, name):
        self.count += 1
        self.totals = Totals(self.count, self.count)
        self.on_start()


def counter_with(names):
    return type("DurableCounter", (Counter,), {"durable": names})


@pytest.mark.parametrize(
    ("names", "count", "totals", "marked"),
    [
        (("ticks",), 3, Totals(0, 0), {"ticks", "count"}),
        (("total",), 0, Totals(3, 0), {"total", "totals"}),
        (("total", "totals"), 0, Totals(3, 3), {"total", "totals"}),
        ((), 0, Totals(0, 0), set()),
    ],
)
def test_a_former_name_survives_a_restart(names, count, totals, marked):
    kind = counter_with(names)

    class Counters(Scenario):
        name = "counters"
        title = "Counters"
        roles = (Role("c{}", kind, 2, digits=0),)

    agent = simulate(Counters, script="at 3.5s crash c1\nat 4s restart c1", until=4.5).agents[0]
    assert (agent.count, agent.totals) == (count, totals)
    assert set(durable_attributes(agent)) == marked


def test_a_part_that_the_fresh_agent_lacks_is_kept_whole():
    kind = counter_with(("total",))
    crashed, fresh = kind(None), kind(None)
    crashed.totals, fresh.totals = Totals(3, 4), None
    assert copy_durable_state(crashed, fresh).totals == Totals(3, 4)
