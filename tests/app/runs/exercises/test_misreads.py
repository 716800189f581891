"""The warnings about a valid exercise: lines that are probably misread, and texts that do not fit."""

import pytest

from app.runs.exercises.fit import find_cut_texts
from app.runs.exercises.misreads import find_unknown_timers
from app.runs.exercises.reader import parse_exercise, read_exercise
from app.runs.live.tutorials.exercise_trial import play_exercise
from engine.base.errors import CommandError
from engine.declarations.tutorials import ALWAYS_FALSE, ALWAYS_TRUE
from tests.support.exercises import EXAMPLES, write_exercise

HEADER = "swarmscope exercise 1\nscenario: raft\nparameters: servers=3 rate=0\n"
ASK = "step: a\nquestion: Elected?\n"


def parsed(steps):
    """Return the exercise whose `steps` start on line 4."""
    return parse_exercise(HEADER + steps, "x")


def words(length):
    return ("a long text " * length)[: length - 1] + "."


@pytest.mark.parametrize("first", ["Yes", "yes, at once"])
def test_a_correct_line_that_names_an_earlier_answer_keeps_its_meaning_with_a_warning(first):
    exercise = parsed(f"{ASK}answer: {first}\nanswer: No\ncorrect: Yes\n")
    assert exercise.tutorial.steps[0].ask.answers == {first: ALWAYS_FALSE, "No": ALWAYS_TRUE}
    [warning] = exercise.warnings
    assert "line 8" in warning and "'No' is correct; move it below line 6" in warning


@pytest.mark.parametrize("heading", ["## Step: Two", "### Step 2", "# step: Two", "# **Step 2:** Two"])
def test_a_heading_that_looks_like_a_step_stays_a_comment_with_a_warning(heading):
    exercise = parsed(f"step: One\ntext: a\n{heading}\ntext: b\n")
    assert [step.text for step in exercise.tutorial.steps] == ["a b"]
    [warning] = exercise.warnings
    assert "line 6" in warning and "the step of line 4 continues" in warning


def test_a_heading_that_looks_like_a_field_gives_a_warning():
    [warning] = parsed("step: One\n## Explanation: because\n").warnings
    assert "line 5" in warning and "write `explanation: …`" in warning


@pytest.mark.parametrize(
    "steps",
    [
        f"{ASK}answer: Yes\ncorrect: yes\nanswer: No\n",
        f"{ASK}answer: No\nanswer: Yes\ncorrect: yes\n",
        f"{ASK}answer: Yes\ncorrect: no\nanswer: No\ncorrect: yes\n",
        f"{ASK}answer: Yesterday's leader\nanswer: s1\ncorrect: yes\n",
        "step: One\ntext: a\n## Step 2\nstep: Two\ntext: b\n",
        "step: One\ntext: a\n# step down first\n# until: elected\ncrash s1\n",
    ],
)
def test_an_ordinary_exercise_gives_no_warning(steps):
    assert parsed(steps).warnings == ()


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        ("step: a\nuntil: elected\nstep 2: Two\nuntil: elected\n", "line 6: a field has no number; write `step: Two`"),
        ("Step 1: One\n", "line 4: a field has no number; write `step: One`"),
        (f"{ASK}answer 1: Yes\n", "line 6: a field has no number; write `answer: Yes`"),
        ("step: a\nuntil: elected\n## Step: Two\nuntil: elected\n", r"line 7: .* \(line 6 is a comment; to start"),
    ],
)
def test_an_error_names_the_line_that_caused_it(steps, expected):
    with pytest.raises(CommandError, match=expected):
        parsed(steps)


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("hold timers s2 elction", "s2 has no timer 'elction'; did you mean"),
        ("hold timers * view-change", "no agent has a timer 'view-change'; `swarmscope commands raft` lists"),
        ("hold timers c-1 election", "c-1 has no timer 'election'"),
        ("hold timers s2 election", ""),
        ("hold timers s2 heartbeat", ""),
        ('hold timers * "election timer check"', ""),
        ("hold timers", ""),
    ],
)
def test_a_hold_of_an_unknown_timer_gives_a_warning(command, expected):
    exercise = parsed(f"step: a\n{command}\n")
    warnings = list(find_unknown_timers(exercise.steps, play_exercise(exercise).sim))
    assert len(warnings) == bool(expected)
    assert all("line 5" in warning and expected in warning for warning in warnings)


@pytest.mark.parametrize(
    ("lines", "cut"),
    [
        (f"question: {words(110)}\nanswer: 1 {words(68)}\ncorrect: yes\nanswer: 2 {words(68)}", ["answer", "answer"]),
        (f"question: {words(400)}\nanswer: a\ncorrect: yes\nanswer: b", ["question"]),
        (f"text: {words(400)}", ["text"]),
        (f"text: {words(150)}\nuntil: elected\nexplanation: {words(400)}", ["explanation"]),
        (f"text: {words(60)}\nquestion: {words(40)}\nanswer: a\ncorrect: yes\nanswer: b", []),
    ],
)
def test_a_text_that_the_panel_cuts_off_gives_a_warning(lines, cut):
    assert [warning.split("`")[1][:-1] for warning in find_cut_texts(parsed(f"step: a\n{lines}\n"))] == cut


@pytest.mark.parametrize("path", sorted(EXAMPLES.glob("*.exercise")), ids=lambda path: path.stem)
def test_the_examples_give_no_warning(path):
    exercise = read_exercise(str(path))
    assert [*exercise.warnings, *find_cut_texts(exercise)] == []


@pytest.mark.integration
def test_check_prints_the_warnings_and_succeeds(tmp_path, run_cli):
    steps = f"step: a\ntext: {words(400)}\n## Step: b\nhold timers s2 elction\n"
    warnings = run_cli(f"check {write_exercise(tmp_path, steps, HEADER)}").err
    assert all(text in " ".join(warnings.split()) for text in ("is a comment", "'elction'", "cuts off"))
