"""A tutorial in plain lines, for `play --tutorial NAME --narrate`."""

from collections.abc import Callable

from app.base.reports.plaintext import print_text
from app.entry.commandline.default_keys import with_default_keys
from app.runs.live.pacing.runs import Runs
from app.runs.live.tutorials.attempt import Attempt
from app.runs.live.tutorials.runner import TutorialRunner
from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import awaited_actions

CONTINUE = "Press Enter to continue."
RETRY, SKIP = "retry", "skip"


class NarratedTutorial:
    """Prints each step and takes the user's lines. The user types commands instead of pressing keys.

    `run_command` applies a command to the runs and raises CommandError if they refuse it.
    """

    def __init__(self, runs: Runs, tutorial: Experiment, run_command: Callable[[str], None]) -> None:
        self._runner = TutorialRunner(runs, tutorial)
        self._run_command = run_command
        self._own_commands = {spec.name for spec in runs.scenario.commands}
        self._introduced: Attempt | None = None
        self._last_prompt = ""

    @property
    def is_finished(self) -> bool:
        """Whether no step is left."""
        return self._runner.attempt is None

    @property
    def is_waiting(self) -> bool:
        """Whether the run must stay paused until the user types something."""
        attempt = self._runner.attempt
        return attempt is not None and (not attempt.is_running or bool(attempt.dead_end_message))

    @property
    def defers_input(self) -> bool:
        """Whether piped lines should be held back, because the current step takes no input."""
        return self._runner.tutorial.strict and not self.is_finished and not self.is_waiting

    def update(self) -> bool:
        """Catch up with the run and print what is new. Return True if the run must stay paused."""
        runner = self._runner
        runner.update()
        attempt = runner.attempt
        if attempt is not self._introduced:
            self._introduced = attempt
            self._last_prompt = ""
            self._print_step(attempt)
        prompt = self._prompt_lines(attempt) if attempt else ""
        if prompt and prompt != self._last_prompt:
            print_text(prompt)
        self._last_prompt = prompt
        return self.is_waiting

    def _print_step(self, attempt: Attempt | None) -> None:
        tutorial = self._runner.tutorial
        if attempt is None:
            print_text(f"Tutorial complete. {with_default_keys(tutorial.then)}".rstrip())
        else:
            step = attempt.step
            print_text(f"Step {self._runner.number + 1} of {len(tutorial.steps)}, {step.goal}: {step.text}")

    def _prompt_lines(self, attempt: Attempt) -> str:
        """Return the lines that tell the user what to type next. Empty while the run is going."""
        runner, question = self._runner, attempt.step.ask
        if runner.problem:
            return f"{runner.problem} Type {RETRY} to return to the start of this step, or {SKIP} to skip it."
        if attempt.result is not None:
            explanation = f"{attempt.result.explanation} {CONTINUE}".lstrip()
            correct = attempt.result.correct_answer
            if question is None or correct < 0:
                return explanation
            verdict = "Correct" if runner.chosen_answers.get(runner.number) == correct else "The correct answer is"
            return f"{verdict}: {list(question.answers)[correct]}.\n{explanation}"
        if question is not None and runner.is_asking:
            answers = [f"{number}, {answer}" for number, answer in enumerate(question.answers, 1)]
            return f"{question.text} Type a number: {'; '.join(answers)}."
        if runner.needs_action:
            return f"Type: {attempt.remaining_commands[0]}"
        return "" if attempt.is_running else CONTINUE

    def handle_line(self, line: str) -> bool:
        """Handle an answer, an empty line, `retry` or `skip`. Return False if `line` should be run as a command."""
        runner, attempt = self._runner, self._runner.attempt
        if attempt is None:
            return not line
        if line == RETRY and (runner.problem or line not in self._own_commands):
            runner.retry()
        elif line == SKIP and (runner.problem or line not in self._own_commands):
            runner.skip(self._run_command)
        elif runner.is_asking and (not line or line.isdecimal()):
            if not (line and len(line) < 10 and runner.answer(int(line))):
                print_text("Type the number of an answer.")
        elif line:
            return False
        elif runner.is_step_complete:
            runner.next_step()
        elif awaited_actions(attempt.step) and not attempt.step.command:  # There are no keys here.
            runner.skip(self._run_command)
        else:
            self._last_prompt = ""
        return True

    def act_for_user(self) -> None:
        """Give the input that the tutorial waits for, after standard input has ended."""
        runner, attempt = self._runner, self._runner.attempt
        if attempt is None or not self.is_waiting:
            return
        if attempt.wrong_command_message:
            runner.retry()
        elif attempt.dead_end_message:
            runner.next_step()
        elif runner.is_asking:
            runner.answer(1)
        elif runner.needs_action:
            runner.perform_action(self._run_command)
        else:
            self.handle_line("")
