"""Runs the faults of a guide one after another in one run, each from the fault to the return to normal."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.sentences import format_span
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
from app.ui.guides.ending import Closing, Ending
from app.ui.guides.repairs import Repair, repair_since
from app.ui.guides.reports import report_changes
from app.ui.guides.response import AwaitedResponse
from app.ui.guides.trial import TIMEOUT_S, EffectTrial, Verdict
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from engine.base.viewdata.guide import FaultToTry
from engine.declarations.stages import StoryStep
from engine.runtime.observers.fault_kinds import FaultKind
from engine.simulation import Simulation
from scenarios.guides import stages_of, suggested_faults
from scenarios.launch import read_script
from scenarios.registry import REAL_TIME_SCENARIOS

SKIP_TO_EFFECT = "Skip to the effect"
SKIP_TO_NORMAL = "Skip to the recovery"
RECOVERY_TIMEOUT_S = 120  # on the screen, from the end of the faults
MAX_UNREPORTED_SKIP_S = 2  # on the screen, before a fault

FindMoment = Callable[[float], int | None]
"""The argument of `Driver.skip_ahead`."""
Resume = Callable[[Callable[[], None]], None]
"""Calls its argument, which gives the commands that had to wait for a skip. That may raise CommandError."""


class StoryTurn(NamedTuple):
    """A step or a repair that was run. It has happened at each position that has the same `inputs` before it."""

    inputs: tuple[list[Input], ...]  # of each side, including those of this turn
    events: tuple[int, ...]  # the number of events of each side
    now: int  # µs
    started: str  # the title of the fault that it started or skipped, if any
    step: FaultToTry | None = None
    trial: EffectTrial | None = None
    is_repair: bool = False
    target: str = ""  # the name of the agent that was chosen, if the command left the choice open
    reports: tuple[str, ...] = ()  # what it did, at several lengths
    repaired_step: FaultToTry | None = None  # if it is a repair, and the user has given no command since that step


class Walkthrough:
    """The progress through the suggested faults in the runs of `driver`.

    The story of a fault has up to five parts: the fault, its effect, the protocol's own response, the repair, and the
    return to normal, which `controls` judge if there are any. The next fault is offered only after the last.

    It follows from the commands before the current position, so it is right after a rewind and on every branch.
    A command of the user's own ends the steps of the current fault. The story then continues with whatever is active.
    That includes the faults of a script or an experiment.
    """

    def __init__(self, driver: Driver, controls: ControlRuns | None = None) -> None:
        self._driver = driver
        self._controls = controls
        self._runs = driver.runs
        self._kind = type(driver.runs.scenario)
        self._sims = [history.sim for history in driver.runs.histories]
        self.stages = stages_of(self._kind)
        self.poll_interval = virtual_duration(self._kind, 1 / POLLS_PER_S)
        """The virtual time (µs) by which a stop may follow what it shows."""
        self._timeout = virtual_duration(self._kind, TIMEOUT_S)
        self._turns: list[StoryTurn] = []
        self._skipped_at: list[tuple[list[Input], ...]] = []  # the inputs at each skip that followed no turn
        self._responses: dict[Hashable, AwaitedResponse] = {}
        self._endings: dict[Hashable, Ending] = {}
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
    def turn(self) -> StoryTurn | None:
        """The latest turn, unless the user has given a command since."""
        past = self._past_turns()
        return past[-1] if past and past[-1].inputs == self._inputs() else None

    @property
    def is_followed(self) -> bool:
        """Whether `advance` was called since the user's latest command."""
        return self.turn is not None or (bool(self._skipped_at) and self._inputs() in self._skipped_at)

    @property
    def effect(self) -> tuple[FaultToTry, Verdict] | None:
        """The step that gave the latest command, and whether it has had its effect. None after any other command."""
        turn = self.turn
        if turn is None or turn.step is None or turn.trial is None:
            return None
        return turn.step, turn.trial.verdict_at(self._driver.sim.now)

    @property
    def is_waiting(self) -> bool:
        """Whether the latest step has yet to have its effect."""
        effect = self.effect
        return effect is not None and effect[1] == "waiting"

    @property
    def response(self) -> AwaitedResponse | None:
        """The protocol's response to the active fault, if that is part of the story and the effect has been seen."""
        effect = self.effect
        if not self.stages.responses or (effect and effect[1] != "seen"):
            return None
        return self._response_to_step() or self._response_to_own_fault()

    @property
    def ending(self) -> Ending | None:
        """The return to normal, if the story has come to that."""
        periods = [sim.fault_log.periods[-1] if sim.fault_log.periods else None for sim in self._sims]
        if not any(periods) or self.is_waiting or self._next_step_of_fault() or self._repair():
            return None
        changes = [sim.fault_log.spans.changes for sim in self._sims]
        key = self._driver.history.branch.number, *[period and period.events for period in periods], *changes
        if key not in self._endings:
            timeout = virtual_duration(self._kind, RECOVERY_TIMEOUT_S)
            self._endings[key] = Ending(self._sims, self._controls, self.stages.describe_normal, timeout)
        return self._endings[key]

    @property
    def closing(self) -> Closing | None:
        """The end of the story that the latest turn belongs to, once the run has reached it."""
        turn, ending = self.turn, self.ending
        if (response := self.response) and response.awaited:
            return None
        if ending is None or (turn and not turn.is_repair and not self._has_changed_faults(turn)):
            return None
        return ending.closing

    @property
    def offer(self) -> str:
        """The title of what `advance` does next. It is empty after the last fault's story."""
        if skip := self._next_skip():
            return skip[0]
        action = self._next_action()
        return action.title if action else ""

    def _past_turns(self) -> list[StoryTurn]:
        """Return the turns that have happened at the current position, in the order of their commands."""
        if not self._turns:
            return []
        inputs, now = self._inputs(), self._driver.sim.now
        past = [
            turn
            for turn in self._turns
            if turn.now <= now and all(own[: len(its)] == its for own, its in zip(inputs, turn.inputs, strict=True))
        ]
        return sorted(past, key=lambda turn: sum(map(len, turn.inputs)))

    def _inputs(self) -> tuple[list[Input], ...]:
        return tuple([history.branch.given[: history.applied_input_count] for history in self._runs.histories])

    def _has_changed_faults(self, turn: StoryTurn) -> bool:
        """Return whether a fault has started or ended since the time of `turn`. A step that adds load starts none."""
        spans = [span for sim in self._sims for span in sim.fault_log.spans.between(turn.now, NEVER)]
        return any(span.start.time >= turn.now or span.end is not None for span in spans)

    def _response_to_step(self) -> AwaitedResponse | None:
        """Return the response to the latest step, unless its fault has ended without one, or the user ended it.

        A further fault can make the response impossible, so the story then continues with the repair.
        """
        past = self._past_turns()
        if not past or not isinstance(step := past[-1].step, StoryStep) or not step.responses:
            return None
        turn, spans = past[-1], [span for sim in self._sims for span in sim.fault_log.spans.active()]
        if self.turn is None and _has_later_fault(self._sims, turn):
            return None
        key = self._driver.history.branch.number, turn.events
        if key not in self._responses:
            limit = turn.now + 2 * max(self._timeout, round(step.timeout * SECOND))  # once for the effect
            self._responses[key] = AwaitedResponse(self._sims, step.responses, turn.events, limit)
        response, is_active = self._responses[key], any(span.start.time == turn.now for span in spans)
        return response if is_active or (self.turn is not None and response.has_started) else None

    def _response_to_own_fault(self) -> AwaitedResponse | None:
        """Return the response to a crash or a freeze that is the only fault, if the scenario has expected one."""
        sim = self._driver.sim
        spans = sim.fault_log.spans.active()
        if self.effect or len(spans) != 1 or spans[0].kind not in (FaultKind.CRASH, FaultKind.FREEZE):
            return None
        start = spans[0].start
        key = self._driver.history.branch.number, start.event
        if key not in self._responses:
            due = [one for one in self.stages.responses if one.is_due and one.is_due(sim, spans[0].target)]
            if not due:
                return None
            self._responses[key] = AwaitedResponse([sim], due, [start.event], start.time + self._timeout)
        return self._responses[key]

    def _next_skip(self) -> tuple[str, FindMoment] | None:
        """Return the title and the target of the skip to the next stop, if that needs no command."""
        turn = self.turn
        if turn and turn.trial and self.is_waiting:
            return SKIP_TO_EFFECT, partial(self._find_verdict, turn.trial)
        if (response := self.response) and (stage := response.awaited):
            stops = response.count_stops()
            return stage.title, self._run_until(lambda: response.awaited is None or response.count_stops() > stops)
        if (ending := self.ending) and ending.closing is None:
            return SKIP_TO_NORMAL, self._run_until(self._has_ended, needs_control=True)
        return None

    def _next_fault(self) -> FaultToTry | None:
        """Return the first fault that has been neither started nor skipped. Several may have the same title."""
        started = [turn.started for turn in self._past_turns()]
        for fault in self.faults:
            if fault.title not in started:
                return fault
            started.remove(fault.title)
        return None

    def _next_step_of_fault(self) -> FaultToTry | None:
        turn = self.turn
        return turn.step.then if turn and turn.step else None

    def _next_action(self) -> FaultToTry | Repair | None:
        return self._next_step_of_fault() or self._repair() or self._next_fault()

    def _repair(self) -> Repair | None:
        """Return the repair of the faults that were injected since the last repair, and are still active."""
        repairs = [turn.events for turn in self._past_turns() if turn.is_repair]
        return repair_since(self._sims, repairs[-1] if repairs else [0] * len(self._sims))

    # Input

    def follow(self, has_time: Callable[[], bool] = lambda: True) -> bool:
        """Bring the story up to the current position. Return False if `has_time` ended that early."""
        turn = self.turn
        if turn and turn.trial and not turn.trial.follow(self._driver.sim.now, has_time):
            return False
        if ending := self.ending:
            ending.check()
        return True

    def advance(self, selected: str = "", resume: Resume = lambda commands: commands()) -> None:
        """Do what `offer` says. `selected` is the name of the selected agent.

        A step may have to run to the moment for its commands. If that takes long, `resume` gives them later.
        Raises CommandError if the run refuses a step. That fault is then skipped.
        """
        if skip := self._next_skip():
            if not self.is_followed:
                self._skipped_at.append(self._inputs())
            self._driver.skip_ahead(skip[1])
        elif isinstance(action := self._next_action(), Repair):
            before, step = self._events(), self.turn.step if self.turn else None
            try:
                self._apply("\n".join(action.commands))
            finally:
                reports = _as_sentences(report_changes(self._sims, before))
                self._record("", is_repair=True, reports=reports, repaired_step=step)
        elif action is not None:
            self._take_skips(self._run_step(action, selected), resume)

    def _take_skips(self, skips: Iterator[FindMoment], resume: Resume) -> None:
        """Take each of the `skips`. Asking for the next one gives the commands that precede it."""
        for find_moment in skips:
            self._driver.skip_ahead(find_moment)
            if self._driver.is_seeking:
                self._driver.call_after_skip(partial(resume, partial(self._take_skips, skips, resume)))
                return

    def _find_verdict(self, trial: EffectTrial, seconds: float) -> int | None:
        """Return the virtual time (µs) of the verdict of `trial`, or None if it takes more than `seconds` to find."""
        clock = self._driver.clock
        end = clock() + seconds
        return trial.now if trial.follow(NEVER, lambda: clock() < end) else None

    def _run_until(self, is_done: Callable[[], bool], limit: int = NEVER, *, needs_control: bool = False) -> FindMoment:
        """Return a skip that tests `is_done` at fixed intervals, up to the virtual time `limit` (µs)."""

        def find_moment(seconds: float) -> int | None:
            if needs_control and self._controls and not self._controls.catch_up(seconds):
                return None
            now = self._driver.sim.now
            return now if now >= limit or is_done() else (now // self.poll_interval + 1) * self.poll_interval

        return find_moment

    def _has_ended(self) -> bool:
        """Return whether the story is over, or a script has started another fault."""
        self.follow()
        ending = self.ending
        return ending is None or ending.closing is not None

    def _run_step(self, step: FaultToTry, selected: str) -> Iterator[FindMoment]:
        """Give the commands of `step`, and yield each skip that must come first. A replayed command ends it."""
        started = "" if self._next_step_of_fault() else step.title
        lines, target, trial = step.command.splitlines() or [""], "", None
        inputs, asked_at = self._inputs(), self._driver.sim.now
        yield from self._lead_in(step)
        before, skips = self._events(), self._describe_lead_in(step, self._driver.sim.now - asked_at)
        try:
            for number, line in enumerate(lines, 1):
                if lacks_target(self._kind, self._sims, line):
                    limit = self._driver.sim.now + SELECTOR_POLLS * self.poll_interval
                    yield self._run_until(partial(self._has_target, line), limit)
                if self._inputs() != inputs:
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
                inputs = self._inputs()
        except CommandError as error:
            self._record(started)
            raise CommandError(f"Skipped “{step.title}”: {error.message}") from None
        report = (step.report if isinstance(step, StoryStep) else "") or report_changes(self._sims, before)
        self._record(started, step, trial, target=target, reports=_as_sentences(report, skips))

    def _lead_in(self, step: FaultToTry) -> Iterator[FindMoment]:
        """Yield the skips to a moment at which the effect of `step` cannot be taken for that of something else."""
        sim, controls, ending = self._driver.sim, self._controls, self.ending
        if controls and ending and ending.closing and ending.closing.outcome != "unrecovered" and ending.is_repaired:
            yield self._run_until(lambda: controls.is_chart_complete, sim.now + self._timeout, needs_control=True)
        if isinstance(step, StoryStep) and (lead_in := step.lead_in):
            yield self._run_until(partial(lead_in.is_ready, sim), sim.now + round(lead_in.timeout * SECOND))

    def _describe_lead_in(self, step: FaultToTry, duration: int) -> tuple[str, ...]:
        """Return a sentence at several lengths about the skip of `duration` µs before `step`, unless it is short."""
        if duration <= virtual_duration(self._kind, MAX_UNREPORTED_SKIP_S):
            return ()
        skipped, lead_in = f"Skipped {format_span(duration)}", step.lead_in if isinstance(step, StoryStep) else None
        return (
            (f"{skipped} to {lead_in.goal}", skipped) if lead_in and lead_in.is_ready(self._driver.sim) else (skipped,)
        )

    def _adds_work(self, command: str) -> bool:
        return all(isinstance(one.command, ScenarioCommand) for one in read_script(command, self._kind))

    def _has_target(self, command: str) -> bool:
        return not lacks_target(self._kind, self._sims, command)

    def _apply(self, script: str) -> None:
        for scheduled in read_script(script, self._kind):
            self._driver.apply(scheduled)

    def _events(self) -> tuple[int, ...]:
        return tuple([sim.events for sim in self._sims])

    def _record(
        self,
        started: str,
        step: FaultToTry | None = None,
        trial: EffectTrial | None = None,
        *,
        is_repair: bool = False,
        target: str = "",
        reports: tuple[str, ...] = (),
        repaired_step: FaultToTry | None = None,
    ) -> None:
        now = self._driver.sim.now
        self._turns.append(
            StoryTurn(
                self._inputs(), self._events(), now, started, step, trial, is_repair, target, reports, repaired_step
            )
        )


def _has_later_fault(sims: Sequence[Simulation], turn: StoryTurn) -> bool:
    """Return whether a fault that a command has started after `turn` is active."""
    return any(
        span.start.event > event and span.start.command is not None
        for sim, event in zip(sims, turn.events, strict=True)
        for span in sim.fault_log.spans.active()
    )


def _as_sentences(report: str, skips: Sequence[str] = ()) -> tuple[str, ...]:
    """Return `report` after each form of the sentence about a skip, and then alone. It may be empty."""
    forms = [*[(skip, report) for skip in skips], (report,)]
    return tuple(filter(None, [" ".join([f"{text}." for text in form if text]) for form in forms]))
