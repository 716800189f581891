"""Breakpoints, such as `stop when r2 crashed`. They pause a run without changing its events or its digest."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from msgspec import Struct

from engine.base.commands.vocabulary import Stop
from engine.base.errors import CommandError, ScenarioError
from engine.runtime.execution.conditions import Condition, NoteCondition, read_condition
from engine.runtime.trace.trace import Noted

if TYPE_CHECKING:
    from engine.simulation import Simulation


class BreakpointHit(Struct, frozen=True):
    """A breakpoint hit: the condition's text, the virtual time in µs and the index of the last event."""

    condition: str
    time: int
    event: int


class BreakpointCheckError(ScenarioError):
    """Scenario code raised while a breakpoint was checked. The agent that handled the last event is not to blame."""


class Breakpoint:
    """A condition that is checked after each event.

    When it becomes true, `on_hit` is called, and the run stops if that returns True. Notes are counted from the moment
    the breakpoint was set or last hit.
    """

    def __init__(self, text: str, condition: Condition, on_hit: Callable[[BreakpointHit], bool]) -> None:
        self.text = text
        self.condition = condition
        self.on_hit = on_hit
        self.notes = [part for part in condition.leaf_conditions() if isinstance(part, NoteCondition)]
        self.was_true: bool | None = False  # None if the previous value is unknown

    def became_true(self, sim: Simulation) -> bool:
        """Return whether the condition is true now and was false at the previous check."""
        before = self.was_true
        self.was_true = self.condition.holds(sim)
        if not self.was_true or before is not False:
            return False
        if self.notes:
            for part in self.notes:
                part.count = 0
            self.was_true = self.condition.holds(sim)
        return True


class Breakpoints:
    """The breakpoints of one run: those set by `stop when`, and those registered through `wait_for`."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._stops: dict[str, Breakpoint] = {}
        self._awaited: list[Breakpoint] = []
        self._callbacks: list[Callable[[], bool]] = []
        self.note_conditions: list[NoteCondition] = []
        """The parts of all breakpoints that count notes."""
        self.last: BreakpointHit | None = None
        """The latest hit of a `stop when` breakpoint."""
        self._enforced = False
        self._stopped: list[object] = []  # the breakpoints hit since the run was last resumed

    def __bool__(self) -> bool:
        return bool(self._stops or self._awaited or self._callbacks)

    @property
    def conditions(self) -> list[str]:
        """The texts of the `stop when` conditions."""
        return list(self._stops)

    @property
    def is_awaited(self) -> bool:
        """Whether any condition or callback is registered, or a `stop when` condition names a later time."""
        parts = [part for stop in self._stops.values() for part in stop.condition.leaf_conditions()]
        times = [time for part in parts for time in part.change_times()]
        return bool(self._awaited or self._callbacks) or max(times, default=0) > self._sim.now

    @property
    def in_force(self) -> bool:
        """Whether breakpoints stop the run now; they do not while seeking."""
        return self._enforced and bool(self)

    @contextmanager
    def enforced(self) -> Iterator[Callable[[], bool]]:
        """Enable breakpoints inside the block. Yield a function that returns whether one has stopped the run."""
        stopped: list[object] = []
        self._enforced = True
        self._stopped = stopped
        try:
            yield lambda: bool(stopped)
        finally:
            self._enforced = False

    @property
    def has_stopped(self) -> bool:
        """Whether a breakpoint has stopped the run in the current `enforced` block."""
        return self._enforced and bool(self._stopped)

    def configure(self, command: Stop) -> None:
        """Set the breakpoint of `stop when`, or clear all for `stop never`.

        Raise CommandError for an invalid condition.
        """
        if not command.condition:
            self._stops.clear()
            self._collect_note_conditions()
            return
        try:
            self._stops[command.condition] = self._create_breakpoint(command.condition, self._record_hit)
        except CommandError as error:
            if error.column:  # make the column relative to the whole command
                error.column += len("stop when ")
            raise
        self._collect_note_conditions()

    def _record_hit(self, reached: BreakpointHit) -> bool:
        self.last = reached
        return True

    def wait_for(self, text: str, on_hit: Callable[[BreakpointHit], bool]) -> Breakpoint:
        """Call `on_hit` whenever the condition `text` becomes true; the run stops if it returns True.

        Raise CommandError for an invalid condition.
        """
        stop = self._create_breakpoint(text, on_hit)
        self._awaited.append(stop)
        self._collect_note_conditions()
        return stop

    def add_callback(self, callback: Callable[[], bool]) -> None:
        """Call `callback` after each event while breakpoints are enforced. The run stops when it returns True."""
        self._callbacks.append(callback)

    def remove_callback(self, callback: Callable[[], bool]) -> None:
        """Remove `callback`, if it was added."""
        self._callbacks = [other for other in self._callbacks if other != callback]

    def _create_breakpoint(self, text: str, on_hit: Callable[[BreakpointHit], bool]) -> Breakpoint:
        stop = Breakpoint(text, read_condition(text, self._sim), on_hit)
        try:
            stop.was_true = stop.condition.holds(self._sim)
        except ScenarioError as error:
            raise CommandError(f"the condition {text!r} cannot be evaluated: {error}") from error
        return stop

    def _all_breakpoints(self) -> list[Breakpoint]:
        return [*self._stops.values(), *self._awaited]

    def _collect_note_conditions(self) -> None:
        self.note_conditions = [part for stop in self._all_breakpoints() for part in stop.notes]

    def on_note(self, noted: Noted) -> None:
        """Pass a note to the conditions that count notes."""
        for part in self.note_conditions:
            part.on_note(self._sim, noted)

    def check(self, _event: object = None) -> bool:
        """Check every breakpoint. Return True if one has just become true and stops the run."""
        sim = self._sim
        for stop in self._all_breakpoints():
            try:
                is_true = stop.became_true(sim)
            except ScenarioError as error:
                raise BreakpointCheckError(f"the condition {stop.text!r} cannot be evaluated: {error}") from error
            if is_true and stop.on_hit(BreakpointHit(stop.text, sim.now, sim.events)):
                self._stopped.append(stop)
                return True
        for callback in self._callbacks:
            if callback():
                self._stopped.append(callback)
                return True
        return False

    def state(self) -> dict[str, Any]:
        """Return each breakpoint's progress for a checkpoint. The set of breakpoints itself is not rewound."""
        return {stop.text: (stop.was_true, [part.count for part in stop.notes]) for stop in self._all_breakpoints()}

    def load(self, state: dict[str, Any]) -> None:
        """Restore each breakpoint's progress from a checkpoint."""
        for stop in self._all_breakpoints():
            was_true, counts = state.get(stop.text, (None, [0] * len(stop.notes)))
            for part, count in zip(stop.notes, counts, strict=True):
                part.count = count
            stop.was_true = was_true
