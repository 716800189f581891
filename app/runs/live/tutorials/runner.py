"""Run a tutorial's steps in order. The screen, the narrator and the grader all use this."""

import re
from collections.abc import Callable

from app.runs.live.pacing.runs import Runs
from app.runs.live.session import Bookmark
from app.runs.live.tutorials.actions import match_commands, target_agents
from app.runs.live.tutorials.attempt import Attempt
from app.runs.live.tutorials.timeline import Moment, TutorialTimeline, locate_recorded_commands
from app.runs.live.tutorials.watcher import StepResult
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.declarations.decorators import Experiment
from engine.declarations.tutorials import Step, awaited_actions
from engine.runtime.execution.conditions import agents_selected_by
from scenarios.launch import read_script

MAX_STEP_EVENTS = 100_000
"""No step is expected to take more events than this."""


class TutorialRunner:
    """A tutorial in progress on `runs`. Call `update` after anything moves or changes them.

    `on_jump` is called when the runner itself moves the runs. With `is_replay`, the runs are a recording, which the
    runner follows without changing it. Starting a step raises CommandError if its conditions are invalid.
    """

    def __init__(
        self, runs: Runs, tutorial: Experiment, on_jump: Callable[[], None] = lambda: None, *, is_replay: bool = False
    ) -> None:
        self.runs = runs
        self.sim = runs.history.sim
        self.tutorial = tutorial
        self.number = 0
        """The index of the current step. It equals the number of steps when the tutorial is finished."""
        self.attempt: Attempt | None = None
        """The current step's state, or None when the tutorial is finished."""
        self.results: dict[int, StepResult] = {}
        """The results of the earlier steps, by index. A skipped step has none."""
        self.chosen_answers: dict[int, int] = {}
        self._is_replay = is_replay
        self._starts: dict[int, Moment] = {}
        script = () if tutorial.is_by_hand else read_script(tutorial.script, type(runs.scenario))
        self._timeline = TutorialTimeline(runs, script, on_jump)
        self._start_step()

    # State

    @property
    def step(self) -> Step | None:
        """The current step, or None when the tutorial is finished."""
        return self.attempt.step if self.attempt else None

    @property
    def is_step_complete(self) -> bool:
        """Whether the current step is complete and waits for the user to continue."""
        return self.attempt is not None and self.attempt.result is not None

    @property
    def is_asking(self) -> bool:
        """Whether a question waits for its answer."""
        return self.attempt is not None and self.attempt.needs_user and not self.attempt.is_answered

    @property
    def needs_action(self) -> bool:
        """Whether the user must give a command next."""
        return self.attempt is not None and self.attempt.needs_user and self.attempt.is_answered

    @property
    def must_stay_paused(self) -> bool:
        """Whether the run must stay paused until the user answers, acts or continues."""
        return self.is_step_complete or (self.attempt is not None and self.attempt.needs_user)

    @property
    def problem(self) -> str:
        """Why the current step cannot complete, or an empty string. `retry` is the way back."""
        return self.attempt.wrong_command_message or self.attempt.dead_end_message if self.attempt else ""

    @property
    def finished_steps(self) -> int:
        """The number of steps that are complete or skipped."""
        return self.number + self.is_step_complete

    @property
    def has_reached_end(self) -> bool:
        """Whether the last step is complete or skipped."""
        return self.finished_steps >= len(self.tutorial.steps)

    @property
    def can_retry(self) -> bool:
        """Whether the current step is incomplete and has something to undo."""
        attempt = self.attempt
        return attempt is not None and attempt.result is None and (attempt.has_commands or bool(self.problem))

    @property
    def can_go_back(self) -> bool:
        """Whether the previous step's start is known. A bookmark from an earlier release does not store it."""
        return self.number - 1 in self._starts

    @property
    def metrics(self) -> tuple[str, ...]:
        """The metrics that the current step refers to, most important first."""
        figure = self.step.figure if self.step else ""
        is_known = any(metric.name == figure for metric in self.sim.scenario.metrics)
        return tuple(dict.fromkeys((figure, *self.quoted_metrics))) if is_known else self.quoted_metrics

    @property
    def quoted_metrics(self) -> tuple[str, ...]:
        """The metrics whose whole-run values the current step tests or quotes."""
        step = self.step
        if step is None:
            return ()
        known = {metric.name for metric in self.sim.scenario.metrics}
        cited = re.findall(r"{(?:start\.|end\.|change\.)?(\w+)", step.seen)
        return tuple(dict.fromkeys(word for word in (*cited, *step.when.split()) if word in known))

    def agent_to_select(self) -> int | None:
        """Return the id of the agent that the user needs next, or None if the step names none."""
        attempt = self.attempt
        if attempt is None or not attempt.step.select:
            return None
        words = [word.strip() for word in attempt.step.select.split(",")]
        remaining = attempt.remaining_commands
        targets = target_agents(remaining[0].command, self.sim) if remaining else frozenset()
        listed = [agent for word in words for agent in agents_selected_by(self.sim, word) if agent in targets]
        if not listed and attempt.matched_count < len(words):
            listed = agents_selected_by(self.sim, words[attempt.matched_count])
        return listed[0] if listed else None

    # Input

    def update(self) -> bool:
        """Catch up with the runs. Return True if they had moved past a step that waits, and were put back."""
        return self.attempt is not None and self.attempt.update()

    def answer(self, number: int) -> bool:
        """Choose the answer `number`, counted from 1. Return False if no question waits or it has no such answer."""
        attempt = self.attempt
        if attempt is None or attempt.step.ask is None or not self.is_asking:
            return False
        if not 1 <= number <= len(attempt.step.ask.answers):
            return False
        self.chosen_answers[self.number] = number - 1
        attempt.is_answered = True
        self.update()
        return True

    def perform_action(self, run_command: Callable[[str], None]) -> None:
        """Give the step's remaining commands through `run_command`, on the user's behalf."""
        attempt = self.attempt
        assert attempt is not None
        attempt.return_to_action()
        for command in attempt.remaining_commands:
            run_command(str(command))
        self.update()
        if attempt.needs_user and attempt.remaining_commands:
            attempt.error = f"The run refused “{attempt.remaining_commands[0]}”."

    def fast_forward(self, max_events: int = MAX_STEP_EVENTS, until: int = NEVER) -> None:
        """Run until the step completes or cannot complete, for at most `max_events` or until `until` (µs)."""
        attempt = self.attempt
        assert attempt is not None
        last_event = self.sim.events + max_events
        self.update()
        while attempt.is_running and not attempt.dead_end_message and self.sim.events < last_event:
            has_moved = self._timeline.advance(min(until, attempt.deadline), last_event - self.sim.events)
            self.update()
            if not has_moved:
                break

    # Moving between steps

    def next_step(self) -> None:
        """Start the next step, whether or not this one is complete.

        The next step starts where this one ended, so looking around in between does not change what it shows.
        """
        attempt = self.attempt
        if attempt is None:
            return
        if attempt.result is not None:
            self.results[self.number] = attempt.result
        start = self._next_step_start(attempt)
        self.number += 1
        self._start_step(start if self.number < len(self.tutorial.steps) else None)

    def skip(self, run_command: Callable[[str], None]) -> None:
        """Start the next step. First finish this one if possible, because later steps depend on it."""
        if self.attempt is not None and self.attempt.wrong_command_message:
            self.retry()
        attempt = self.attempt
        if attempt is None:
            return
        attempt.is_answered = True
        if self.needs_action and not attempt.error:
            self.perform_action(run_command)
        for action_id in awaited_actions(attempt.step):
            attempt.handle_key(action_id)
        self.fast_forward()
        self.next_step()

    def _next_step_start(self, attempt: Attempt) -> Moment:
        here = self._timeline.current_moment()
        is_past_end = self._timeline.contains(attempt.end) and here.events >= attempt.end.events
        may_continue_here = attempt.result is None or not (self.tutorial.strict or self._is_replay)
        return here if is_past_end and may_continue_here else attempt.end

    def retry(self) -> None:
        """Return to the start of the current step and undo the user's commands. The chosen answer stays."""
        if self.attempt is not None:
            self._start_step(self.attempt.start)

    def previous_step(self) -> None:
        """Return to the start of the previous step, if it is known."""
        if self.can_go_back:
            self.chosen_answers.pop(self.number, None)
            self.number -= 1
            self.chosen_answers.pop(self.number, None)
            self.results.pop(self.number, None)
            self._start_step(self._starts[self.number])

    def close(self) -> None:
        """Stop watching the runs."""
        if self.attempt is not None:
            self.attempt.close()

    def _start_step(self, start: Moment | None = None) -> None:
        self.close()
        self.attempt = None
        if start is not None and self._is_replay:
            self._timeline.go_to(start)
        elif start is not None:
            self._timeline.restart_from(start)
        if self.number >= len(self.tutorial.steps):
            return
        step = self.tutorial.steps[self.number]
        strict = self.tutorial.strict and not self._is_replay
        try:
            self.attempt = Attempt(step, self.runs, self._timeline, strict=strict, is_replay=self._is_replay)
        except CommandError as error:
            where = f"tutorial {self.tutorial.name!r}, step {self.number + 1} (“{step.goal}”)"
            raise CommandError(f"{where}: {error}") from None
        self.attempt.is_answered |= self.number in self.chosen_answers
        self._starts[self.number] = self.attempt.start
        self.update()

    # Bookmarks

    def bookmark(self) -> tuple[Bookmark, int] | None:
        """Return where to resume, and the branch to resume on. Return None at the first step and at the end."""
        attempt = self.attempt
        if attempt is None or self.has_reached_end:
            return None
        results = dict(self.results)
        starts = {number: start for number, start in self._starts.items() if number <= self.number}
        number = self.number
        if attempt.result is not None:
            results[number] = attempt.result
            number += 1
            starts[number] = self._next_step_start(attempt)
        if not number:
            return None
        question, chosen = self.tutorial.steps[number].ask, self.chosen_answers.get(number)
        bookmark = Bookmark(
            step=number,
            moment=starts[number].now,
            seen={index: result.explanation for index, result in results.items()},
            right={index: result.correct_answer for index, result in results.items() if self.tutorial.steps[index].ask},
            chosen=dict(self.chosen_answers),
            starts={index: (start.events, start.now) for index, start in starts.items()},
            answer=list(question.answers)[chosen] if question and chosen is not None else "",
        )
        return bookmark, starts[number].branch

    def resume(self, bookmark: Bookmark) -> None:
        """Continue at the start of the bookmarked step. The runs must be a replay of the bookmark's recording."""
        self.close()
        for history in self.runs.histories:
            locate_recorded_commands(history)
        self.number = min(bookmark.step, len(self.tutorial.steps) - 1)
        self.chosen_answers = {index: chosen for index, chosen in bookmark.chosen.items() if index < self.number}
        question = self.tutorial.steps[self.number].ask
        if question and bookmark.answer in question.answers:
            self.chosen_answers[self.number] = list(question.answers).index(bookmark.answer)
        self.results = {
            index: StepResult(text, (bookmark.right[index],) if bookmark.right.get(index, -1) >= 0 else ())
            for index, text in bookmark.seen.items()
            if index < self.number
        }
        self._timeline.go_to_time(bookmark.moment, NEVER)
        # A corrected protocol can replay with other event numbers. Then only the bookmark's time is reliable.
        events = bookmark.starts.get(self.number, (NEVER, 0))[0]
        if events <= self.sim.events and self._is_reached_by(events, bookmark.moment):
            self._starts = {index: self._timeline.moment(*start) for index, start in bookmark.starts.items()}
        else:
            self._starts = {self.number: self._moment_before_step_commands()}
        self._start_step(self._starts[self.number])

    def _is_reached_by(self, events: int, now: int) -> bool:
        """Return whether the event after the first `events` events is at virtual time `now` (µs) or later."""
        following = self.runs.history.event(events + 1)
        return following is None or following.time >= now

    def _moment_before_step_commands(self) -> Moment:
        """Return the current moment, or the moment before the current step's commands if those came at this time."""
        step = self.tutorial.steps[self.number]
        expected = read_script(step.command, type(self.runs.scenario))
        here = self._timeline.current_moment()
        recent = [command for command in here.commands if command.now == here.now and command.events >= 0]
        for first in range(len(recent)):
            if match_commands(expected, step.accepts, recent[first:], self.runs.history.simulation_at).matched:
                return self._timeline.moment(recent[first].events, here.now)
        return here
