"""Saving a run as an exercise file."""

import io
import time

import pytest
from msgspec.structs import replace

from app.runs.exercises.reader import parse_exercise
from app.runs.export.exercise import write_exercise
from app.runs.export.request import ExportRequest
from app.runs.export.time_span import TimeSpan
from app.runs.live.pacing.runs import Runs
from app.runs.live.tutorials.exercise_trial import play_exercise
from app.runs.rewinding.branches import DigestMark
from engine.runtime.events import NUMBER
from engine.runtime.execution.matching import has_kind, pending_messages
from scenarios.launch import launch

pytestmark = pytest.mark.integration

ONE_REQUEST = {"clients": 1, "requests": 1}


def numbers_of(sim, kind, count=1):
    """Run until `count` messages of `kind` are pending, and return their numbers."""
    while len(found := [event[NUMBER] for event in pending_messages(sim) if has_kind(event, kind)]) < count:
        assert sim.step()
    return found


def export(sim):
    """Return the commands of the exported run, the summary, and the exercise after it was played."""
    file = io.StringIO()
    span = TimeSpan(Runs(sim, time.perf_counter), DigestMark(sim.events, sim.now, sim.digest))
    summary = write_exercise(file, span, ExportRequest("exercise", "x"), lambda share, text: None)
    trial = play_exercise(parse_exercise(file.getvalue(), "x"))
    return trial.exercise.tutorial.steps[0].command.splitlines(), summary, trial


@pytest.mark.parametrize("seed", [0, 5])
@pytest.mark.parametrize(("verb", "rest"), [("drop", ""), ("duplicate", ""), ("edit", " seq=7"), ("deliver", "")])
def test_a_numbered_message_is_named_by_kind_and_agent(verb, rest, seed):
    sim = launch("pbft", ONE_REQUEST, seed)
    sim.apply(f"{verb} m{numbers_of(sim, 'pre-prepare')[-1]}{rest}")
    sim.run(until=2)
    commands, summary, trial = export(sim)
    assert commands == [f"{verb} pre-prepare r0 > r3{rest}"]
    assert summary.endswith("it was played, and repeats this run")
    assert (trial.sim.events, trial.sim.messages, trial.sim.seed) == (sim.events, sim.messages, seed)


def test_a_command_keeps_its_time_if_the_run_depends_on_it():
    sim = launch("raft", {"servers": 3}, 1, "at 1s crash s1\nat 1.5s restart s1")
    sim.run(until=2)
    commands, summary, _ = export(sim)
    assert commands == ["at 1s crash s1", "at 1.5s restart s1"] and summary.endswith("repeats this run")


def test_a_message_keeps_its_number_if_its_name_would_select_an_older_one():
    sim = launch("pbft", {"clients": 2, "requests": 2}, 0, "hold pre-prepare")
    sim.apply(f"drop m{numbers_of(sim, 'pre-prepare', 6)[-1]}")
    sim.run(events=10)
    commands, summary, _ = export(sim)
    assert " m" in commands[1] and summary.endswith("repeats this run; message numbers remain in 1 command")


def test_a_run_can_end_before_its_fired_timer_is_handled():
    sim = launch("raft", {"servers": 3}, 1)
    sim.run(until=0.01)
    sim.apply("fire s1 election")
    assert export(sim)[1].endswith("it was played, and repeats this run")


def test_a_cancel_is_left_out_and_the_later_commands_stay():
    sim = launch("raft", {}, 1)
    for line in ("drop request-vote", "cancel", "crash s1"):
        sim.apply(line)
        sim.step()
    commands, summary, trial = export(sim)
    assert [line.split()[-2:] for line in commands] == [["crash", "s1"]] and summary.endswith("repeats this run")
    assert trial.sim.events == sim.events - 1 and trial.sim.lifecycle.is_down(sim.ids["s1"])


def test_a_cancel_that_changes_a_later_random_choice_ends_its_step():
    sim = launch("gossip", {"agents": 30}, 1)
    for line in ("cancel", "crash 5"):
        sim.run(events=40)
        sim.apply(line)
    _, summary, trial = export(sim)
    assert [step.command.split()[-1] for step in trial.exercise.tutorial.steps] == ["cancel", "5"]
    assert summary.endswith("repeats this run") and trial.sim.lifecycle.health == sim.lifecycle.health


@pytest.mark.parametrize("params", [{}, {"latency_model": "constant"}], ids=["one last event", "several at once"])
def test_the_exercise_of_a_finished_run_works_with_other_seeds(params):
    sim = launch("pbft", ONE_REQUEST | params, 1, "at 0s loss 1%")
    sim.run()
    exercise = export(sim)[2].exercise
    assert exercise.tutorial.steps[0].when.startswith("time >")
    trials = [play_exercise(exercise._replace(tutorial=replace(exercise.tutorial, seed=seed))) for seed in range(5)]
    assert {trial.sim.metrics()["committed"] for trial in trials} == {1}


def test_the_summary_says_if_the_file_gives_another_run(monkeypatch):
    monkeypatch.setattr("app.runs.export.exercise._Run._repeats", lambda self, script: True)
    sim = launch("raft", {"servers": 3}, 1, "at 1s crash s1")
    sim.run(until=2)
    assert "does NOT repeat this run" in export(sim)[1]
