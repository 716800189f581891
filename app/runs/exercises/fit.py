"""Finds the texts of an exercise that the tutorial panel cuts off in a terminal of 80×24."""

from collections.abc import Iterator

from msgspec.structs import replace

from app.runs.exercises.reader import Exercise
from app.runs.exercises.syntax import Line
from engine.base.viewdata.tutorial import Choice, TutorialView
from widgets.tutorial import COMPACT_HEIGHT, lay_out_strip

WIDTH, HEIGHT = 80, COMPACT_HEIGHT + 1  # of the panel
_END_MARKS = tuple("ǀǁǂǃʘ")  # letters that no panel has; each replaces the last character of a text


def find_cut_texts(exercise: Exercise) -> Iterator[str]:
    """Yield a warning for each text whose end a student cannot read."""
    text_mark, question_mark, *answer_marks = _END_MARKS
    for step, section in zip(exercise.tutorial.steps, exercise.steps, strict=True):
        answers = section.all("answer")
        before = TutorialView(
            "",
            1,
            1,
            text=_marked(step.text, text_mark),
            target=float(bool(step.when)),
            question=_marked(section.text("question"), question_mark),
            choices=tuple(
                [Choice(_marked(line.value, mark)) for line, mark in zip(answers, answer_marks, strict=False)]
            ),
        )
        parts = [(section.all("text"), text_mark), (section.all("question"), question_mark)]
        yield from _warnings(
            before, *parts, *[([line], mark) for line, mark in zip(answers, answer_marks, strict=False)]
        )
        after = replace(before, text=_marked(section.text("explanation"), text_mark), is_step_complete=True)
        yield from _warnings(after, (section.all("explanation"), text_mark))
    last = TutorialView("", 1, 1, is_finished=True, next_suggestion=_marked(exercise.tutorial.then, text_mark))
    yield from _warnings(last, (exercise.header.all("next"), text_mark))


def _marked(text: str, mark: str) -> str:
    return text and text[:-1] + mark


def _warnings(view: TutorialView, *parts: tuple[list[Line], str]) -> Iterator[str]:
    """Yield a warning for each of the `parts`, the lines of a field with their mark, that `view` does not show."""
    shown = "".join([text for line in lay_out_strip(view, (), WIDTH, HEIGHT) for text, _ in line])
    for lines, mark in parts:
        if lines and mark not in shown:
            others = " or the step's other texts" if view.question else ""
            yield str(lines[0].error(f"a terminal of 80×24 cuts off this `{lines[0].field}:`; shorten it{others}"))
