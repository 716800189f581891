"""The engine reads the attributes of an agent's parts as the agent's own."""

import pytest

from engine.base.errors import ScenarioError
from engine.declarations.parts import Part
from engine.runtime.execution.role_selectors import complete_selector, matching_agents
from engine.runtime.liveness.progress import state_marks
from engine.tools.explanation.violations.reads import recorded_reads
from engine.views.framing import Framer
from swarmscope import Agent, AgentDisplay, Column, Field, Role, Scenario, simulate


class Clock(Part):
    def __init__(self):
        self.ticks = 0
        self.since_start = 0

    def tick(self):
        self.ticks += 1
        self.since_start += 1


class Diary(Part):
    def __init__(self, clock):
        self._clock = clock
        self.entries = []

    def write(self):
        self.entries.append(self._clock.ticks)


class Keeper(Agent):
    durable = ("clock.ticks", "entries")
    renamed_attributes = {"beats": "clock.ticks", "uptime": "since_start"}  # noqa: RUF012
    display = AgentDisplay(Field("count", "ticks so far", "clock.ticks"))

    def __init__(self, params):
        self.clock = Clock()
        self.diary = Diary(self.clock)
        self.parts = "its own"

    def on_start(self):
        self.ctx.set_timer("tick", 1_000_000 * (1 + self.id))

    def on_timer(self, name):
        self.clock.tick()
        self.diary.write()
        self.on_start()


class Keepers(Scenario):
    name, title = "keepers", "Keepers"
    roles = (Role("k{}", Keeper, 2),)
    columns = (Column("ticks", "ticks"),)


@pytest.mark.parametrize("name", ["ticks", "beats", "uptime"])
def test_selectors_and_conditions_find_an_attribute_of_a_part(name):
    sim = simulate(Keepers, script=f"when k1 {name} >= 3 crash {name}:1", until=5)
    assert [agent.clock.ticks for agent in sim.agents] == [5, 1]
    assert matching_agents(sim, f"{name}:5") == [0]
    assert "ticks:" in complete_selector(sim, "ti")


def test_a_restart_keeps_only_the_durable_attributes_of_a_part():
    keeper = simulate(Keepers, script="at 2.5s crash k1\nat 3s restart k1", until=4.5).agents[0]
    assert (keeper.clock.ticks, keeper.clock.since_start, keeper.diary.entries) == (3, 1, [1, 2, 3])


def test_a_durable_part_keeps_all_its_attributes_and_stays_shared(monkeypatch):
    monkeypatch.setattr(Keeper, "durable", ("clock",))
    keeper = simulate(Keepers, script="at 2.5s crash k1\nat 3s restart k1", until=4.5).agents[0]
    assert (keeper.clock.since_start, keeper.diary.entries) == (3, [3])


def test_an_attribute_of_a_part_is_durable_although_the_agent_forwards_it(monkeypatch):
    monkeypatch.setattr(Keeper, "entries", property(lambda keeper: keeper.diary.entries), raising=False)
    assert simulate(Keepers, script="at 2.5s crash k1\nat 3s restart k1", until=3.5).agents[0].entries == [1, 2]


def test_a_subclass_adds_former_names_to_those_of_its_base():
    class Heir(Keeper):
        renamed_attributes = {"pieces": "parts"}  # noqa: RUF012

    class Heirs(Keepers):
        roles = (Role("k{}", Heir, 2),)

    sim = simulate(Heirs, until=1.5)
    assert (matching_agents(sim, "pieces:its"), matching_agents(sim, "beats:1")) == ([0, 1], [0])


def test_the_parts_still_refer_to_each_other_after_a_rewind():
    sim = simulate(Keepers, until=2.5)
    checkpoint = sim.checkpoint()
    sim.run(until=4.5)
    sim.restore(checkpoint)
    sim.run(until=3.5)
    assert sim.agents[0].diary.entries == [1, 2, 3]


def test_the_inspector_and_the_columns_show_the_attributes_of_parts():
    inspection = Framer(simulate(Keepers, until=2.5)).inspect(0)
    assert [(item.name, item.attribute) for item in inspection.state] == [
        ("count", "ticks"),
        ("since_start", "since_start"),
        ("entries", "entries"),
        ("parts", "parts"),
    ]
    assert (inspection.durable, inspection.row.cells) == (("ticks", "entries"), ("2",))


def test_the_search_for_a_stall_compares_single_attributes():
    assert list(state_marks(simulate(Keepers, until=2.5), {"ticks"})) == [(0, "ticks", 2), (1, "ticks", 1)]


def test_an_explanation_learns_which_attributes_of_a_part_were_read():
    keeper = simulate(Keepers, until=2.5).agents[0]
    with recorded_reads([keeper]) as reads:
        keeper.diary.write()
    assert (reads, type(keeper.diary)) == ({0: ["entries", "ticks"]}, Diary)


def test_two_parts_cannot_have_an_attribute_of_the_same_name():
    class TwoClocks(Keeper):
        def __init__(self, params):
            super().__init__(params)
            self.spare = Clock()

    class Ambiguous(Keepers):
        roles = (Role("k{}", TwoClocks, 1),)

    with pytest.raises(ScenarioError, match=r"TwoClocks has both clock\.ticks and spare\.ticks; rename one"):
        simulate(Ambiguous, until=1)
