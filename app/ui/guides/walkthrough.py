"""Runs the faults of a guide one after another in one run, each from the fault to the return to normal."""

from collections.abc import Callable, Generator, Hashable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from app.runs.control_run.controls import ControlRuns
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
from app.ui.guides.ending import Ending
from app.ui.guides.forecast import MAX_SKIP_S, Forecast
from app.ui.guides.repairs import Repair, repair_since
from app.ui.guides.reports import report_faults
from app.ui.guides.stops import BranchStops, StopMoment
from app.ui.guides.trial import TIMEOUT_S, EffectTrial, Verdict
from engine.base.commands.vocabulary import ScenarioCommand
from engine.base.duration import NEVER, SECOND, format_span
from engine.base.errors import CommandError
from engine.base.viewdata.guide import FaultToTry
from engine.declarations.stories import LeadIn, StoryStep
from engine.runtime.observers.fault_kinds import FaultKind
from scenarios.guides import suggested_faults
from scenarios.launch import read_script
from scenarios.registry import REAL_TIME_SCENARIOS

SKIP_TO_EFFECT = "Skip to the effect"
CHECK_EFFECT = "Check the effect"
SKIP_TO_CRASH = "Wait for the crash"
SKIP_TO_NORMAL = "Skip to the outcome"
REPLAY = "Replay the next stop"
COMPARISON_GOAL = "the recovery to be confirmed"  # as `LeadIn.goal`
RECOVERY_TIMEOUT_S = 120  # on the screen, from the end of the faults
MAX_UNREPORTED_SKIP_S = 2  # on the screen
MAX_FORECAST_AGENTS = 50

FindMoment = Callable[[float], int | None]
"""The argument of `Driver.skip_ahead`."""
Resume = Callable[[Callable[[], None]], None]
"""Calls its argument, which gives the commands that had to wait for a skip. That may raise CommandError."""


class _Skip(NamedTuple):
    """The way to the next stop: its `title`, the moments of a jump there, and the test that ends playing there."""

    title: str
    find_moment: FindMoment
    has_arrived: Callable[[], bool]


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
    report: str = ""  # the faults that it started, without a full stop


class Walkthrough:
    """The progress through the suggested faults in the runs of `driver`.

    If the run tells the story of a fault, that has the stops, and an effect that comes later has one more. Any other
    fault has up to three: the fault, its effect and the repair. The last stop is the judge's verdict, which uses the
    `controls` if there are any. The next fault follows those.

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
        self._stories = driver.sim.fault_log.stories
        self.poll_interval = virtual_duration(self._kind, 1 / POLLS_PER_S)
        """The virtual time (µs) by which a stop may follow what it shows."""
        self.stops = BranchStops(driver.history)
        self._forecast = Forecast(driver.runs)
        self._turns: list[StoryTurn] = []
        self._remarks: list[str] = []
        self._remark_position = 0, 0
        self._remark_branch = driver.history.branch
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
    def remarks(self) -> list[str]:
        """Sentences on what the offer of the latest `advance` omitted, skipped time first, until the run moves on."""
        sim = self._driver.sim
        is_recent = 0 <= sim.now - self._remark_position[1] <= virtual_duration(self._kind, MAX_UNREPORTED_SKIP_S)
        is_shown = (sim.events, sim.now) == self._remark_position or (is_recent and not self._driver.paused)
        return self._remarks if is_shown and self._driver.history.branch is self._remark_branch else []

    @property
    def effect(self) -> tuple[FaultToTry, Verdict] | None:
        """The step that gave the latest command, and whether it has had its effect.

        It is None after any other command, during a story, and if the effect has come by the story's end.
        """
        turn = self.turn
        if turn is None or turn.step is None or turn.trial is None:
            return None
        if self._stories.has_conclusion:
            is_told = isinstance(turn.step, StoryStep) or turn.trial.verdict_at(self._story_end) != "waiting"
            if is_told or self._stories.next_stage:
                return None
        return turn.step, turn.trial.verdict_at(self._driver.sim.now)

    @property
    def _story_end(self) -> int:
        """The time (µs) by which a trial has seen all that happened up to the latest stop, or 0 without a story."""
        return self._stories.stops[-1].time + self.poll_interval if self._stories.has_conclusion else 0

    @property
    def is_waiting(self) -> bool:
        """Whether the latest step has yet to have its effect."""
        effect = self.effect
        return effect is not None and effect[1] == "waiting"

    @property
    def ending(self) -> Ending | None:
        """The judge's verdict, if that is the next stop. It follows a story, or else the last step of a fault."""
        stories = self._stories
        periods = [sim.fault_log.periods[-1] if sim.fault_log.periods else None for sim in self._sims]
        if not any(periods) or stories.next_stage or self.is_waiting or self._next_step_of_fault():
            return None
        told = stories.stops[-1].time if stories.has_conclusion else 0
        if not told and self._repair():
            return None
        changes = [sim.fault_log.spans.changes for sim in self._sims]
        key = self._driver.history.branch.number, *[period and period.events for period in periods], *changes, told
        if key not in self._endings:
            timeout = virtual_duration(self._kind, RECOVERY_TIMEOUT_S)
            self._endings[key] = Ending(self._sims, self._controls, timeout, told)
        return self._endings[key]

    @property
    def offer(self) -> str:
        """The title of what `advance` does next. It is empty after the last fault's story."""
        skip = self._next_skip()
        if self._next_replayed(skip):
            return REPLAY
        if skip:
            return skip.title
        action = self._next_action()
        return action.title if action else ""

    def suits(self, fault: FaultToTry) -> bool:
        """Return False if `look_ahead` has found that the moment for `fault` is further away than `N` may skip."""
        return not self._forecast.rules_out(fault.title)

    def start_of(self, fault: FaultToTry) -> StopMoment | None:
        """Return the moment at which this branch last started `fault` or its story, if it has."""
        if isinstance(fault, StoryStep) and type(self._stories.latest) is fault.story:
            return self.stops.story_start()
        given = self._driver.history.branch.given
        turns = [one for one in self._turns if one.step and one.inputs[0] == given[: len(one.inputs[0])]]
        return max([StopMoment(one.now, one.events[0]) for one in turns if one.started == fault.title], default=None)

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

    def _next_skip(self) -> _Skip | None:
        """Return the way to the next stop, if that needs no command."""
        turn, stories = self.turn, self._stories
        if title := stories.offer:
            told = stories.count, stories.latest

            def has_arrived() -> bool:
                return (stories.count, stories.latest) != told

            return _Skip(title, lambda _: self._driver.sim.now if has_arrived() else stories.next_time + 1, has_arrived)
        if stories.has_stories and not self._has_crashed():
            return self._ending_at_stop(_Skip(SKIP_TO_CRASH, self._run_until(self._has_crashed), self._has_crashed))
        if turn and turn.trial and self.is_waiting:
            title = CHECK_EFFECT if turn.trial.may_show_early else SKIP_TO_EFFECT
            skip = _Skip(title, partial(self._find_verdict, turn.trial), lambda: not self.is_waiting)
            return self._ending_at_stop(skip)
        if (ending := self.ending) and not ending.is_reached:
            skip = _Skip(SKIP_TO_NORMAL, self._run_until(self._has_ended, needs_control=True), self._has_ended)
            return self._ending_at_stop(skip)
        return None

    def _has_crashed(self) -> bool:
        """Return whether each crash has reached its crash point, or has waited too long to expect that."""
        sim, timeout = self._driver.sim, virtual_duration(self._kind, TIMEOUT_S)
        return all(sim.now >= one.start.time + timeout for one in sim.fault_log.spans.active(FaultKind.WAITING_CRASH))

    def _next_replayed(self, skip: _Skip | None) -> StopMoment | None:
        """Return the next stop after a rewind, unless `skip` leads to it or to an earlier one."""
        stop = self.stops.next_replayed()
        is_interrupted = stop and stop.is_command and (self._stories.offer or stop.now == self._driver.sim.now)
        return stop if skip is None or is_interrupted else None

    def _ending_at_stop(self, skip: _Skip) -> _Skip:
        """Return `skip`, but ending early if a cue begins a story on the way."""
        stories, count = self._stories, self._stories.count

        def find_moment(seconds: float) -> int | None:
            if stories.count != count:
                return self._driver.sim.now
            moment = skip.find_moment(seconds)
            return None if moment is None else min(moment, stories.next_time + 1)

        return _Skip(skip.title, find_moment, lambda: stories.count != count or skip.has_arrived())

    def _next_fault(self) -> FaultToTry | None:
        """Return the first of the remaining faults that suits the moment, or else the first."""
        remaining = list(self._remaining_faults())
        return next(filter(self.suits, remaining), remaining[0] if remaining else None)

    def _remaining_faults(self) -> Iterator[FaultToTry]:
        """Yield the faults that have been neither started nor skipped, and whose story the run has not had.

        Several may have the same title.
        """
        started = [turn.started for turn in self._past_turns()]
        for fault in self.faults:
            if fault.title in started:
                started.remove(fault.title)
            elif not (isinstance(fault, StoryStep) and fault.story in self._stories.begun):
                yield fault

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
        if turn and turn.trial and not turn.trial.follow(max(self._driver.sim.now, self._story_end), has_time):
            return False
        if ending := self.ending:
            ending.check()
        return True

    def look_ahead(self, has_time: Callable[[], bool] = lambda: True) -> bool:
        """Find out which faults suit the moment. Return False if `has_time` ended that early.

        A lead-in that gives up within the longest skip needs no forecast. A run gets none during a story, or if it is
        large, because a key would have to wait for the copy.
        """
        longest_s = virtual_duration(self._kind, MAX_SKIP_S) / SECOND
        is_small = len(self._driver.sim.present()) <= MAX_FORECAST_AGENTS
        faults = self.faults if is_small and not self._stories.next_stage else ()
        lead_ins = {one.title: lead_in for one in faults if (lead_in := _lead_in(one)) and lead_in.timeout > longest_s}
        return self._forecast.follow(lead_ins, has_time)

    def advance(self, selected: str = "", resume: Resume = lambda commands: commands()) -> None:
        """Do what `offer` says. `selected` is the name of the selected agent.

        A playing run plays to the next stop and pauses. It jumps there if it is paused, or if this is a second call.
        A step may have to run to the moment for its commands. If that takes long, `resume` gives them later.
        Raises CommandError if the run refuses a step. That fault is then skipped.
        """
        driver, skip = self._driver, self._next_skip()
        self._remarks = []
        if stop := self._next_replayed(skip):
            driver.go_to_moment(stop.events, stop.now)
        elif skip and (driver.paused or driver.has_goal):
            self.jump()
        elif skip:
            driver.play_until(partial(self._mark_arrival, skip))
        elif isinstance(action := self._next_action(), Repair):
            try:
                self._apply("\n".join(action.commands))
            finally:
                self._record("", is_repair=True)
        elif action is not None:
            started = "" if self._next_step_of_fault() else action.title
            self._take_skips(self._run_step(action, selected, started, awaits_comparison=bool(started)), resume)

    def start(self, fault: FaultToTry, selected: str = "", resume: Resume = lambda commands: commands()) -> None:
        """Give the first step of one of the `faults`, whichever is next in turn. See `advance`."""
        self._take_skips(self._run_step(fault, selected, fault.title), resume)

    def jump(self, *, to_end: bool = False) -> bool:
        """Pause and skip to the next stop, or to the last that needs no command. Return False if there is none."""
        if self._next_skip() is None:
            return False
        self._driver.paused = True
        self._take_skips(self.skips(to_end=to_end), lambda commands: commands())
        return True

    def skips(self, *, to_end: bool) -> Iterator[FindMoment]:
        """Yield the skips of `jump`. The caller takes each before it asks for the next."""
        history, start, position = self._driver.history, self._driver.sim.now, None
        while position != history.position and (skip := self._next_skip()):
            position = history.position
            yield skip.find_moment
            self._mark_arrival(skip)
            for side in self._runs.histories:
                side.take_checkpoint()  # so that a return to this stop replays little
            if not to_end:
                break
        self._set_remarks(self._describe_skip(start))

    def _mark_arrival(self, skip: _Skip) -> bool:
        """Return whether `skip` has arrived, and remember that stop unless a story has it."""
        has_arrived, told = skip.has_arrived(), self._stories.stops[-1:]
        if has_arrived and all(self._driver.sim.now - one.time > self._stories.interval for one in told):
            self.stops.mark(is_command=False)
        return has_arrived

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
        return ending is None or ending.is_reached

    def _skip_past_comparison(self, deadline: int) -> Generator[FindMoment, None, bool]:
        """Yield the skip after which a new fault gets a comparison of its own, if a repaired run needs one.

        A story can end before that. A run without an endless load does not wait, because it might finish meanwhile.
        Return whether the comparison ended during the skip, which ends at `deadline` (µs) at the latest.
        """
        sim, controls, start = self._driver.sim, self._controls, self._driver.sim.now
        repaired = sim.fault_log.periods[-1].repaired if sim.fault_log.periods else NEVER
        if controls is not None and repaired < NEVER and sim.scenario.is_endless:
            limit = min(deadline, repaired + virtual_duration(self._kind, RECOVERY_TIMEOUT_S))
            yield self._run_until(lambda: not controls.would_join_new_fault, limit, needs_control=True)
            return sim.now > start and not controls.would_join_new_fault
        return False

    def _run_step(
        self, step: FaultToTry, selected: str, started: str, *, awaits_comparison: bool = False
    ) -> Iterator[FindMoment]:
        """Give the commands of `step`, and yield each skip that must come first. A replayed command ends it.

        The skips end at one deadline. A lead-in that cannot be ready by then is not waited for.
        """
        sim, deadline = self._driver.sim, self._forecast.deadline
        lead_in = _lead_in(step) if self.suits(step) else None
        lines, target, trial = step.command.splitlines() or [""], "", None
        inputs, asked_at, stops, has_added_work = self._inputs(), sim.now, self._stories.count, False
        goal = ""
        if awaits_comparison and (yield from self._skip_past_comparison(deadline)):
            goal = COMPARISON_GOAL
        if lead_in and not self._is_ready(lead_in):
            limit = min(deadline, sim.now + round(lead_in.timeout * SECOND))
            yield self._run_until(partial(self._is_ready, lead_in), limit)
            goal = lead_in.goal if self._is_ready(lead_in) else ""
        before = self._events()
        try:
            for number, line in enumerate(lines, 1):
                if lacks_target(self._kind, self._sims, line):
                    limit = min(deadline, sim.now + SELECTOR_POLLS * self.poll_interval)
                    yield self._run_until(partial(self._has_target, line), limit)
                if self._inputs() != inputs:
                    return
                target = target or target_of(line, sim)
                command = complete_command(line, sim, selected)
                if number == len(lines):
                    trial, stops = EffectTrial(self._runs, step, command), self._stories.count
                if len(lines) > 1 and self._adds_work(command):
                    changes = self._count_fault_changes()
                    with suppress(CommandError):  # the fault may have its effect without the extra work
                        self._apply(command)
                        has_added_work |= self._count_fault_changes() == changes
                else:
                    self._apply(command)
                inputs = self._inputs()
        except CommandError as error:
            self._record(started)
            raise CommandError(f"Skipped “{step.title}”: {error.message}") from None
        is_told = isinstance(step, StoryStep) and self._stories.count > stops and self._stories.has_conclusion
        self._record(started, step, None if is_told else trial, target=target, report=report_faults(self._sims, before))
        skipped = self._describe_skip(asked_at)
        waited = f"The fault waited for {goal}" if skipped and goal else ""
        self._set_remarks(skipped, waited, "Added work" if has_added_work else "")

    def _describe_skip(self, start: int) -> str:
        """Return a sentence about the time since `start` (µs), without a full stop. It is empty if that is short."""
        duration = self._driver.sim.now - start
        if duration <= virtual_duration(self._kind, MAX_UNREPORTED_SKIP_S):
            return ""
        return f"Skipped {format_span(duration if duration < 100 * SECOND else round(duration, -6))}"

    def _set_remarks(self, *sentences: str) -> None:
        self._remarks = [f"{sentence}." for sentence in sentences if sentence]
        self._remark_position = self._driver.sim.events, self._driver.sim.now
        self._remark_branch = self._driver.history.branch

    def _adds_work(self, command: str) -> bool:
        return all(isinstance(one.command, ScenarioCommand) for one in read_script(command, self._kind))

    def _count_fault_changes(self) -> int:
        return sum([sim.fault_log.spans.changes for sim in self._sims])

    def _is_ready(self, lead_in: LeadIn) -> bool:
        return all(map(lead_in.is_ready, self._sims))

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
        report: str = "",
    ) -> None:
        now = self._driver.sim.now
        self.stops.mark(is_command=True)
        self._turns.append(
            StoryTurn(self._inputs(), self._events(), now, started, step, trial, is_repair, target, report)
        )


def _lead_in(step: FaultToTry) -> LeadIn | None:
    return step.lead_in if isinstance(step, StoryStep) else None
