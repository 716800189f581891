"""Checks the story "How it works" of gossip against the agents' state."""

import pytest

from engine.base.duration import NEVER, SECOND
from scenarios.gossip.screen import views
from tests.support.normal_case import run_to_next_stop, tell
from tests.support.stop_rules import check_stop
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration


def holders(sim, version):
    return {agent.id for agent in sim.agents if "f1" in agent.facts and agent.facts["f1"].version >= version.version}


@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
@pytest.mark.parametrize("update_interval", [6.0, 0.7])
def test_the_picture_follows_the_next_version_to_its_last_receiver(mode, update_interval):
    sim = start_demo("gossip", 2, mode=mode, update_interval=update_interval).sim
    log, marks = sim.fault_log.normal_case, []
    sim.run_to(SECOND, NEVER)
    log.begin()
    while told := run_to_next_stop(sim):
        check_stop(told.stop)
        spread = views.main_view(sim).parts[0]
        assert {one.agent for one in spread.hearings} == holders(sim, log.current.version)
        marks += [(spread.hearings.index(spread.marked), spread.marked_meaning)] if spread.marked else []
    (first, way), last = marks
    assert first == 1 and way in mode.split("-") and last == (15, "last")


@pytest.mark.parametrize("params", [{}, {"mode": "push", "k": 1}, {"mode": "pull", "removal": "coin"}])
def test_the_story_of_a_rumour_ends_when_no_agent_spreads_it(params):
    sim = start_demo("gossip", 5, protocol="rumour", update_interval=30.0, **params).sim
    stops = tell(sim)
    for told in stops:
        check_stop(told.stop)
    assert not stops[-1].is_missed and not any(agent.hot for agent in sim.agents)
    assert (stops[-1].stop.tone == "good") == (len(holders(sim, sim.fault_log.normal_case.current.version)) == 16)


def test_a_distant_update_is_reached_within_seconds_on_the_screen():
    sim = start_demo("gossip", 1, agents=4, update_interval=200.0).sim
    log, on_screen = sim.fault_log.normal_case, 0.0
    log.begin()
    while len(log.stops) < 2:
        on_screen += (log.next_chance - sim.now) / log.current.pace
        sim.run_to(log.next_chance, NEVER)
    assert on_screen < 6 * SECOND and len(holders(sim, log.current.version)) == 1


def test_a_run_without_further_updates_has_no_story():
    assert not start_demo("gossip", 1, update_interval=0.0).sim.fault_log.normal_case.is_available
