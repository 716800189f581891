"""The control run of a fault period: the same run without the faults.

It is a second simulation with a history of its own. It starts from the run's state just before the first fault, and
its only inputs are the commands that the run's fault log lists as shared.

A fault can stop a run that would otherwise grow without bound, so a control has limits. They count events and not time,
so that the same run always shows the same values.
"""

import math
from collections.abc import Callable, Sequence
from typing import Protocol

from app.runs.rewinding.branches import UNKNOWN, Branch, Input
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import Restart, ScheduledCommand, Thaw
from engine.base.duration import NEVER
from engine.base.errors import StateError
from engine.base.garbage_collection import gc_paused
from engine.declarations.exceptions import SCENARIO_ERRORS, format_error
from engine.runtime.observers.fault_log import FaultPeriod, SharedCommand, SharedMoment, rank_at
from engine.simulation import Simulation

CHUNK = 32  # events between two clock checks
BUDGET_SHARE = 0.2  # of the memory that the checkpoints of a run may use
EVENT_ALLOWANCE = 80_000  # events that a control may schedule even if the run has none
PENDING_ALLOWANCE = 50_000  # messages and timers that it may hold at once
LIMIT_FACTOR = 5  # further events for each event of the run, and pending ones for each that was pending at the fault
PENDING_CHECK_INTERVAL = 8 * CHUNK  # events

TOO_LARGE = "the run without the fault is too large to compare"


class ControlledRun(Protocol):
    """The run with the faults, such as a `History`."""

    branch: Branch
    clock: Callable[[], float]

    @property
    def sim(self) -> Simulation:
        """The run at its present."""

    def clone(self) -> History:
        """Return a history that can replay `branch`."""


class ControlRun:
    """The control of `period` on the current branch of `run`. It never moves `run`, and does no work until `seek`."""

    def __init__(self, run: ControlledRun, period: FaultPeriod) -> None:
        self.period = period
        self._run = run
        self._branch = run.branch
        self._walker: History | None = None
        """Replays the run up to the fault. Its simulation then becomes the control."""
        self._history: History | None = None
        """None until the walker has arrived. Each of its checkpoints is from before the time of some `seek`, so no
        command that the run executes later can be missing from it."""
        self.position: SharedMoment | None = None
        """The moment at which the control stands. None while a seek is unfinished; its values are then of no use."""
        self._earlier_failures = 0  # those that the run had before the fault
        self._exception = ""
        self._scheduled_at_start = 0  # `Calendar.number` at the fault
        self._max_scheduled = 0  # the limit on that number at `position`
        self._max_pending = 0
        self._overflow_time = NEVER  # when it first held more than `_max_pending` events
        self._is_too_large = False

    @property
    def history(self) -> History:
        """The control's own history. It exists once a `seek` has finished without a `problem`."""
        assert self._history is not None
        return self._history

    @property
    def now(self) -> int:
        """The virtual time (µs) that the control has reached, even while a seek is unfinished."""
        return 0 if self._walker is None else self._walker.sim.now

    @property
    def problem(self) -> str:
        """Why the control has no valid values at its position, as a clause; empty if it has."""
        error = self._exception
        if not error and self._history is not None and self._history.sim.failure_count > self._earlier_failures:
            error = self._history.sim.failures[-1].error
        if error:
            return f"the run without the fault failed: {error}"
        return TOO_LARGE if self._is_too_large else self._refusal()

    def is_valid_for(self, events: int) -> bool:
        """Return whether it has no problem, and is within the limit for another run, which has had `events` events."""
        if self._history is None or self.problem:
            return False
        return self._history.sim.calendar.number <= self._limit(events)

    def _limit(self, events: int) -> int:
        return self._scheduled_at_start + EVENT_ALLOWANCE + LIMIT_FACTOR * (events - self.period.events)

    def _refusal(self) -> str:
        """Return a clause about the first shared command that the control has refused; empty if there is none."""
        history = self._history
        if history is None:
            return ""
        for position in sorted(history.refused_inputs):
            command = history.branch.given[position].timed.command
            is_needless = isinstance(command, Restart | Thaw)  # the control's agents are up already
            if position < history.applied_input_count and not is_needless:
                return f"the run without the fault refused “{command}”"
        return ""

    def seek(self, moment: SharedMoment, events: int, commands: Sequence[SharedCommand], deadline: float) -> bool:
        """Move to the `moment` at which the run has had `events` events and the shared `commands`.

        Return False if the clock reaches `deadline` first. The next call continues the work, also for another moment.
        An exception or a limit only sets `problem`.
        """
        if moment != self.position and not self._exception:
            try:
                with gc_paused():
                    if not (self._start(deadline) and self._move(moment, events, commands, deadline)):
                        return False
            except SCENARIO_ERRORS as error:
                self._exception = format_error(error)
        self.position = moment
        return True

    def _start(self, deadline: float) -> bool:
        """Rebuild the run's state just before the fault. Return False if `deadline` comes first."""
        if self._history is not None:
            return True
        clock, events = self._run.clock, self.period.events
        if self._walker is None:
            self._walker = self._run.clone()
            self._walker.seek_start(self._branch, index=events)
        sim = self._walker.sim
        chunk = PENDING_CHECK_INTERVAL if sim.sampler.reads_only_work else CHUNK
        while clock() < deadline:
            if sim.events == events:
                sim.cancel_pending()  # the run's script; its shared commands arrive through the log
                sim.fault_log.trail.start(self.period.start.time, sim.meters.step, self.period.before.point)
                self._earlier_failures = sim.failure_count
                self._scheduled_at_start = sim.calendar.number
                self._max_pending = PENDING_ALLOWANCE + LIMIT_FACTOR * len(sim.calendar)
                self._history = History(sim, clock)
                self._history.tree.budget_share = BUDGET_SHARE
                return True
            if sim.events > events or not self._walker.advance(NEVER, min(chunk, events - sim.events)):
                raise StateError("the run cannot be replayed up to the fault")
        return False

    def _move(self, moment: SharedMoment, events: int, commands: Sequence[SharedCommand], deadline: float) -> bool:
        history, first = self.history, self.period.start.commands
        inputs = history.branch.given
        inputs += [
            Input(UNKNOWN, shared.moment.time, ScheduledCommand(shared.command), shared.moment.rank)
            for shared in commands[first + len(inputs) : moment.commands]
        ]
        left, self.position = self.position, None
        if left is not None and left.commands < moment.commands and commands[left.commands].moment.time == left.time:
            history.seek_start(now=left.time - 1)  # the next command may precede events that the control has run
        self._max_scheduled = self._limit(events)
        history.seek_start(now=moment.time - 1)
        given = max(0, moment.commands - first)
        has_arrived = self._advance(moment.time - 1, NEVER, NEVER, deadline)
        if has_arrived and not self._exceeds_limits(moment.time):
            sim = history.sim
            events_left = moment.rank - rank_at(sim, moment.time) + given - history.applied_input_count
            self._advance(moment.time, sim.events + events_left, given, math.inf)
            sim.calendar.now = max(sim.now, moment.time)  # in the run, a fault may be all that happened at this time
        self._is_too_large = self._exceeds_limits(moment.time)
        return has_arrived

    def _advance(self, time: int, last: int, given: int, deadline: float) -> bool:
        """Run to the end of `time` (µs), to the event `last` or to a limit, with at most `given` inputs.

        Return False if `deadline` comes first.
        """
        history, sim = self.history, self.history.sim
        is_before_moment = given == NEVER
        is_shown = not sim.sampler.reads_only_work  # or else no key waits for it, and it needs no checkpoints
        chunk = CHUNK if is_shown else PENDING_CHECK_INTERVAL
        while not self._exceeds_limits(time):
            began = history.clock()
            wanted = min(chunk - sim.events % chunk, last - sim.events)
            done = history.advance(time, wanted, given=given)
            if sim.events % PENDING_CHECK_INTERVAL == 0 and len(sim.calendar) > self._max_pending:
                self._overflow_time = min(self._overflow_time, sim.now)
            if is_shown and is_before_moment:  # a later command could be missing from a checkpoint at the moment
                history.add_running_time(history.clock() - began)
            if done < wanted or sim.events >= last:
                break
            if history.clock() >= deadline:
                return False
        return True

    def _exceeds_limits(self, time: int) -> bool:
        """Return whether the control is known to pass a limit by the `time` (µs) that it seeks."""
        return time >= self._overflow_time or self.history.sim.calendar.number > self._max_scheduled
