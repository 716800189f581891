"""The tutorial runner: matching actions, counting from a step's start, rewinds and dead ends."""

import pytest

from app.runs.live.tutorials.headless import complete_step, play_headless, run_command, start_headless
from engine.base.duration import brief_duration
from engine.base.errors import ScenarioError
from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Question, Step
from scenarios.registry import find

ALL_KNOW = Step("all know", "", "all-know", "{took}")


def tutorial(*steps, strict=False, params=None):
    return Experiment("t", "T", "", {"agents": 6} if params is None else params, steps=steps, strict=strict)


def start(*steps, strict=False, scenario="gossip", params=None):
    return start_headless(find(scenario), tutorial(*steps, strict=strict, params=params), 7)


def seek(runner, event):
    runner.runs.history.go_to(event)
    runner.update()


@pytest.mark.parametrize(
    ("expected", "commands"),
    [
        ("crash a-01,a-02", ["crash a-02", "crash a-01"]),
        ("crash a-0[12]", ["crash a-01,a-02"]),
        ("crash a-01\nrestart *", ["crash a-01", "restart a-01"]),
        ("crash a-01\nrestart a-01", ["crash a-01", "restart health:crashed"]),
        ("partition a-01,a-02 | *", ["partition a-0[3-6] | a-02,a-01"]),
        ("partition a-01 > *", ["partition a-01 > a-0[2-6]"]),
        ("loss 5% a-01 - a-02", ["loss 5% a-02 - a-01"]),
        ("crash 2", ["crash 2"]),
    ],
)
def test_another_spelling_of_the_action_matches(expected, commands):
    runner = start(Step("act", "", command=expected))
    for command in commands:
        assert not runner.is_step_complete
        run_command(runner, command)
    assert runner.is_step_complete


@pytest.mark.parametrize(
    ("expected", "command"),
    [
        ("crash a-01", "crash a-02"),
        ("crash a-01", "crash a-01,a-02"),
        ("crash a-01", "freeze a-01"),
        ("crash a-01", "at 5s crash a-01"),
        ("crash a-01", "crash 1"),
        ("byzantine a-01 liar", "byzantine a-01 silent"),
        ("partition a-01,a-02 | *", "partition a-01 | *"),
        ("partition a-01 > *", "partition * > a-01"),
        ("partition a-01 > *", "partition a-01 | *"),
        ("loss 50%", "loss 0%"),
        ("loss 50%", "loss 50% a-01 > *"),
        ("rumour a-01 hello", "rumour a-02 hello"),
        ("rumour a-01 hello", "rumour a-01 goodbye"),
    ],
)
def test_another_target_or_argument_is_reported_and_can_be_retried(expected, command):
    runner = start(Step("act", "", command=expected))
    run_command(runner, command)
    assert runner.problem == f"You ran “{command}”, but this step needs “{expected}”."
    runner.retry()
    assert runner.needs_action and not runner.sim.commands and not runner.sim.pending
    run_command(runner, expected)
    assert runner.is_step_complete


def test_a_step_can_accept_a_pattern():
    runner = start(Step("act", "", command="rumour a-01 hello", accepts="rumour a-01 *"))
    run_command(runner, "rumour a-01 any other text")
    assert runner.is_step_complete


def test_rewinding_past_a_wrong_action_undoes_it():
    runner = start(Step("act", "", command="crash a-01"))
    run_command(runner, "crash a-02")
    seek(runner, 0)
    assert runner.needs_action and not runner.problem
    run_command(runner, "crash a-01")
    assert runner.is_step_complete


def test_a_command_before_the_start_of_the_step_is_a_problem():
    runner = start(ALL_KNOW, Step("act", "", command="crash a-01"))
    runner.skip(print)
    digest = runner.sim.digest
    seek(runner, 3)
    run_command(runner, "crash a-01")
    assert runner.problem == "The run was changed before the start of this step."
    runner.retry()
    assert runner.needs_action and runner.sim.digest == digest


@pytest.mark.parametrize("strict", [False, True])
def test_only_a_strict_tutorial_rejects_commands_in_a_step_without_one(strict):
    runner = start(Step("crash any agent", "", "crash", "{who}"), strict=strict)
    run_command(runner, "crash a-03")
    assert runner.is_step_complete != strict
    assert bool(runner.problem) == strict


def test_took_counts_from_the_last_command():
    runner = start(ALL_KNOW)
    runner.fast_forward(until=1_000_000)
    run_command(runner, "crash a-06")
    runner.fast_forward()
    assert runner.attempt.result.explanation == brief_duration(runner.sim.now - 1_000_000)


def test_a_step_without_a_condition_waits_to_be_read():
    runner = start(Step("read", "This is gossip."), ALL_KNOW)
    assert runner.must_stay_paused
    runner.next_step()
    assert not runner.must_stay_paused


@pytest.mark.integration(everywhere=True)
def test_notes_count_once_and_only_from_the_start_of_the_step():
    steps = Step("two", "", "heard 2 times", "{time}"), Step("two more", "", "heard 2 times", "{time} {who}")
    expected = play_headless(find("gossip"), tutorial(*steps), 7).results[1]
    runner = start(*steps)
    runner.skip(print)
    while not runner.is_step_complete:
        event = runner.sim.events
        seek(runner, 0)
        seek(runner, event + 1)
    assert runner.attempt.result == expected


@pytest.mark.integration(everywhere=True)
def test_a_seek_past_the_goal_stops_at_the_goal():
    expected = play_headless(find("gossip"), tutorial(ALL_KNOW), 7)
    runner = start(ALL_KNOW)
    seek(runner, expected.sim.events + 100)
    assert runner.is_step_complete and runner.sim.digest == expected.sim.digest


def test_answers_count_notes_from_the_start_of_the_step():
    question = Question("Did an agent crash?", {"yes": "crash", "no": "not crash"})
    runner = start(Step("crash", "", command="crash a-06", ask=question), Step("wait", "", "all-know", ask=question))
    for correct in (0, 1):
        complete_step(runner)
        assert runner.attempt.result.correct_answer == correct
        runner.next_step()


@pytest.mark.integration(everywhere=True)
def test_an_unreachable_goal_is_a_dead_end_at_the_horizon():
    runner = start(Step("never", "", "coverage < 0%"), params={"agents": 2})
    runner.fast_forward()
    assert "did not reach this step's goal" in runner.problem and runner.can_retry
    runner.retry()
    assert not runner.problem and runner.sim.now == 0


@pytest.mark.integration(everywhere=True)
def test_a_strict_run_with_no_events_left_is_a_dead_end():
    runner = start(Step("never", "", "rounds > 9"), strict=True, scenario="generals", params={})
    runner.fast_forward()
    assert runner.problem == "The run ended before it reached this step's goal."


def test_a_bad_placeholder_is_reported():
    with pytest.raises(ScenarioError, match="no value for the placeholder 'nothing'"):
        play_headless(find("gossip"), tutorial(Step("all know", "", "all-know", "{nothing}")), 7)
