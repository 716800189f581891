"""Evaluate one step's conditions as the run advances."""

from collections.abc import Mapping
from itertools import takewhile
from typing import NamedTuple

from app.runs.live.tutorials.placeholders import fill_condition, fill_text, measure
from engine.declarations.tutorials import Step, awaited_actions
from engine.runtime.execution.conditions import Condition, NoteCondition, Progress, read_condition
from engine.simulation import Simulation


class StepResult(NamedTuple):
    """The outcome of a completed step."""

    explanation: str
    true_answers: tuple[int, ...] = ()
    """The indexes of the answers whose conditions hold."""

    @property
    def correct_answer(self) -> int:
        """The index of the correct answer, or -1 if there is none."""
        return self.true_answers[0] if self.true_answers else -1


class StepWatcher:
    """The conditions of one step. Create it with the runs at the start of the step.

    It counts notes by event number and keeps the counts outside checkpoints, so a rewind neither loses a note nor
    counts one twice. A condition that starts with the label of one of the `sides`, as in `PBFT: `, applies to that run.
    Raises CommandError for an invalid condition.
    """

    def __init__(self, step: Step, main: Simulation, sides: Mapping[str, Simulation]) -> None:
        self._step = step
        self._main = main
        self._sides = sides
        self._start_time = main.now
        self._start_events = {sim: sim.events for sim in (main, *sides.values())}
        when = "" if awaited_actions(step) else step.when
        self.sim, when = self._split_label(when)
        """The run in which the step's condition is evaluated."""
        answers = [self._split_label(condition) for condition in step.ask.answers.values()] if step.ask else []
        self._start_values = measure([step.seen, when], self.sim)
        self._condition = read_condition(fill_condition(when, self._start_values), self.sim) if when else None
        self._answers = [
            (sim, read_condition(fill_condition(text, measure([text], sim)), sim)) for sim, text in answers
        ]
        self._awaited_notes = _note_conditions(self._condition) if self._condition else []
        self._counters = [(self.sim, counter) for counter in self._awaited_notes]
        self._counters += [(sim, counter) for sim, answer in self._answers for counter in _note_conditions(answer)]
        self.reset(main.events, main.events)

    def _split_label(self, condition: str) -> tuple[Simulation, str]:
        label, _, rest = condition.partition(": ")
        return (self._sides[label], rest) if label in self._sides else (self._main, condition)

    def reset(self, action_start: int, action_end: int) -> None:
        """Forget all progress. The arguments are the main run's event counts before and after the step's commands."""
        self._counted_until = {**self._start_events, self._main: action_start}
        self.next_event = action_end if self.sim is self._main else self._start_events[self.sim]
        """The first event count of `sim` at which the condition has not been checked."""
        for _, counter in self._counters:
            counter.count = 0
            counter.last = None

    def check(self, *, has_ended: bool = False) -> bool:
        """Count the notes since the last call, and return whether the step's condition holds.

        A run that `has_ended` has reached any later time.
        """
        self.next_event = self.sim.events + 1
        if self._counters:
            for sim in self._counted_until:
                self._count_notes(sim)
        condition = self._condition
        return condition is None or condition.holds(self.sim) or (has_ended and condition.holds_eventually(self.sim))

    def _count_notes(self, sim: Simulation) -> None:
        counted = self._counted_until[sim]
        self._counted_until[sim] = max(counted, sim.events)
        new_notes = list(takewhile(lambda note: note.index > counted, reversed(sim.trace.notes)))
        for note in reversed(new_notes):
            for owner, counter in self._counters:
                if owner is sim:
                    counter.on_note(sim, note)

    def progress(self) -> Progress:
        """Return how much of the condition is met."""
        return self._condition.progress(self.sim) if self._condition else Progress(0, 0)

    def result(self) -> StepResult:
        """Return the explanation and the true answers at this moment. Raises CommandError for a bad placeholder."""
        now = self.sim.now
        command_times = [turn.time for turn in self._main.series.command_marks if self._start_time <= turn.time <= now]
        elapsed = max(0, now - max(command_times, default=self._start_time))
        explanation = fill_text(self._step.seen, self.sim, elapsed, self._awaited_notes, self._start_values)
        true_answers = [index for index, (sim, answer) in enumerate(self._answers) if answer.holds(sim)]
        return StepResult(explanation, tuple(true_answers))


def _note_conditions(condition: Condition) -> list[NoteCondition]:
    return [part for part in condition.leaf_conditions() if isinstance(part, NoteCondition)]
