"""Moments in a tutorial's run, and the commands that the user gave between them."""

from collections.abc import Callable, Sequence
from itertools import takewhile
from typing import NamedTuple

from app.runs.live.pacing.runs import Runs
from app.runs.rewinding.branches import UNKNOWN, Branch, Input
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER, SECOND

CHUNK_EVENTS = 2_048


class Moment(NamedTuple):
    """A position in a run. It exists on every branch that has the same `commands` before it."""

    branch: int
    events: int
    now: int  # µs
    commands: tuple[Input, ...]


class TutorialTimeline:
    """The history of a tutorial's runs. Moments refer to the first run; any others follow it by virtual time.

    `script` holds the commands that the tutorial schedules itself. `on_jump` is called after this class moves the runs.
    """

    def __init__(self, runs: Runs, script: Sequence[ScheduledCommand], on_jump: Callable[[], None]) -> None:
        self._runs = runs
        self._history = runs.history
        self._sim = runs.history.sim
        self._script = script
        self._on_jump = on_jump

    @property
    def version(self) -> tuple[int, ...]:
        """A value that changes with the branch and with each new command, but not with the position."""
        return self._history.branch.number, *[len(history.branch.given) for history in self._runs.histories]

    def current_moment(self) -> Moment:
        """Return the current position."""
        return self.moment(self._sim.events, self._sim.now)

    def moment(self, events: int, now: int) -> Moment:
        """Return the moment of the current branch after `events` events, at virtual time `now` (µs)."""
        before = tuple([command for command in self._user_commands() if _is_before(command, events, now)])
        return Moment(self._history.branch.number, events, now, before)

    def contains(self, moment: Moment) -> bool:
        """Return whether the current branch passes through `moment`."""
        return self.moment(moment.events, moment.now).commands == moment.commands

    def commands_since(self, moment: Moment) -> list[Input]:
        """Return the user's commands after `moment` on the current branch, including those ahead of the position."""
        return [command for command in self._user_commands() if not _is_before(command, moment.events, moment.now)]

    def _user_commands(self) -> list[Input]:
        """Return the current branch's commands, without the script's.

        A command that only a side-by-side follower received has no event number in the first run.
        """
        commands = list(self._history.branch.given)
        for follower in self._runs.histories[1:]:
            known = {(command.now, str(command.timed)) for command in commands}
            commands += [
                command._replace(events=UNKNOWN)
                for command in follower.branch.given
                if (command.now, str(command.timed)) not in known
            ]
        return [command for command in commands if not self._is_scripted(command)]

    def _is_scripted(self, command: Input) -> bool:
        """Return whether `command` is from the script. A replayed recording lists those among the user's."""
        if command.is_for_later:
            return command.timed in self._script
        return any(
            line.command == command.timed.command and (line.after == command.events or (line.at or 0) == command.now)
            for line in self._script
        )

    def go_to(self, moment: Moment) -> None:
        """Move all runs to `moment`, on the current branch if possible."""
        branch = self._history.branch if self.contains(moment) else self._history.tree.branches[moment.branch]
        applied = sum(command.events < moment.events for command in branch.given)
        position = self._history.branch, self._sim.events, self._sim.now, self._history.applied_input_count
        if position != (branch, moment.events, moment.now, applied):
            self._seek(branch, moment.events, moment.now, applied)

    def go_to_time(self, now: int, keep_before_event: int) -> None:
        """Move all runs to virtual time `now` (µs).

        Of the commands at exactly that time, only those before the event `keep_before_event` are applied.
        """
        branch = self._history.branch
        given = sum(command.now < now or command.events < keep_before_event for command in branch.given)
        self._seek(branch, NEVER, now, given)

    def _seek(self, branch: Branch, events: int, now: int, given: int) -> None:
        history = self._history
        history.seek_start(branch, index=events, now=now, given=given)
        history.seek_step(index=events, now=now if events == NEVER else NEVER, given=given)
        if self._sim.now < now:
            history.advance(now, 1, given=given)
        applied = [(command.now, command.timed) for command in branch.given[:given]]
        for follower in self._runs.histories[1:]:
            own_branch = follower.tree.branches[branch.number]
            earlier = takewhile(lambda input: input.now < now or (input.now, input.timed) in applied, own_branch.given)
            follower.seek(own_branch, now=now, given=len(list(earlier)))
        self._on_jump()

    def restart_from(self, moment: Moment) -> None:
        """Move to `moment`. If the user gave commands after it, start a new branch without them."""
        self.go_to(moment)
        if self.commands_since(moment):
            later = self._runs.future_commands()
            self._runs.branch_off([timed for timed in later if timed in self._script or timed in self._sim.pending])
            self._on_jump()

    def advance(self, until: int, max_events: int) -> bool:
        """Run a short stretch towards virtual time `until` (µs), with breakpoints on. Return False if nothing moved."""
        history, sim = self._history, self._sim
        before = sim.events, sim.now
        if len(self._runs.histories) > 1:  # Followers cannot stop early, so keep their overshoot small.
            until = min(until, sim.now + SECOND)
        # Breakpoints are not checked after a replayed command, so the caller must get a turn after each one.
        chunk = CHUNK_EVENTS
        if history.applied_input_count < len(history.branch.given):
            chunk = max(1, min(chunk, history.branch.given[history.applied_input_count].events - sim.events))
        began = history.clock()
        with sim.stops.enforced():
            history.advance(until, min(chunk, max_events))
        history.add_running_time(history.clock() - began)  # This takes checkpoints, which keep the way back short.
        self._runs.follow()
        return (sim.events, sim.now) != before


def _is_before(command: Input, events: int, now: int) -> bool:
    return command.now < now if command.events == UNKNOWN else command.events < events


def locate_recorded_commands(history: History, max_events: int = NEVER) -> None:
    """Replay a recorded branch up to its last command, then return to its start.

    A recording stores a command's time or its event number, and a timeline needs both. Commands after `max_events`
    events are dropped.
    """
    given = history.branch.given
    last_event = min(history.branch.events, max_events)
    while history.applied_input_count < len(given) and history.sim.events < last_event:
        if not history.advance(history.branch.now, min(CHUNK_EVENTS, last_event - history.sim.events)):
            break
    if history.sim.events >= max_events:
        del given[history.applied_input_count :]
    history.seek_start(index=0, now=0, given=0)
