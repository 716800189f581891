"""Runs the faults of a guide one after another in one run, with a repair after each."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from app.runs.live.pacing.driver import Driver
from app.runs.rewinding.branches import Input
from app.ui.guides.effects import (
    POLLS_PER_S,
    SELECTOR_POLLS,
    complete_command,
    lacks_target,
    target_of,
    virtual_duration,
)
from app.ui.guides.repairs import Repair, repair_since
from app.ui.guides.trial import EffectTrial, Verdict
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.base.viewdata.guide import FaultToTry
from scenarios.guides import suggested_faults
from scenarios.launch import read_script
from scenarios.registry import REAL_TIME_SCENARIOS

SKIP_AHEAD = "Skip ahead"


class _Turn(NamedTuple):
    """A step or a repair that was run. It has happened at each position that has the same `inputs` before it."""

    inputs: tuple[list[Input], ...]  # of each side, including those of this turn
    events: tuple[int, ...]  # the number of events of each side
    now: int  # µs
    started: str  # the title of the fault that it started or skipped, if any
    step: FaultToTry | None = None
    trial: EffectTrial | None = None
    is_repair: bool = False
    target: str = ""


class Walkthrough:
    """The progress through the suggested faults in the runs of `driver`.

    It follows from the commands before the current position, so it is right after a rewind and on every branch.
    A command of the user's own ends the current fault, and the next offer is the repair of whatever is active.
    That includes the faults of a script or an experiment.
    """

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._runs = driver.runs
        self._kind = type(driver.runs.scenario)
        self._sims = [history.sim for history in driver.runs.histories]
        self._turns: list[_Turn] = []
        self._faults: Sequence[FaultToTry] = ()
        self._faults_key: object = None  # finding the faults of a large run is too slow for every frame

    # State

    @property
    def faults(self) -> Sequence[FaultToTry]:
        """The faults that apply at the current position. A command such as `switch` or `leave` can change them."""
        changes = [(len(sim.agents), sim.fault_log.spans.changes, sim.current_params) for sim in self._sims]
        key = self._inputs(), changes
        if key != self._faults_key and self._kind.name not in REAL_TIME_SCENARIOS:
            self._faults_key, self._faults = key, suggested_faults(self._kind, self._sims)
        return self._faults

    @property
    def effect(self) -> tuple[FaultToTry, Verdict] | None:
        """The step that gave the latest command, and whether it has had its effect. None after any other command."""
        turn = self._current_turn()
        if turn is None or turn.step is None or turn.trial is None:
            return None
        return turn.step, turn.trial.verdict_at(self._driver.sim.now)

    @property
    def target(self) -> str:
        """The name of the agent that was chosen for the latest step, if its command left the choice open."""
        turn = self._current_turn()
        return turn.target if turn else ""

    @property
    def is_waiting(self) -> bool:
        """Whether the latest step has yet to have its effect."""
        effect = self.effect
        return effect is not None and effect[1] == "waiting"

    @property
    def offer(self) -> str:
        """The title of what `advance` does next. It is empty after the last repair."""
        if self.is_waiting:
            return SKIP_AHEAD
        action = self._next_action()
        return action.title if action else ""

    def _past_turns(self) -> list[_Turn]:
        """Return the turns that have happened at the current position, in the order of their commands."""
        inputs, now = self._inputs(), self._driver.sim.now
        past = [
            turn
            for turn in self._turns
            if turn.now <= now and all(own[: len(its)] == its for own, its in zip(inputs, turn.inputs, strict=True))
        ]
        return sorted(past, key=lambda turn: sum(map(len, turn.inputs)))

    def _current_turn(self) -> _Turn | None:
        """Return the latest turn, unless the user has given a command since."""
        past = self._past_turns() if self._turns else []
        return past[-1] if past and past[-1].inputs == self._inputs() else None

    def _inputs(self) -> tuple[list[Input], ...]:
        return tuple([history.branch.given[: history.applied_input_count] for history in self._runs.histories])

    def _next_fault(self) -> FaultToTry | None:
        """Return the first fault that has been neither started nor skipped. Several may have the same title."""
        started = [turn.started for turn in self._past_turns()]
        for fault in self.faults:
            if fault.title not in started:
                return fault
            started.remove(fault.title)
        return None

    def _next_step_of_fault(self) -> FaultToTry | None:
        turn = self._current_turn()
        return turn.step.then if turn and turn.step else None

    def _next_action(self) -> FaultToTry | Repair | None:
        return self._next_step_of_fault() or self._repair() or self._next_fault()

    def _repair(self) -> Repair | None:
        """Return the repair of the faults that were injected since the last repair, and are still active."""
        repairs = [turn.events for turn in self._past_turns() if turn.is_repair]
        return repair_since(self._sims, repairs[-1] if repairs else [0] * len(self._sims))

    # Input

    def follow(self, has_time: Callable[[], bool] = lambda: True) -> bool:
        """Test the latest step's conditions up to the current position. Return False if `has_time` ended that early."""
        turn = self._current_turn()
        return turn is None or turn.trial is None or turn.trial.follow(self._driver.sim.now, has_time)

    def advance(self, selected: str = "") -> None:
        """Do what `offer` says. `selected` is the name of the selected agent.

        Raises CommandError if the run refuses a step. That fault is then skipped.
        """
        turn, action = self._current_turn(), self._next_action()
        if turn and turn.trial and self.is_waiting:
            self._driver.skip_ahead(partial(self._find_verdict, turn.trial))
        elif isinstance(action, Repair):
            try:
                self._apply("\n".join(action.commands))
            finally:
                self._record("", is_repair=True)
        elif action is not None:
            self._run_step(action, selected)

    def _find_verdict(self, trial: EffectTrial, seconds: float) -> int | None:
        """Return the virtual time (µs) of the verdict of `trial`, or None if it takes more than `seconds` to find."""
        clock = self._driver.clock
        end = clock() + seconds
        return max(trial.now, self._driver.sim.now) if trial.follow(NEVER, lambda: clock() < end) else None

    def _run_step(self, step: FaultToTry, selected: str) -> None:
        started = "" if self._next_step_of_fault() else step.title
        lines, target, trial = step.command.splitlines() or [""], "", None
        try:
            for number, line in enumerate(lines, 1):
                if not self._wait_for_target(line):
                    return
                target = target or target_of(line, self._driver.sim)
                command = complete_command(line, self._driver.sim, selected)
                if number == len(lines):
                    trial = EffectTrial(self._runs, step, command)
                if len(lines) > 1 and self._adds_work(command):
                    with suppress(CommandError):  # the fault may have its effect without the extra work
                        self._apply(command)
                else:
                    self._apply(command)
        except CommandError as error:
            self._record(started)
            raise CommandError(f"Skipped “{step.title}”: {error.message}") from None
        self._record(started, step, trial, target=target)

    def _adds_work(self, command: str) -> bool:
        return all(isinstance(one.command, ScenarioCommand) for one in read_script(command, self._kind))

    def _wait_for_target(self, command: str) -> bool:
        """Run until an agent has the title or state that `command` selects. Return False if a command is replayed."""
        inputs, interval = self._inputs(), virtual_duration(self._kind, 1 / POLLS_PER_S)
        for _ in range(SELECTOR_POLLS):
            if self._inputs() != inputs or not lacks_target(self._kind, self._sims, command):
                break
            self._driver.skip_ahead(lambda _: self._driver.sim.now + interval)
        return self._inputs() == inputs

    def _apply(self, script: str) -> None:
        for scheduled in read_script(script, self._kind):
            self._driver.apply(scheduled)

    def _record(
        self,
        started: str,
        step: FaultToTry | None = None,
        trial: EffectTrial | None = None,
        *,
        is_repair: bool = False,
        target: str = "",
    ) -> None:
        events = tuple([sim.events for sim in self._sims])
        self._turns.append(_Turn(self._inputs(), events, self._driver.sim.now, started, step, trial, is_repair, target))
