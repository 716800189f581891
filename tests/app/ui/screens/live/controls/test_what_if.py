"""After a fault, another value repeats the faults, and that run and `V` compare both costs."""

import math

import pytest
from msgspec.structs import replace

from app.runs.control_run.report import fault_costs
from app.runs.live.launch import start_session
from app.runs.live.session import Session
from app.runs.live.several_runs.compared_costs import ComparedCosts
from engine.base.duration import NEVER, SECOND, seconds
from engine.base.viewdata.status_text import CostHeadline
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.app import Clock, action_list, choose_action, live, open_live_screen, press, settle, toasts

pytestmark = pytest.mark.integration


def demo(scenario, script="", seed=1, **params):
    kind = find(scenario)
    return Session(scenario, {**kind.presets["demo"], **params}, seed, tuple(read_script(script, kind)), paused=True)


def compared(session, **change):
    """Return the measured costs of `session` and of its variation, and the session of the latter."""
    varied = replace(session, params={**session.params, **change})
    costs = ComparedCosts(find(session.scenario), session, varied, Clock())
    assert not costs.work(math.inf)
    return costs, varied


def analyzed(session, time, figure):
    history = start_session(session, Clock()).history
    history.advance(time, NEVER)
    return max(period["recovery"][figure] for period in fault_costs(history))


@pytest.mark.parametrize(
    ("session", "change"),
    [
        (demo("pbft", "at 2s crash r0", seed=3), {"timeout": "2s"}),
        (
            demo("raft", "at 620ms crash leader\nat 2s restart state:crashed\nat 3s crash leader", seed=2),
            {"servers": 3},
        ),
    ],
)
def test_both_outages_are_those_that_analyze_gives_for_a_longer_run(session, change):
    costs, varied = compared(session, **change)
    for cost, one in ((costs.before, session), (costs.after, varied)):
        assert cost.is_final and not cost.problem
        assert 0 < round(seconds(cost.outage), 4) == analyzed(one, cost.time + SECOND, "outage")


def test_a_run_that_never_recovers_has_an_outage_that_lasts():
    costs, _ = compared(demo("raft", "at 620ms crash s1,s2,s3"), servers=7)
    assert (costs.before.outage_lasts, costs.before.is_final) == (True, False)
    assert (costs.after.outage_lasts, costs.after.is_final) == (False, True)


def test_a_backlog_without_an_outage_has_the_catch_up_time_of_analyze():
    session = demo("scaling", "at 13s crash w-3")
    costs, _ = compared(session, workers=2)
    assert (costs.before.outage, costs.after.outage) == (0, 0)
    assert 0 < round(seconds(costs.before.behind_for), 4) == analyzed(session, costs.before.time, "caught_up_after")


def test_a_named_agent_that_leads_in_only_one_run_is_noticed():
    costs, _ = compared(demo("raft", "at 620ms crash s4"), servers=7)
    assert (costs.before.titles, costs.after.titles) == ({(620_000, "s4", "leader")}, set())


def test_a_run_that_refuses_the_fault_has_no_cost_to_compare():
    costs, _ = compared(demo("raft", "at 620ms crash s5"), servers=3)
    assert (bool(costs.before.problem), bool(costs.after.problem)) == (False, True)


def open_demo(session):
    options = {"seed": session.seed, "script": session.script}
    return open_live_screen(session.params, scenario=session.scenario, notifications=True, **options)


async def shows_costs_at(pilot, time):
    screen = live(pilot.app)
    screen.driver.go_to_time(time)
    screen.what_if.work(math.inf)
    screen.control.finish()
    screen.draw(everything=True)
    await settle(pilot)
    return isinstance(screen.renderer.status_text.live, CostHeadline)


async def test_what_if_repeats_a_suggested_fault_and_ends_with_both_costs():
    async with open_demo(demo("pbft")) as (first, pilot):
        first.driver.go_to_time(SECOND)
        await press(pilot, "N")
        fault = first.sim.fault_log.periods[0]
        await choose_action(pilot, "timeout 2s")  # before the first run has recovered
        second = live(pilot.app)
        assert (second.sim.now, second.driver.paused) == (fault.start.time - 1, False)
        assert (second.session.params["timeout"], second.session.earlier_run.setting) == ("2s", "timeout=1s")
        assert [await shows_costs_at(pilot, time * SECOND) for time in (14, 3, 14)] == [True, False, True]
        assert second.sim.fault_log.periods[0].faults == fault.faults

        second.commands.run("crash c-1")
        assert not await shows_costs_at(pilot, 15 * SECOND)
        await press(pilot, "backspace")
        assert await shows_costs_at(pilot, 15 * SECOND)

        await choose_action(pilot, "7 replicas")
        third = live(pilot.app).session
        assert (third.params["timeout"], third.params["f"], third.earlier_run.setting) == ("2s", "2", "f=1")
        assert (third.script, third.earlier_run.session.earlier_run) == (second.session.script, None)


async def test_what_if_needs_a_fault_whose_agent_exists_with_the_new_value():
    async with open_demo(demo("pbft", "at 1s crash r6", f=2)) as (screen, pilot):
        assert (await action_list(pilot)).find("4 replicas")[0].setting == ("f", "1")  # the form, before the fault
        await press(pilot, "escape")
        screen.driver.go_to_time(2 * SECOND)
        await choose_action(pilot, "4 replicas")
        assert live(pilot.app) is screen and "r6" in toasts(pilot.app)[0]


async def test_a_variation_shows_both_costs_first():
    async with open_demo(demo("raft", "at 620ms crash leader")) as (screen, pilot):
        screen.driver.go_to_time(700_000)
        pilot.app.show_parameter_variation(screen, "servers", "3")
        await settle(pilot)
        comparison = pilot.app.screen
        comparison.playback.measure_costs(math.inf)
        await settle(pilot)
        assert isinstance(comparison.renderer.status_text.live, CostHeadline)
