"""The values that a command's form starts with, and the trial that finds values which the run accepts."""

import pytest

from app.runs.live.commands.command_forms import example_form, switch_form
from app.runs.live.commands.command_trial import CommandTrial
from app.runs.live.launch import start_session
from app.runs.live.session import Session
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from scenarios.registry import find
from tests.support.app import Clock


def open_demo(name):
    return start_session(Session(name, find(name).presets["demo"], 1, paused=True), Clock())


def specs_of(driver):
    return {spec.name: spec for spec in driver.runs.scenario.commands}


def give(driver, text):
    driver.apply(parse(text, specs_of(driver), typed=True))


def test_a_trial_changes_neither_the_run_nor_the_next_trial():
    driver = open_demo("pow")
    digest, trial = driver.sim.digest, CommandTrial(driver.runs)
    assert trial.refusal("eclipse miner-4 miner-2") == ""
    assert "miner-4: it is not eclipsed" in trial.refusal("release miner-4")
    assert "expected" in trial.refusal("hashpower miner-4 much")
    assert (driver.sim.digest, driver.sim.commands) == (digest, [])


def test_a_refused_form_gets_the_agent_that_the_run_accepts():
    driver = open_demo("pow")
    release = specs_of(driver)["release"]
    assert "miner-1: it is not eclipsed" in CommandTrial(driver.runs).fill_in(release, driver.sim, "miner-1")[1]
    give(driver, "eclipse miner-6 miner-2")
    form, refusal = CommandTrial(driver.runs).fill_in(release, driver.sim, "miner-1")
    assert (form.command(), refusal) == ("release miner-6", "")


def test_a_refusal_recommends_no_value_that_is_refused_too():
    driver = open_demo("workflow")
    driver.sim.run_to(30 * SECOND)
    trial = CommandTrial(driver.runs)
    assert "e-1 has already ended; running: e-" in trial.refusal("send-task-success e-1")
    _, refusal = trial.fill_in(specs_of(driver)["send-task-success"], driver.sim, driver.sim.names[0])
    assert "waits for a callback" in refusal


@pytest.mark.parametrize(
    ("scenario", "selected", "command"),
    [
        ("raft", "s4", "reconfigure s1,s2,s3"),
        ("pow", "miner-5", "eclipse miner-5 miner-2,miner-3"),
        ("pow", "miner-2", "eclipse miner-2 miner-1,miner-3"),
    ],
)
def test_a_list_of_agents_keeps_the_length_of_its_example(scenario, selected, command):
    driver = open_demo(scenario)
    assert example_form(specs_of(driver)[command.split()[0]], driver.sim, selected).command() == command


def test_a_form_that_sets_a_parameter_starts_with_the_current_value():
    driver = open_demo("scaling")
    for name, value, command in (
        ("policy", "target-utilisation", ""),
        ("policy", "fixed", "policy fixed"),
        ("policy", "predictive", "switch policy predictive"),
        ("detector", "timeout", "detector timeout"),
    ):
        if command:
            give(driver, command)
        form = example_form(specs_of(driver)[name], driver.sim, "w-1")
        assert form.values == form.unchanged == (value,)
    assert switch_form("policy", driver.sim).command() == "switch policy predictive"


def test_a_form_accepts_a_percentage_as_a_number_and_a_factor_without_its_x():
    specs = specs_of(open_demo("pow"))
    assert parse("hashpower miner-1 7%", specs) == parse("hashpower miner-1 0.07", specs)
    for text in ("%", "x%", "1e9999%"):
        with pytest.raises(CommandError, match="expected SHARE"):
            parse(f"hashpower miner-1 {text}", specs)
    driver = open_demo("scaling")
    form = example_form(specs_of(driver)["spike"], driver.sim, "w-1")
    assert form._replace(values=("2.5", "for", "9s")).command() == "spike 2.5x for 9s"


def test_a_trial_does_not_accept_a_command_that_would_be_skipped():
    driver = open_demo("gossip")
    give(driver, "leave a-03")
    trial = CommandTrial(driver.runs)
    assert (trial.refusal("crash a-03"), trial.refusal("crash a-03,a-04")) == ("a-03 has left the run", "")
