"""Plays an exercise headless. This finds the mistakes that depend on the run, and gives the result of each step."""

import re
from collections import deque
from collections.abc import Callable, Sequence
from itertools import takewhile
from typing import NamedTuple

from msgspec.structs import replace

from app.runs.exercises.reader import Exercise, answer_condition, errors_at, parameters_line
from app.runs.exercises.syntax import Line, LineGroup
from app.runs.live.tutorials.headless import start_headless
from app.runs.live.tutorials.placeholders import fill_condition, measure
from app.runs.live.tutorials.runner import TutorialRunner
from app.runs.live.tutorials.watcher import StepResult
from app.runs.rewinding.executed import executed_commands
from engine.base.errors import CommandError, abbreviate
from engine.declarations.decorators import Experiment
from engine.runtime.execution.conditions import read_condition
from engine.runtime.execution.step_reports import unused_steps
from engine.simulation import Simulation
from scenarios.launch import read_script

CHUNK_EVENTS = 200  # between two searches for a refusal, so that the trace still has its note


class PlayedStep(NamedTuple):
    """The `result` of a step, the lines that repeat its `executed` commands, and its end (event count, µs)."""

    result: StepResult
    executed: tuple[str, ...]
    events: int
    now: int


class Trial(NamedTuple):
    """An exercise that was played to its end, where `sim` is now."""

    exercise: Exercise
    steps: list[PlayedStep]
    sim: Simulation

    def replaying(self, sim: Simulation, advance: Callable[[int], bool]) -> Callable[[int], bool]:
        """Return a function like `advance`, which runs the new simulation `sim`, that also repeats this run in it.

        As in the replay of a recording, each command is given only after the one before it has run.
        """
        remaining = deque(executed_commands(self.sim))

        def advance_with_commands(events: int) -> bool:
            while remaining and events:
                if not sim.pending:
                    sim.schedule(remaining.popleft())
                if not advance(1):
                    return False
                events -= 1
            return not events or advance(events)

        return advance_with_commands

    @property
    def answers(self) -> list[tuple[str, str]]:
        """Each question with its correct answer."""
        return [
            (step.ask.text, list(step.ask.answers)[played.result.correct_answer])
            for step, played in zip(self.exercise.tutorial.steps, self.steps, strict=True)
            if step.ask
        ]

    @property
    def recorded_tutorial(self) -> Experiment:
        """The tutorial with its commands as a recording has them: without `when`, and one for each link or agent."""
        tutorial = self.exercise.tutorial
        steps = []
        for step, played in zip(tutorial.steps, self.steps, strict=True):
            executed = read_script("\n".join(played.executed), self.exercise.kind)
            steps.append(replace(step, command="\n".join([f"{timed.command}" for timed in executed]), location=None))
        return replace(tutorial, steps=tuple(steps))


def play_exercise(exercise: Exercise) -> Trial:
    """Play `exercise` as a student who does every task. Raises CommandError with the line of the first mistake."""
    tutorial = exercise.tutorial
    with errors_at(parameters_line(exercise.header)):
        runner = start_headless(exercise.kind, replace(tutorial, steps=()), tutorial.seed)
    played = []
    for step, section in zip(tutorial.steps, exercise.steps, strict=True):
        _check_conditions(section, runner.sim)
        executed, notes = len(runner.sim.commands), runner.sim.trace.notes.total
        done_for_student = replace(step, is_automatic=bool(step.command))
        runner = TutorialRunner(runner.runs, replace(tutorial, steps=(done_for_student,)))
        result = _play_step(runner, section, notes)
        runner.close()
        played.append(PlayedStep(result, tuple(runner.sim.commands[executed:]), runner.sim.events, runner.sim.now))
    return Trial(exercise, played, runner.sim)


def _check_conditions(section: LineGroup, sim: Simulation) -> None:
    """Raise CommandError for an invalid condition. The run must be at the step's start, since agents can join."""
    for line in (*section.all("correct"), *section.all("until")):
        text = answer_condition(line) if line.field == "correct" else line.value
        with errors_at(line):
            read_condition(fill_condition(text, measure([text], sim)), sim)


def _play_step(runner: TutorialRunner, section: LineGroup, notes: int) -> StepResult:
    """Complete the runner's step. `notes` is the number of notes before it."""
    attempt, sim = runner.attempt, runner.sim
    assert attempt is not None
    runner.answer(1)
    position = None
    while position != (position := (sim.events, sim.now)):
        runner.fast_forward(CHUNK_EVENTS)
        _raise_refusal(sim, notes)
        notes = sim.trace.notes.total
    if attempt.result is None:
        raise _incomplete_step_error(runner, section)
    if attempt.step.ask:
        _check_answers(attempt.result, section, sim)
    return attempt.result


def _raise_refusal(sim: Simulation, seen: int) -> None:
    """Raise CommandError if the run has refused a command since the first `seen` notes. Its note names the line."""
    notes = sim.trace.notes
    new = takewhile(lambda note: note is not None, map(notes.at, range(notes.total, seen, -1)))
    if refusals := [note for note in new if note is not None and note.kind == "refused"]:
        raise CommandError(refusals[-1].data["text"])


def _incomplete_step_error(runner: TutorialRunner, section: LineGroup) -> CommandError:
    sim, attempt = runner.sim, runner.attempt
    assert attempt is not None
    if attempt.error:
        return CommandError(attempt.error) if attempt.remaining_commands else section.first.error(attempt.error)
    if sim.steps.turns:
        return CommandError(next(unused_steps(sim)))
    problem = runner.problem.removesuffix(".").replace("The run", "the run", 1)
    if sim.pending:
        return section.first.error(f"{problem}, because “{sim.pending[0]}” is not due yet; choose an earlier time")
    held = f", with {sim.holds.describe()} held" if sim.holds.describe() else ""
    line = section.one("until") or section.first
    return line.error(f"{problem}{held}{_metric_values([line], sim)}; change the condition or the commands")


def _metric_values(conditions: Sequence[Line], sim: Simulation) -> str:
    """Return the values of the metrics in `conditions`, as in ` (height is 2)`, or "" if they have none."""
    metrics = sim.metrics()
    names = dict.fromkeys([word for line in conditions for word in re.findall(r"\w+", line.value) if word in metrics])
    values = [f"{name} is {'not set' if metrics[name] is None else abbreviate(str(metrics[name]))}" for name in names]
    return f" ({', '.join(values)})" if values else ""


def _check_answers(result: StepResult, section: LineGroup, sim: Simulation) -> None:
    answers = section.all("answer")
    if not result.true_answers:
        raise section.all("question")[0].error(
            f"no answer is correct at the end of the step{_metric_values(section.all('correct'), sim)}; "
            "change a `correct:` condition, or end the step later with `until:`"
        )
    if len(result.true_answers) > 1:
        first, second = (answers[index] for index in result.true_answers[:2])
        raise second.error(f"this answer and the one on line {first.number} are both correct; change one `correct:`")
