"""Exercise files in each subcommand, on the screen and in links."""

import json
import shutil
from pathlib import Path

import pytest

from app.entry.commandline.cli import main
from app.entry.commandline.exercises import try_exercise
from app.entry.commandline.play import create_session
from app.entry.site.exercises import collect_exercises, exercise_files
from app.runs.links.fragment import write_fragment
from app.runs.links.reader import read_link
from app.runs.live.launch import start_session
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.tutorials.bookmark import BookmarkWriter, resume_session
from app.runs.live.tutorials.headless import complete_step, run_command
from app.runs.live.tutorials.runner import TutorialRunner
from engine.base.errors import SwarmscopeError
from engine.runtime.events import NUMBER
from engine.runtime.execution.matching import pending_messages
from scenarios.registry import find
from tests.support.app import NARROW, open_live_screen, press, screen_text
from tests.support.cli import command_error, command_output
from tests.support.exercises import example_path, write_exercise
from tests.support.paths import ROOT

pytestmark = pytest.mark.integration

NO_OPTIONS = dict.fromkeys(("preset", "seed", "speed", "script", "experiment", "tutorial"))


def session_of(scenario, **options):
    return create_session(scenario, settings=(), paused=False, read_only=False, **NO_OPTIONS | options)


def open_exercise(path, session=None):
    session = session or session_of(path)
    driver = start_session(session)
    return session, driver, TutorialRunner(driver.runs, try_exercise(path).exercise.tutorial)


def complete(runner, steps):
    for _ in range(steps):
        complete_step(runner)
        assert runner.is_step_complete, runner.problem
        runner.next_step()


@pytest.mark.parametrize("name", ["fork", "diverging-logs", "two-requests-one-number"])
def test_run_check_and_a_student_who_goes_back_get_the_same_run(name, capsys):
    path = example_path(name)
    digest = json.loads(command_output(capsys, "check", path, "--json"))["digest"]
    assert main(["run", path, "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["digest"] == digest
    _, _, runner = open_exercise(path)
    complete(runner, 1)
    runner.answer(1)
    runner.fast_forward(3)
    runner.retry()
    runner.previous_step()
    complete(runner, len(runner.tutorial.steps))
    assert runner.sim.digest == digest


def test_a_step_keeps_its_commands_back_until_the_student_has_answered():
    _, _, runner = open_exercise(example_path("fork"))
    runner.fast_forward()
    assert runner.is_asking and not runner.sim.commands
    runner.answer(2)
    assert runner.sim.commands and not runner.needs_action


def test_a_student_can_give_a_task_that_waits_for_its_message(tmp_path):
    _, _, runner = open_exercise(write_exercise(tmp_path, "step: a\ntask: drop commit r0 > r1\n"))
    complete_step(runner)
    assert runner.is_step_complete and runner.sim.commands[-1].endswith("drop commit r0 > r1")


@pytest.mark.parametrize(("index", "is_accepted"), [(0, True), (1, False)])
def test_a_student_can_name_the_message_of_a_task_by_its_number(index, is_accepted, tmp_path):
    steps = "step: a\ndeliver request c-1 > r0\nstep: b\ntask: drop pre-prepare r0 > r1\n"
    _, _, runner = open_exercise(write_exercise(tmp_path, steps))
    complete(runner, 1)
    run_command(runner, f"drop m{pending_messages(runner.sim)[index][NUMBER]}")
    assert (runner.is_step_complete, not runner.problem) == (is_accepted, is_accepted)


@pytest.mark.parametrize(("name", "steps"), [("fork", 1), ("fork", 2), ("diverging-logs", 1), ("diverging-logs", 2)])
def test_a_submission_is_graded_against_the_file(name, steps, tmp_path, capsys):
    path, file = example_path(name), str(tmp_path / "mine.swarm")
    session, driver, runner = open_exercise(path, session_of(path, seed=3))
    complete(runner, steps)
    LiveRecording(driver, session, pytest.fail).open_recorder(file).finish()
    assert f"the exercise {name}.exercise; name your copy" in command_output(capsys, "replay", file, "--verify")
    report = " ".join(command_output(capsys, "replay", file, "--verify", "--tutorial", path).split())
    assert report.endswith(f"{steps} of 2 steps completed")


def test_an_exercise_resumes_at_its_step_unless_the_file_has_changed(tmp_path):
    path, file = str(shutil.copy(example_path("diverging-logs"), tmp_path)), str(tmp_path / "saved.swarm")
    session, driver, runner = open_exercise(path)
    complete(runner, 1)
    runner.answer(1)
    runner.fast_forward(8)
    LiveRecording(driver, session, pytest.fail).open_recorder(file).finish()
    bookmark, branch = runner.bookmark()
    BookmarkWriter(session).save(bookmark, f"{file}#{branch}")
    resumed, _, runner = open_exercise(path, resume_session(session)[0])
    runner.resume(resumed.bookmark)
    complete(runner, 1)
    assert runner.sim.digest == try_exercise(path).sim.digest
    Path(path).write_text(Path(path).read_text(encoding="utf-8") + "step: More\n", encoding="utf-8")
    assert resume_session(session)[0].bookmark is None


def test_a_worksheet_shows_text_as_text_and_keeps_the_solution_back(tmp_path, capsys):
    steps = "step: <b>a</b>\nquestion: [Who](x)?\nanswer: *r0*\ncorrect: yes\nanswer: r1\ncrash r0\n"
    path = write_exercise(tmp_path, steps)
    sheet = command_output(capsys, "worksheet", path)
    assert "    swarmscope play test.exercise\n" in sheet and "crash" not in sheet and "Press `T`" not in sheet
    assert "## 1. \\<b>a\\</b>\n" in sheet and "- [ ] \\*r0\\*\n" in sheet
    assert "\\[Who\\](x)? **\\*r0\\***" in command_output(capsys, "worksheet", path, "--solutions")


@pytest.mark.parametrize("command", ["play", "run", "check", "worksheet"])
def test_each_command_reports_a_mistake_before_it_starts(command, tmp_path, capsys):
    path = write_exercise(tmp_path, "step: a\nstep: b\ncrash r9\n")
    assert command_error(capsys, command, path).startswith(f"{path}, line 6: ")


def test_an_exercise_for_a_custom_scenario_needs_its_file_on_the_command_line(tmp_path, capsys):
    scenario = str(ROOT / "docs" / "examples" / "election.py")
    path = write_exercise(tmp_path, "step: a\nheal\n", f"swarmscope exercise 1\nscenario: {find(scenario).name}\n")
    assert "play FILE.py --tutorial" in command_error(capsys, "play", path)
    assert session_of(scenario, tutorial=path).tutorial == path
    assert "at event 0 heal" in command_output(capsys, "run", scenario, "--experiment", path)
    assert "not 'raft'" in command_error(capsys, "worksheet", "raft", path)


def test_play_with_a_script_has_the_default_seed_of_run(tmp_path):
    (tmp_path / "script.txt").write_text("heal\n", encoding="utf-8")
    assert session_of("raft", script=str(tmp_path / "script.txt")).seed == 0


def test_a_link_opens_only_an_exercise_of_its_site(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    [exercise] = collect_exercises([Path(example_path("fork"))], [])
    for path, content in exercise_files([exercise]).items():
        Path(Path(path).name).write_bytes(content)
    session = read_link(f"#{exercise.fragment}", {}, json.loads(Path("site-exercises.json").read_bytes()))
    assert session == session_of("fork.exercise")
    assert write_fragment(session, find("pow")) == f"{exercise.fragment}&seed=0"
    with pytest.raises(SwarmscopeError, match="pow has no tutorial"):
        read_link(f"#{exercise.fragment}")


async def test_the_screen_plays_an_exercise_and_shows_its_text_as_written(tmp_path):
    steps = "step: a\ntext: [b]{x}[/b]\nquestion: Who?\nanswer: r0\ncorrect: yes\nanswer: r1\ncrash r0\n"
    path = write_exercise(tmp_path, steps + "explanation: [red]{time}\n")
    async with open_live_screen({}, scenario="pbft", tutorial=path, size=NARROW) as (screen, pilot):
        assert "[b]{x}[/b]" in screen_text(pilot.app) and not screen.sim.commands
        await press(pilot, "1")
        assert "[red]{time}" in screen_text(pilot.app) and screen.sim.commands == ["at event 0 crash r0"]
        await press(pilot, "space")
        assert "Tutorial complete." in screen_text(pilot.app)


def test_a_run_continues_to_the_last_step_after_the_scenario_has_finished(tmp_path, capsys):
    path, recording = tmp_path / "late.exercise", str(tmp_path / "late.swarm")
    header = "swarmscope exercise 1\nscenario: pbft\nparameters: clients=1 requests=1\n"
    commands = "hold *\nhold timers\nfire c-1 ask\ndeliver request c-1 > r0\ndrop pre-prepare r0 > r2\nunhold\n"
    path.write_text(f"{header}step: a\n{commands}until: time >= 1s\n")
    assert main(["run", str(path), "--record", recording]) == 0
    assert main(["replay", recording, "--verify", "--tutorial", str(path)]) == 0
    out, err = capsys.readouterr()
    assert "the last step is complete" in out and "1 of 1 steps completed" in out and not err


def test_run_gives_the_commands_that_follow_a_cancel(tmp_path, capsys):
    steps = "step: Cancel\ncancel\nstep: Crash\ncrash r1\nuntil: time > 0.1s\n"
    path = write_exercise(tmp_path, steps)
    result = json.loads(command_output(capsys, "run", path, "--json"))
    assert result["commands"] == ["at event 0 cancel", "at event 1 crash r1"]
    assert result["digest"] == json.loads(command_output(capsys, "check", path, "--json"))["digest"]


def test_a_run_that_has_ended_has_reached_any_later_time(tmp_path, capsys):
    path = write_exercise(tmp_path, "step: Watch\nuntil: time >= 50s and committed = 1\n")
    assert "1 step completed" in command_output(capsys, "check", path)
    path = write_exercise(tmp_path, "step: Watch\nuntil: time >= 50s and committed = 2\n")
    assert main(["check", path]) == 2
