"""Divides a run into fault periods, and lists the commands that are not faults.

The application builds a control run from this log: the same run without the faults of one period. The log is part of
each checkpoint, so it is the same after a rewind and in a replay. Without `record`, it has no `periods`.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.base.commands import vocabulary as c
from engine.base.duration import NEVER
from engine.declarations.work import Work, work_of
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
from engine.runtime.observers.work_trail import UNMEASURED, WorkPoint, WorkTrail, point_of
from engine.runtime.stories.log import StoryLog, ToldStop
from engine.runtime.stories.normal_case import NormalCaseLog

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


class WorkAt(NamedTuple):
    """The work of a run at `time` (µs), as its scenario measures it and as a reading of the trail."""

    time: int
    work: Work | None
    point: WorkPoint


class FaultPeriod(NamedTuple):
    """The time from a fault, while no other is active, until work has followed the repair of the last one."""

    faults: tuple[str, ...]
    """The commands that the control leaves out, other than repairs."""
    events: int
    """The number of events before the first fault. It identifies the period on its branch."""
    start: SharedMoment
    """The moment just before the first fault."""
    before: WorkAt
    """The work at `start`, which the control shares."""
    repair: WorkAt | None = None
    """The work when the last fault ended. Once it is set, another fault starts another period."""
    end: int | None = None
    """The time (µs) one window after work follows the repair, or that of the next period. None until then."""
    fault_times: tuple[int, ...] = ()
    """The time (µs) of each of the `faults`."""

    @property
    def repaired(self) -> int:
        """The time of `repair` in µs; NEVER before it."""
        return NEVER if self.repair is None else self.repair.time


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
        self.has_fault = False
        """Whether a command was a fault. A run without `record` knows this too."""
        self.has_skipped_command = False
        """Whether a command did not run because its agent had left. The log cannot tell whether it was a fault."""
        self.has_selected_nobody = False
        """Whether a command had no effect because its count was 0."""
        self.trail = WorkTrail()
        self.stories = StoryLog(sim)
        self.normal_case = NormalCaseLog(sim)
        self._part_of_setup: frozenset[Hashable] = frozenset()
        """The faults from before the open period, such as a traitor that a parameter asks for. They need no repair."""
        self._brief_until = NEVER
        """The time (µs) until which a fault that was over at once counts as active, so that it can have an effect."""
        self._due = NEVER
        """The time (µs) at which the repaired period ends."""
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

    # Commands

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
        work = _work_at(sim) if sim.record else None
        self._has_started_fault, scheduled = False, sim.calendar.number
        yield
        self._last_command = sim.events, moment
        after = self.active_faults()
        repaired = before - after
        if self._ends_hold_by_number(command):
            return
        if self._is_fault(command, has_added_fault=not after <= before):
            self.has_fault = True
            if work is None:
                return
            if period is None or period.repair is not None or before <= self._part_of_setup:
                self._end_period(work)
                self.periods.append(FaultPeriod((), sim.events - 1, moment, work))
                self.trail.start(sim.now, sim.meters.step, work.point)
                self._part_of_setup = before
            period = self.periods[-1]
            self._change_period(faults=(*period.faults, str(command)), fault_times=(*period.fault_times, sim.now))
        elif isinstance(command, NEVER_FAULTS) or repaired <= self._part_of_setup:
            may_be_fault = isinstance(command, c.ScenarioCommand) and sim.calendar.number == scheduled
            self.commands.append(SharedCommand(moment, command, may_be_fault))
        else:
            self._look_for_repair()
            if repaired & self._part_of_setup or self._leaves_other_setting(command):
                self.commands.append(SharedCommand(moment, command))

    def _moment_of_command(self) -> SharedMoment:
        """Return the moment of the command that is the latest event. A long series of them is not counted again."""
        sim, (event, last) = self._sim, self._last_command
        is_in_series = event == sim.events - 1 and last.time == sim.now
        return SharedMoment(sim.now, last.rank if is_in_series else rank_at(sim, sim.now), len(self.commands))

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
        if self.spans.next_due <= now:
            self.spans.end_due()
        if self._brief_until <= now:
            self._brief_until = NEVER
        if period is None or period.repair is None:
            self._look_for_repair()
        elif self._sim.series.work.waiting_since < NEVER and self._sim.series.work.completed_at <= period.repaired:
            self._due = NEVER  # only an event can complete work, and a reading follows each
        elif self._due == NEVER:
            self._due = now + self._sim.meters.window
        elif self._due <= now:
            self._end_period(period.repair)

    def _look_for_repair(self) -> None:
        """Record the repair of the open period if no fault is left."""
        sim, period = self._sim, self.open_period
        if period is None or period.repair is not None or not self.active_faults() <= self._part_of_setup:
            return
        if sim.now == period.start.time:
            self._start_brief_window()
        else:
            self._change_period(repair=_work_at(sim))
            self._due = sim.now + sim.meters.window

    def _end_period(self, work: WorkAt) -> None:
        """End the open period, if there is one. Unless it has a repair, `work` stands for that."""
        if period := self.open_period:
            self._change_period(repair=period.repair or work, end=self._sim.now)
            self._due = NEVER

    def _change_period(self, **fields: Any) -> None:
        self.periods[-1] = self.periods[-1]._replace(**fields)

    @property
    def current_stops(self) -> Sequence[ToldStop]:
        """The stops up to the latest one of the story that is being told, whichever its kind; none between stories."""
        if self.normal_case.current:
            return self.normal_case.stops
        return self.stories.stops if self.stories.current else ()

    # Checkpoints

    def state(self) -> dict[str, Any]:
        """Return the log for a checkpoint."""
        omitted = "_sim", "_has_started_fault", "normal_case"
        own = {name: value for name, value in vars(self).items() if name not in omitted}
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


def _work_at(sim: Simulation) -> WorkAt:
    work = work_of(sim)
    return WorkAt(sim.now, work, point_of(sim, work or UNMEASURED))
