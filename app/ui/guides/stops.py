"""The stops that a branch has had: those of its stories, and the other moments to which `N` has led."""

from operator import le
from typing import NamedTuple

from app.runs.rewinding.branches import Position
from app.runs.rewinding.history import History
from engine.base.duration import NEVER
from engine.runtime.stories.log import ToldStop


class StopMoment(NamedTuple):
    """A seek target. Unless it directly follows a command, it is the end of `now` (µs), before any command there."""

    now: int
    events: int
    is_command: bool = True

    def is_ahead_of(self, history: History) -> bool:
        """Return whether `history` has yet to reach it."""
        return (self.now, self.events if self.is_command else 0) > (history.sim.now, history.sim.events)


class BranchStops:
    """Finds the stops around the position of `history`, on its current branch."""

    def __init__(self, history: History) -> None:
        self._history = history
        self._marks: list[tuple[int, Position, bool]] = []  # each with its branch, and whether it follows a command

    def mark(self, *, is_command: bool) -> None:
        """Make the present position a stop."""
        self._marks.append((self._history.branch.number, self._history.position, is_command))

    def adjacent(self, direction: int) -> StopMoment | None:
        """Return the previous (-1) or the next (1) stop, if the branch has had one."""
        history = self._history
        if direction > 0:
            return min([one for one in self._moments() if one.is_ahead_of(history)], default=None)
        return max([one for one in self._moments() if one[:2] < (history.sim.now, history.sim.events)], default=None)

    @property
    def is_in_story(self) -> bool:
        """Whether the run tells a story, or stands at a stop."""
        sim = self._history.sim
        return sim.fault_log.stories.current is not None or any(one.now == sim.now for one, _ in self._branch_marks())

    def next_replayed(self) -> StopMoment | None:
        """Return the next stop or command of the user that has happened before a rewind."""
        history = self._history
        if not history.is_behind:
            return None
        inputs = [one for one in history.branch.user_inputs(history.applied_input_count) if not one.is_for_later]
        commands = [StopMoment(one.now, one.events + 1) for one in inputs if one.events >= 0]
        stop = self.adjacent(1)
        return stop if stop and all(stop.now <= one.now for one in commands) else min(commands, default=None)

    def story_start(self) -> StopMoment | None:
        """Return the first stop of the latest story, or else the fault that the run is recovering from."""
        log = self._history.sim.fault_log
        firsts = [told for told in log.stories.stops if told.number == 1 and told.total != 1]
        starts = [StopMoment(told.time, told.event if told.is_opening else NEVER, told.is_opening) for told in firsts]
        return max([*starts, *[StopMoment(one.start.time, one.events + 1) for one in log.periods[-1:]]], default=None)

    def moment_of(self, told: ToldStop) -> StopMoment:
        """Return the seek target of a stop, which the branch need not have reached."""
        if told.is_opening:
            return StopMoment(told.time, told.event)
        known = [one for one in self._moments() if one.now == told.time and not one.is_command]
        return known[0] if known else StopMoment(told.time, NEVER, is_command=False)

    def _branch_marks(self) -> list[tuple[Position, bool]]:
        """Return the marks that lie on the current branch, and whether each follows a command."""
        lineage = self._history.tree.lineage(self._history.branch)
        return [
            (position, is_command)
            for number, position, is_command in self._marks
            if number in lineage and all(map(le, position, lineage[number], strict=False))
        ]

    def _moments(self) -> list[StopMoment]:
        history = self._history
        told = *history.branch.stops, *history.sim.fault_log.stories.stops
        stops = [(one.time, one.event, one.is_opening) for one in told]
        stops += [(position.now, position.events, is_command) for position, is_command in self._branch_marks()]
        commands = [(one.now, one.events) for one in history.branch.user_inputs(0) if one.events >= 0]
        commands += [(one.time, one.event - 1) for one in told if one.is_opening]  # a script's too
        limits = dict(sorted(commands, reverse=True))  # the events before the first command of each time
        return [
            StopMoment(now, events if is_command else limits.get(now, NEVER), is_command)
            for now, events, is_command in stops
        ]
