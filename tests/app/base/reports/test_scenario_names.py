"""The names that `swarmscope commands SCENARIO` lists."""

import json

import pytest

from app.base.reports.scenario_names import scenario_names
from engine.declarations.parts import parts_of_agent
from engine.runtime.events import KIND, Kind
from engine.runtime.execution.conditions import read_condition
from engine.runtime.execution.matching import pattern_of_timer
from scenarios.launch import launch
from scenarios.registry import find, names
from tests.support.demos import recorded_demo


@pytest.mark.integration
def test_the_reference_has_the_names_that_the_example_exercises_use(run_cli):
    text = run_cli("commands pbft").out
    rows = [" ".join(line.split()) for line in text.splitlines()]
    assert {"progress view-change timeout", "ask next request"} <= set(rows)
    assert any(row.startswith("last_executed replica: ") for row in rows)
    notes = json.loads(run_cli("commands pow --json").out)["notes"]
    assert "left-branch" in [note["name"] for note in notes]


@pytest.mark.integration
def test_a_message_is_listed_with_its_other_names_on_the_screen():
    messages = scenario_names(find("auction"))["messages"]
    assert messages["call"].startswith("(call for proposals, cfp) ")
    assert messages["bid"].startswith("(propose) ")


def test_a_condition_accepts_each_listed_note_and_attribute():
    sim, listed = launch("raft", {}, 0), scenario_names(find("raft"))
    sim.run(until=0)
    for text in (*listed["notes"], *[f"s1 {name} = 1" for name in listed["attributes"]]):
        assert not read_condition(text, sim).holds(sim) or " = " in text


@pytest.mark.slow
@pytest.mark.parametrize("name", names())
def test_every_timer_of_the_demo_is_listed(name):
    listed = scenario_names(find(name))
    assert all(listed.values())
    for sim in recorded_demo(name):
        sim.run(events=300)
        timers = [event for event in sim.trace.ring if event[KIND] == Kind.TIMER]
        assert {pattern_of_timer(sim, timer).name for timer in timers} <= set(listed["timers"])


def test_the_attribute_of_a_part_is_listed_under_the_roles_that_have_the_part():
    sim, listed = launch("auction", {}, 0), scenario_names(find("auction"))["attributes"]
    manager = next(agent for agent in sim.agents if agent.role == "manager")
    names = listed.keys() & vars(parts_of_agent(manager)["leadership"])
    assert names and {listed[name].partition(":")[0] for name in names} == {"manager, standby"}
    assert listed["term"] == "manager, standby: numbers the periods of leadership"
