"""Reading exercise files, and the mistakes that reading and playing them report."""

import re
from pathlib import Path

import pytest
from msgspec.structs import replace

from app.runs.exercises.reader import parse_exercise, read_exercise
from app.runs.live.tutorials.exercise_trial import play_exercise
from engine.base.errors import SwarmscopeError
from tests.support.exercises import PBFT_HEADER, example_path, write_exercise

FIRST = "swarmscope exercise 1\n"
ASK = "step: a\nquestion: Who?\nanswer: r0\n"


def error_of(text):
    with pytest.raises(SwarmscopeError) as error:
        play_exercise(parse_exercise(text, "x"))
    return str(error.value)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", "line 1: an exercise must start with `swarmscope exercise 1`"),
        ("# a script\ncrash r0\n", "line 2: .* pass a script with --script"),
        ("swarmscope exercise 2\nnew: field\n", "line 1: .* version 2, .* upgrade Swarmscope"),
        (FIRST + "step: a\n", "line 1: the exercise names no scenario"),
        (FIRST + "scenario: raft\n", "line 1: the exercise has no step"),
        (FIRST + "scenario raft\n", "line 2: a field needs a colon; write `scenario: raft`"),
        (FIRST + "scenario: rafd\nstep: a\n", "line 2: .* did you mean .?raft"),
        (FIRST + "scenario: ./mine.py\nstep: a\n", "line 2: an exercise cannot run a Python file"),
        (FIRST + "scenario: node\nstep: a\n", "line 2: there is no built-in scenario 'node'"),
        (FIRST + "scenario: finality\nstep: a\n", "line 2: finality is a side-by-side scenario"),
        (FIRST + "scenario: raft rate=0\nstep: a\n", "line 2: .* move the rest to a line `parameters:`"),
        (PBFT_HEADER + "parameters: bach=7\nstep: a\n", "line 4: .* did you mean batch"),
        (PBFT_HEADER + "parameters: rate\nstep: a\n", "line 4, column 13: expected NAME=VALUE"),
        (PBFT_HEADER + "parameters: rate=-1\nstep: a\n", "line 4: rate"),
        (PBFT_HEADER + "parameters: clients=2\nstep: a\n", "line 4: clients is set twice"),
        (PBFT_HEADER + "parameters: topology=./net.csv\nstep: a\n", "line 3: .*an exercise may not name a file"),
        (PBFT_HEADER + "seed: 1\nseed: 2\nstep: a\n", "line 5: `seed:` is already on line 4"),
        (PBFT_HEADER + "speed: 0\nstep: a\n", "line 4: expected a speed"),
        (PBFT_HEADER + "text: a\n", "line 4: `text:` belongs to a step"),
    ],
)
def test_a_mistake_in_the_header_has_its_line_and_its_fix(text, expected):
    assert re.match(f"x, {expected}", error_of(text))


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ("step: a\nseed: 3\n", "line 5: .* move it above the first `step:`"),
        ("step: a\nuntill: r0 up\n", "line 5: there is no field 'untill'; did you mean .?until"),
        ("step: a\ntext: One line\nwhich continues\n", "line 6: .* start each line with its field"),
        ("step: a\n  loss 200%\n", "line 5, column 8: "),
        ("step: a\nstop when r0 crashed\n", "line 5: .* write `until: CONDITION`"),
        ("step: a\ntext: Crash the\nprimary now.\ntask: heal\n", "line 6: there is no command 'primary'.* its field"),
        ("step: a\ndrop commit r0 -> r1\n", "line 5, column 16: write `>` instead of `->`"),
        ("step: a\ncrash r0\ntask: heal\n", "line 6: .* give each its own step"),
        ("step: a\nuntil: r0 up\ncrash r0\n", "line 6: a step's commands run before its `until:`"),
        ("step: a\nlook: stage\n", "line 5: there is no pane 'stage'"),
        (ASK, "line 5: a question needs two or three"),
        (ASK + "answer: r1\n", "line 5: no answer is correct; add `correct: yes`"),
        (ASK + "answer: r0\n", "line 7: the question already has this answer"),
        (ASK + "answer: r1\nanswer: r2\nanswer: r3\n", "line 9: .* at most 3 answers"),
        (ASK + "answer: r1\nheal\ncorrect: yes\n", "line 9: `correct:` applies to one answer"),
        ("step: a\n" * 31, "line 34: an exercise can have at most 30 steps"),
        # Only a run can find these.
        ("step: a\nuntil: r9 crashed\n", "line 5, column 8: no agent, role or title is called 'r9'"),
        ("step: a\nheal\n\ncrash r9\n", "line 7: crash r9: .*r9"),
        ("step: a\ndeliver commit r0 > r1\n# later\nrestart r0\n", "line 7: restart r0: "),
        ("step: a\nhold timers\ndrop view-change\n", "line 6: “drop view-change” never ran; "),
        ("step: a\nuntil: view > 3\n", r"line 5: the run .* \(view is 0\); change the condition"),
        (ASK + "answer: r1\ncorrect: view = 1\n", r"line 5: no answer is correct .* \(view is 0\)"),
        (ASK + "correct: yes\nanswer: r1\ncorrect: r1 up\n", "line 8: this answer and the one on line 6 are both"),
    ],
)
def test_a_mistake_in_a_step_has_its_line_and_its_fix(steps, expected):
    assert re.match(f"x, {expected}", error_of(PBFT_HEADER + steps))


def test_a_file_over_the_size_limit_is_refused(tmp_path):
    with pytest.raises(SwarmscopeError, match=r"too large: the limit .* is 0\.1 MB"):
        read_exercise(write_exercise(tmp_path, "step: a\n" + "#" * 100_000))


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
def test_a_file_from_windows_reads_the_same(tmp_path, encoding):
    text = Path(example_path("fork")).read_text(encoding="utf-8").replace("miner-2's", "“miner-2’s”")
    file = tmp_path / "fork.exercise.txt"
    file.write_bytes(text.replace("\n", " \r\n").encode(encoding))
    tutorial = read_exercise(str(file)).tutorial
    assert tutorial == parse_exercise(text, str(file)).tutorial
    assert tutorial.steps[1].seen.startswith("“miner-2’s” branch")


@pytest.mark.parametrize("text", ["{r0.__class__} {start.x} {{", "a } b", "[b]#1[/b] <i> crash r0: “x”"])
def test_text_stays_text(text):
    trial = play_exercise(parse_exercise(f"{PBFT_HEADER}step: a\ntext: {text}\nexplanation: {text}\n", "x"))
    assert trial.exercise.tutorial.steps[0].text == trial.steps[0].result.explanation == text


def test_control_characters_do_not_reach_the_terminal():
    [step] = parse_exercise(f"{PBFT_HEADER}step: a\x1b[2Jb\u202e\ntext: one\tline\ntext: two\n", "x").tutorial.steps
    assert (step.goal, step.text) == ("a�[2Jb�", "one line two")


def test_parameters_override_the_preset_and_can_be_quoted():
    text = FIRST + "Scenario : Auction\npreset: demo\nparameters: tasks = 1 stated_bids=“1, 2” # two\nstep: a\n"
    exercise = parse_exercise(text, "x")
    expected = {**exercise.kind.presets["demo"], "tasks": "1", "stated_bids": "1, 2"}
    del expected["contractors"]  # the stated bids give their number
    assert exercise.tutorial == replace(exercise.tutorial, params=expected, seed=0, title="x")
