"""Divides a run into fault periods, and lists the commands that are not faults.

The application builds a control run from this log: the same run without the faults of one period. The log is part of
each checkpoint, so it is the same after a rewind and in a replay. Without `record`, it has no `periods`.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.base.commands import vocabulary as c
from engine.base.duration import NEVER
from engine.declarations.work import work_of
from engine.runtime.events import KIND, NUMBER, TIME, Kind
from engine.runtime.observers.active_faults import (
    NEVER_FAULTS,
    asks_for_fault,
    built_in_faults,
    is_brief_fault,
    is_offered_as_fault,
    link_setting,
)
from engine.runtime.observers.fault_spans import FaultSpans
from engine.runtime.observers.totals import RunTotals, totals_of
from engine.runtime.observers.work_trail import WorkTrail
from engine.runtime.stories.log import StoryLog

if TYPE_CHECKING:
    from engine.simulation import Simulation

_BRIEF = ""  # the name that all faults share which are over at once


class SharedMoment(NamedTuple):
    """A point that both a run and its control pass. An event number would not do, because theirs differ."""

    time: int
    """The virtual time in µs."""
    rank: int
    """How many events of that time have happened, not counting commands. NEVER means all of them."""
    commands: int
    """How many of `FaultPeriodLog.commands` have been executed."""


class SharedCommand(NamedTuple):
    """A command that a control run gets too, and the moment just before it."""

    moment: SharedMoment
    command: c.Command
    may_be_fault: bool = False
    """Whether it is a scenario's own and has only changed state, as an erased disk does. New work starts an event."""


class Assessment(NamedTuple):
    """A moment at which the run is to be compared with its control, and the state of the run there."""

    moment: SharedMoment
    events: int
    faults: int
    """How many of the period's faults have been injected."""
    totals: RunTotals


class FaultPeriod(NamedTuple):
    """The time from a fault, while no other is active, until the run has recovered from the last one."""

    faults: tuple[str, ...]
    """The commands that the control leaves out, other than repairs."""
    events: int
    """The number of events before the first fault. It identifies the period on its branch."""
    start: SharedMoment
    """The moment just before the first fault."""
    before: RunTotals
    """The totals at `start`, which the control shares."""
    assessments: tuple[Assessment, ...] = ()
    """Taken a window after each disturbance, at each partial repair, `repair`, each later harm or recovery, and `end`.

    A disturbance is a fault, or the first action of a Byzantine agent.
    """
    repair: Assessment | None = None
    """The moment since which no fault has been active. Once it is set, another fault starts another period."""
    end: SharedMoment | None = None
    """The moment one window after work follows the repair, or just before the next period. None until then."""
    has_brief_end: bool = False
    """Whether `repair` only ends the window of a fault that is over at once, whose damage may continue."""
    fault_times: tuple[int, ...] = ()
    """The time (µs) of each of the `faults`."""

    @property
    def repaired(self) -> int:
        """The time of `repair` in µs; NEVER before it."""
        return NEVER if self.repair is None else self.repair.moment.time


class FaultPeriodLog:
    """The `periods` of one run, oldest first, and its shared `commands`. Only the last period can be open.

    Every command is a fault, a repair or shared. A scenario's command is a fault if it adds an active fault, so
    `kill 2`, which crashes agents, needs no declaration. One that disturbs the run in another way, such as `spike`,
    calls `start_fault`. A repair is shared too if it also changes something that the control has.
    """

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self.spans = FaultSpans(sim)
        self.periods: list[FaultPeriod] = []
        self.commands: list[SharedCommand] = []
        self.has_skipped_command = False
        """Whether a command did not run because its agent had left. The log cannot tell whether it was a fault."""
        self.trail = WorkTrail()
        self.stories = StoryLog(sim)
        self._part_of_setup: frozenset[Hashable] = frozenset()
        """The faults from before the open period, such as a traitor that a parameter asks for. They need no repair."""
        self._brief_until = NEVER
        """The time (µs) until which a fault that was over at once counts as active, so that it can have an effect."""
        self._due = NEVER
        """The time (µs) of the next assessment while a fault is active, and afterwards that of the period's end."""
        self._disturbed = 0
        """The time (µs) of the latest disturbance."""
        self._yet_to_act = 0
        """The number of Byzantine agents that had not acted at the last update, or have turned Byzantine since."""
        self._is_recovering = False
        """Whether, at the last update, the repaired run was stalled, or had work and had completed none."""
        self._last_command = 0, SharedMoment(0, 0, 0)
        """The event and the moment of the latest command."""
        self._has_started_fault = False  # during the command that is running

    @property
    def open_period(self) -> FaultPeriod | None:
        """The period that the run is in, or None."""
        return self.periods[-1] if self.periods and self.periods[-1].end is None else None

    @property
    def next_time(self) -> int:
        """The time (µs) at which `update` must be called even if nothing happens; NEVER if there is none."""
        return min(self._due, self._brief_until, self.spans.next_due)

    def present(self) -> SharedMoment:
        """Return the moment at which the run stands."""
        sim = self._sim
        upcoming = next(iter(sim.calendar), None)
        has_more = upcoming is not None and upcoming[TIME] == sim.now
        return SharedMoment(sim.now, rank_at(sim, sim.now) if has_more else NEVER, len(self.commands))

    def assess(self, moment: SharedMoment) -> Assessment:
        """Return the assessment of the latest period at `moment`, where the run stands."""
        sim, period = self._sim, self.periods[-1]
        return Assessment(moment, sim.events, len(period.faults), totals_of(sim, period.start.time))

    # Commands

    def harm_since_fault(self) -> int:
        """Return how often the last of the work's `harms` has occurred since the latest period began."""
        work, before = work_of(self._sim), self.periods[-1].before.work if self.periods else None
        return work.harms[-1].count - before.harms[-1].count if work and before else 0

    def start_fault(self, name: str, duration: int | None) -> None:
        """Make the running command a fault. See `Simulation.start_fault`."""
        self.spans.start_named(name, duration)
        self._has_started_fault = True
        if duration == 0:
            self._start_brief_window()

    def _start_brief_window(self) -> None:
        if self._sim.record:
            self._brief_until = self._sim.now + self._sim.meters.window

    @contextmanager
    def observe(self, command: c.Command) -> Iterator[None]:
        """Log `command`, which the block executes as the latest event. If the block raises, log nothing."""
        sim = self._sim
        moment = self._moment_of_command()
        self.spans.record_modes()
        before, period = self.active_faults(), self.open_period
        totals = totals_of(sim, period.start.time if period else sim.now) if sim.record else None
        self._has_started_fault, scheduled = False, sim.calendar.number
        yield
        self._last_command = sim.events, moment
        after = self.active_faults()
        repaired = before - after
        self._yet_to_act = max(self._yet_to_act, len(sim.lifecycle.yet_to_act))
        if self._ends_hold_by_number(command):
            return
        if self._is_fault(command, has_added_fault=not after <= before):
            if totals is None:
                return
            if period is None or period.repair is not None or before <= self._part_of_setup:
                self._end_period(moment, sim.events - 1, totals)
                self.periods.append(FaultPeriod((), sim.events - 1, moment, totals))
                self.trail.start(sim.now, sim.meters.step, totals.point)
                self._part_of_setup = before
            period = self.periods[-1]
            self._change_period(faults=(*period.faults, str(command)), fault_times=(*period.fault_times, sim.now))
            self._assess_after_window()
        elif isinstance(command, NEVER_FAULTS) or repaired <= self._part_of_setup:
            may_be_fault = isinstance(command, c.ScenarioCommand) and sim.calendar.number == scheduled
            self.commands.append(SharedCommand(moment, command, may_be_fault))
        else:
            self._look_for_repair(moment.rank, is_partly_repaired=True)
            if repaired & self._part_of_setup or self._leaves_other_setting(command):
                self.commands.append(SharedCommand(moment, command))

    def _moment_of_command(self) -> SharedMoment:
        """Return the moment of the command that is the latest event. A long series of them is not counted again."""
        sim, (event, last) = self._sim, self._last_command
        is_in_series = event == sim.events - 1 and last.time == sim.now
        return SharedMoment(sim.now, last.rank if is_in_series else rank_at(sim, sim.now), len(self.commands))

    def _assess_after_window(self) -> None:
        """Schedule an assessment one window after the disturbance that happens now. An earlier one remains due."""
        sim = self._sim
        self._disturbed, self._due = sim.now, min(self._due, sim.now + sim.meters.window)

    def _ends_hold_by_number(self, command: c.Command) -> bool:
        """Return whether `command` repairs a hold by number, which the control of the latest period does not have."""
        if not isinstance(command, c.Unhold) or not isinstance(command.target, int) or not self.periods:
            return False
        return str(c.Hold(command.target)) in self.periods[-1].faults

    def _leaves_other_setting(self, command: c.Command) -> bool:
        """Return whether `command` gives links another setting than the parameters do, such as less loss."""
        name, value = link_setting(command) or ("", None)
        return value is not None and value != getattr(self._sim.network.configured, name)

    def _is_fault(self, command: c.Command, *, has_added_fault: bool) -> bool:
        """Return whether `command`, which has just run, is a fault. One that is over at once gets a window."""
        if self._has_started_fault or asks_for_fault(self._sim, command):
            return True
        if has_added_fault and isinstance(command, c.ScenarioCommand):
            return True
        if is_brief_fault(command) or is_offered_as_fault(self._sim, command):
            self._start_brief_window()
            return True
        return False

    def active_faults(self) -> frozenset[Hashable]:
        """Return a value for each fault that is active now."""
        faults = frozenset(built_in_faults(self._sim))
        return faults | {_BRIEF} if self._brief_until < NEVER else faults

    # Time

    def update(self) -> None:
        """End the faults and the period that are due. Call this after the last event of the current time.

        It also notices a repair that no command made, as when a coordinator terminates a slow worker.
        """
        now, period = self._sim.now, self.open_period
        is_reading = self._sim.series.work.time == now
        if is_reading:  # samples are too frequent for a scan of all agents
            self.spans.record_modes()
        else:
            self.spans.record_byzantine_modes()
        if has_expired := self.spans.next_due <= now:
            self.spans.end_due()
        if has_brief_end := self._brief_until <= now:
            self._brief_until = NEVER
        if period is None:
            return
        is_due = self._due <= now
        if period.repair is not None:
            if is_due or is_reading:  # nothing changes between two readings of the work
                self._follow_recovery(period)
            return
        if is_due:
            following = self._disturbed + self._sim.meters.window
            self._due = following if following > now else NEVER
        if (yet_to_act := len(self._sim.lifecycle.yet_to_act)) < self._yet_to_act:
            self._yet_to_act = yet_to_act
            self._assess_after_window()
        self._look_for_repair(NEVER, is_partly_repaired=is_due or has_expired)
        if has_brief_end and self.periods[-1].repair is not None:
            self._change_period(has_brief_end=True)

    def _look_for_repair(self, rank: int, *, is_partly_repaired: bool) -> None:
        """Assess the open period if no fault is left, or if it `is_partly_repaired`."""
        sim, period = self._sim, self.open_period
        if period is None or period.repair is not None:
            return
        is_repaired = self.active_faults() <= self._part_of_setup
        if is_repaired and sim.now == period.start.time:
            self._start_brief_window()
        elif is_repaired or is_partly_repaired:
            assessment = self.assess(SharedMoment(sim.now, rank, len(self.commands)))
            self._change_period(assessments=(*period.assessments, assessment))
            if is_repaired:
                self._change_period(repair=assessment)
                self._due, self._is_recovering = sim.now + sim.meters.window, False

    def _follow_recovery(self, period: FaultPeriod) -> None:
        """Assess any new harm after the repair, and end `period` one window after work has resumed."""
        sim = self._sim
        assessment = self.assess(SharedMoment(sim.now, NEVER, len(self.commands)))
        totals, was_recovering = assessment.totals, self._is_recovering
        has_work = sim.series.work.waiting_since < NEVER
        self._is_recovering = totals.is_stalled or (has_work and totals.done_at <= period.repaired)
        if totals.is_stalled:
            self._due = NEVER  # only an event can end a stall, and a reading follows each
        elif self._is_recovering or was_recovering or self._due == NEVER:
            self._due = sim.now + sim.meters.window
        if self._due <= sim.now:
            self._end_period(assessment.moment, sim.events, totals)
        elif _news_since_repair(period, totals) != _news_since_repair(period, period.assessments[-1].totals):
            self._change_period(assessments=(*period.assessments, assessment))

    def _end_period(self, moment: SharedMoment, events: int, totals: RunTotals) -> None:
        if period := self.open_period:
            last = Assessment(moment, events, len(period.faults), totals)
            self._change_period(assessments=(*period.assessments, last), repair=period.repair or last, end=moment)
            self._due = NEVER

    def _change_period(self, **fields: Any) -> None:
        self.periods[-1] = self.periods[-1]._replace(**fields)

    # Checkpoints

    def state(self) -> dict[str, Any]:
        """Return the log for a checkpoint."""
        own = {name: value for name, value in vars(self).items() if name not in ("_sim", "_has_started_fault")}
        return own | {"spans": self.spans.state(), "stories": self.stories.state()}

    def load(self, state: dict[str, Any]) -> None:
        """Restore the log from a checkpoint."""
        self.spans.load(state["spans"])
        self.stories.load(state["stories"])
        vars(self).update(state, spans=self.spans, stories=self.stories)


def rank_at(sim: Simulation, time: int) -> int:
    """Return how many events have happened at `time` (µs), not counting commands. No event may be later."""
    rank, index = 0, sim.events
    while index and (event := sim.trace.ring.at(index)) is not None and event[TIME] == time:
        rank += event[KIND] != Kind.COMMAND or bool(event[NUMBER])  # a scenario's internal commands have a number
        index -= 1
    return rank


def _news_since_repair(period: FaultPeriod, totals: RunTotals) -> tuple[object, ...]:
    """Return a value that changes when a kind of harm first follows the repair, and when a stall starts or ends."""
    assert period.repair is not None
    at_repair = period.repair.totals
    grown = totals.count_harms(period.repaired) - at_repair.count_harms()
    return (
        totals.violated,
        totals.exceptions > at_repair.exceptions,
        len(totals.stalls),
        totals.is_stalled,
        set(grown),
    )
