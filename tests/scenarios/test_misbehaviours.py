"""A built-in Byzantine mode answers only the questions that it knows, so a protocol can ask a new one."""

from copy import copy

import pytest

from scenarios.launch import launch, launch_sides
from scenarios.registry import find
from tests.support.scenarios import NAMES

USUAL_ANSWERS = (True, False, None, 0, (), object())


def assert_ignores_a_new_question(mode, agent):
    for usual in USUAL_ANSWERS:
        assert mode.choose(agent, "a new question", usual) is usual, mode.name


@pytest.mark.parametrize("name", NAMES)
def test_a_mode_gives_the_usual_answer_to_an_unknown_question(name):
    for sim in launch_sides(find(name), {}, 1)[1:]:
        for mode in sim.scenario.misbehaviours:
            for agent in map(sim.agent, sim.present()):
                assert_ignores_a_new_question(copy(mode), agent)


def test_a_strategic_voter_with_a_plan_gives_the_usual_answer_too():
    sim = launch("voting", {}, 1, "at 0s byzantine role:voter strategic")
    modes = sim.lifecycle.interceptors
    while not (planners := [agent for agent, mode in modes.items() if mode.plot]):
        assert sim.events < 5_000
        sim.run(events=sim.events + 10)
    assert_ignores_a_new_question(modes[planners[0]], sim.agent(planners[0]))
