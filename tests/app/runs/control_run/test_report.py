"""The verdicts of `analyze --json`: when they come, what they charge to a fault, and in which order."""

import re

import pytest

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.report import fault_costs
from app.runs.live.pacing.driver import Driver
from app.ui.guides.walkthrough import Walkthrough
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.declarations.work import work_of
from engine.judge.faults import name_faults
from swarmscope import Agent, Role, Scenario, command
from tests.app.runs.control_run.support import history_of, verdicts_of


def kinds(verdict):
    return [effect["kind"] for effect in verdict["effects"]]


def amounts(verdict):
    return {effect["kind"]: effect["amount"] for effect in verdict["effects"]}


def done(name, seed, script, seconds):
    return work_of(history_of(name, seed, script, seconds).sim).done


@pytest.mark.integration(everywhere=True)
def test_an_outage_costs_its_stall_and_the_work_up_to_the_repair():
    outage = "at 2s crash r1,r2; at 6s restart *"
    missing = done("pbft", 1, "", 6) - done("pbft", 1, outage, 6)
    at_repair, recovered = verdicts_of("pbft", 1, outage, 16)
    assert (at_repair["time"], kinds(at_repair)) == (6, ["stall", "less work", "delay"])
    assert amounts(at_repair)["stall"] == pytest.approx(4, abs=0.2)
    assert amounts(at_repair)["stall"] < amounts(recovered)["stall"] < 4.5
    assert amounts(at_repair)["less work"] == amounts(recovered)["less work"] == missing
    assert recovered["text"].startswith("Recovered after an outage of 4")


@pytest.mark.integration(everywhere=True)
def test_a_violation_comes_first_and_falsified_updates_are_not_work():
    verdict = verdicts_of("gossip", 2, "at 7s byzantine a-05 liar; at 20s byzantine a-05 honest", 21)[-1]
    assert kinds(verdict) == ["violation", "fraud", "less work"]


@pytest.mark.integration(everywhere=True)
def test_a_violation_that_the_control_has_too_is_not_charged():
    script = "at 1s byzantine a-05 liar; at 8s byzantine a-05 honest; at 20s slow a-01 1.1x; at 20.1s slow a-01 1x"
    first, second = fault_costs(history_of("gossip", 2, script, 21))
    assert kinds(first["verdicts"][-1])[0] == "violation" and kinds(second["verdicts"][-1]) == []


@pytest.mark.integration
def test_denied_tasks_are_not_work():
    verdict = verdicts_of("security", 1, "at 5s skew w-* +60s; at 35s skew w-* +0s", 35)[-1]
    assert kinds(verdict) == ["stall", "failed work", "less work"]


@pytest.mark.integration(everywhere=True)
def test_more_work_than_the_control_is_not_a_cost():
    script = "at 14s hashpower miner-1 0.9; at 40s hashpower miner-1 0.125"
    assert done("pow", 1, script, 40) > done("pow", 1, "", 40)
    assert "less work" not in kinds(verdicts_of("pow", 1, script, 40)[-1])


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_later_luck_in_mining_is_not_charged_to_a_brief_crash(seed):
    verdicts = verdicts_of("pow", seed, "at 34s crash miner-3; at 35s restart miner-3", 200)
    assert not any(map(kinds, verdicts)) and verdicts[-1]["text"] == "Working normally"


@pytest.mark.integration
def test_a_reorg_after_the_heal_is_charged_although_the_control_forks_too():
    script = "at 50s partition miner-[1-4] | *; at 179s heal"
    *_, at_repair, later = verdicts_of("pow", 3, script, 204)
    assert at_repair["time"] == 170  # the last reading before the heal
    assert kinds(at_repair) == ["less work", "delay"]  # blocks wait for the other side
    assert kinds(later) == ["failed work", "less work", "delay"]
    before, after = (work_of(history_of("pow", 3, script, time).sim).harms[-1].count for time in (50, 204))
    depth = history_of("pow", 3, script, 204).sim.metrics()["max_reorg_depth"]
    assert depth <= amounts(later)["failed work"] < after - before  # one fork is older than the partition
    assert later["effects"][1] == at_repair["effects"][0]


@pytest.mark.integration(everywhere=True)
def test_a_lasting_stall_is_measured_to_the_end_of_the_run():
    verdict = verdicts_of("pbft", 3, "at 2s leave r1,r2", 14)[-1]
    assert verdict["time"] == 14 and amounts(verdict)["stall"] == pytest.approx(12, abs=0.3)


@pytest.mark.integration(everywhere=True)
def test_a_fault_that_is_over_at_once_is_compared_for_a_window():
    fault = "at 5s leave 5 of worker"
    missing = done("workflow", 1, "", 15) - done("workflow", 1, fault, 15)
    assert amounts(verdicts_of("workflow", 1, fault, 20)[0])["less work"] == missing


@pytest.mark.integration(everywhere=True)
def test_an_overload_costs_its_backlog():
    spike = "at 10s spike 5x for 10s"
    own, normal = (work_of(history_of("scaling", 1, script, 20).sim).waiting for script in (spike, ""))
    verdict = verdicts_of("scaling", 1, spike, 21)[0]
    assert verdict["text"] == f"Backlog: {own} tasks unfinished" and amounts(verdict) == {"backlog": own - normal}


@pytest.mark.integration(everywhere=True)
def test_a_run_that_finishes_late_is_charged_the_delay():
    script, params = "at 0s latency 300ms", {"requests": 4}
    verdict = verdicts_of("pbft", 1, script, 30, params)[-1]
    assert kinds(verdict) == ["delay"]
    assert re.fullmatch(r"finished the same work [\d.]+ s later", verdict["effects"][0]["text"])


@pytest.mark.integration(everywhere=True)
def test_the_control_omits_every_edited_message():
    edits = ("edit m19 amount=1000", "edit m20 amount=1250", "edit m17 amount=1500")
    params = {"mode": "single-item", "contractors": 3, "tasks": 1}
    history = history_of("auction", 0, "; ".join(f"at 0.07s {edit}" for edit in edits), 2, params)
    controls = ControlRuns(history)
    assert controls.catch_up(1)
    assert controls.current.history.sim.digest == history_of("auction", 0, "", 2, params).sim.digest
    assert fault_costs(history)[0]["faults"] == list(edits)


@pytest.mark.integration(everywhere=True)
def test_work_that_a_hold_prevents_is_not_charged_to_a_fault():
    script = "at 2s slow r3 1.01x; at 2.1s hold request; at 4s fire c-1; at 8s slow r3 1x"
    assert done("pbft", 1, script, 8) < done("pbft", 1, "", 8) - 10
    assert kinds(verdicts_of("pbft", 1, script, 8)[-1]) == []


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("script", "seconds", "is_shown"),
    [("at 2s leave r3", 7.9, True), ("at 2s leave r3", 12, False), ("at 2s leave r1,r2", 30, True)],
)
def test_the_control_is_shown_until_the_run_has_recovered(script, seconds, is_shown):
    controls = ControlRuns(history_of("pbft", 3, script, seconds))
    assert controls.catch_up(1)
    assert (controls.current is not None) == is_shown


@pytest.mark.parametrize(
    ("faults", "name"),
    [
        (["crash worker"], "the crash"),
        (["crash w-1", "crash w-2"], "the crashes"),
        (["loss 5%", "loss 20%"], "the message loss"),
        (["partition w-1 | *", "freeze w-2"], "the faults"),
        (["spike 3x for 10s"], "“spike”"),
    ],
)
def test_the_screen_names_faults_in_words(faults, name):
    history = history_of("scaling", 1, "; ".join(f"at 1s {fault}" for fault in faults), 1.1)
    assert name_faults(ControlRuns(history).compared[-1].spans) == name


@pytest.mark.integration(everywhere=True)
def test_gossip_is_charged_the_updates_that_were_not_received():
    script = "at 8s crash a-0[1-8]; at 20s restart *"
    missing = done("gossip", 811, "", 20) - done("gossip", 811, script, 20)
    assert f"{missing} fewer updates received" in [
        one["text"] for one in verdicts_of("gossip", 811, script, 20)[-1]["effects"]
    ]


@pytest.mark.integration
def test_reverted_blocks_within_chance_are_not_charged():
    verdicts = verdicts_of("pow", 815, "at 50s loss 2%; at 150s loss 0%", 150)
    assert verdicts
    assert not any("failed work" in kinds(verdict) or "reorg" in verdict["text"] for verdict in verdicts)


@pytest.mark.integration
def test_a_hold_by_number_is_charged_itself():
    (period,) = fault_costs(history_of("pbft", 7, "at 1s crash r3; at 3060ms hold m399; at 6s restart r3", 6.01))
    assert period["faults"] == ["crash r3", "hold m399"]


@pytest.mark.integration(everywhere=True)
def test_the_cost_does_not_depend_on_the_order_of_a_fault_and_a_shared_command():
    first, second = (
        verdicts_of("pbft", 7, f"at 1s {one}; at 1s {other}; at 5s restart *", 5.01, {"requests": 0, "loss": 0.3})[-1]
        for one, other in (("crash r1,r2", "loss 0%"), ("loss 0%", "crash r1,r2"))
    )
    assert first == second


def test_the_cost_is_unknown_if_the_control_refuses_a_shared_command():
    class Plant(Scenario):
        name, title, roles = "plant", "Plant", (Role("m{}", Agent, 2),)

        @command("salvage")
        def salvage(self, sim):
            """take the parts of a crashed machine"""
            if len(sim.alive(Agent)) == 2:
                raise CommandError("no machine has crashed")

    verdict = verdicts_of(Plant, 1, "at 1s crash m1; at 2s salvage; at 3s restart m1", 3, {})[-1]
    assert verdict["unknown"] == "the run without the fault refused “salvage”"


WORST_EFFECTS = {
    "gossip": [{"less work"}, {"less work"}, {"violation"}],
    "auction": [{"less work", "delay"}, {"stall", "less work", "delay"}, {"less work", "delay"}],
    "pow": [{"failed work"}, {"failed work"}, {"fraud"}],
    "pbft": [{"stall"}, {"stall"}, {"stall"}, {"stall"}],
    "scaling": [
        {"failed work", "delay"},  # a burst may make the pool shed tasks
        {"failed work", "less work", "delay", None},
        {"stall", "less work", "delay", None},
        {"failed work"},
    ],
}
"""The possible first effects in the last verdict on each suggested fault. A run may have caught up by the repair."""


def follow_suggested_faults(name, seed):
    """Press N until no fault is left. Wait for each effect, and for 15 s on the screen after each repair."""
    driver = Driver(history_of(name, seed, "", 0), paused=True, clock=lambda: 0.0)
    sim = driver.sim
    walkthrough = Walkthrough(driver)

    def play(seconds):
        driver.history.seek_step(now=sim.now + round(seconds * sim.scenario.default_speed * SECOND))

    play(10)
    while walkthrough.offer:
        walkthrough.advance()
        has_effect_to_wait_for = walkthrough.is_waiting
        if has_effect_to_wait_for:
            walkthrough.advance()
        play(3 if has_effect_to_wait_for else 15)
    return driver.history


@pytest.mark.integration
@pytest.mark.parametrize(("name", "seed"), [*[(name, 1) for name in WORST_EFFECTS], ("scaling", 2)])
def test_each_suggested_fault_gets_a_verdict_that_names_its_harm(name, seed):
    history = follow_suggested_faults(name, seed)
    periods = fault_costs(history)
    assert len(periods) == len(WORST_EFFECTS[name])
    for period, expected in zip(periods, WORST_EFFECTS[name], strict=True):
        assert next(iter(kinds(period["verdicts"][-1])), None) in expected, period

    first, commands = periods[0], history.sim.commands
    work = [line for line in commands if re.search(r" (rumour|announce|pay) ", line)]
    times = {line: entry.now for line, entry in zip(commands, history.branch.given, strict=True)}
    without = "; ".join(f"at {times[line]}us {re.sub(r'^at (event )?[^ ]+ ', '', line)}" for line in work)
    step = history.sim.meters.step
    last_reading = round(first["repaired"] * SECOND) // step * step - 1
    expected_work = done(name, seed, without, last_reading / SECOND)
    history.go_to_time(last_reading)
    less = [effect["amount"] for effect in first["verdicts"][-1]["effects"] if effect["kind"] == "less work"]
    gap = expected_work - work_of(history.sim).done
    assert less == ([gap] if gap > 0 else [])
