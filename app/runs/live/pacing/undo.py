"""The user's actions in a run, and the branch on which the run continues without the latest one."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import NamedTuple

from app.runs.live.pacing.recorded_actions import latest_recorded_action
from app.runs.live.pacing.runs import Runs
from app.runs.rewinding.branches import Branch, ForkPoint, Position
from engine.base.commands.vocabulary import Stop
from engine.base.errors import CommandError
from engine.declarations.stories import screen_time
from engine.simulation import Simulation

NOTHING_TO_UNDO = "Nothing to undo: you have given no fault or command, or have undone them all."
CANNOT_BRANCH = "Cannot undo: real programs cannot return to an earlier moment. Repair the fault instead."
RECORDED_PROGRAMS = "Cannot undo: the command is part of a recording of real programs."
MIN_WATCHED_S = 3  # on the screen; a branch that has run for less, and has no command, is empty


class ActionStart(NamedTuple):
    """The branch, and the position of each run, just before an action."""

    branch: int
    points: tuple[ForkPoint, ...]
    input_counts: tuple[int, ...]  # of the whole branch, which had later inputs if it was rewound


class _Action(NamedTuple):
    """The commands of one key, dialog or typed line, and the fields of its `ActionStart`.

    `steps` describes them: it has each command, or only the title under which the user has chosen them.
    """

    steps: list[str]
    group: object
    branch: int
    points: tuple[ForkPoint, ...]
    input_counts: tuple[int, ...]
    breakpoints: tuple[list[str], ...]
    changes_run: bool  # False if the action only set or cleared breakpoints


class Undone(NamedTuple):
    """The `steps` that were undone, and the branch and the position from which the run continues.

    `position` is None if only breakpoints were undone, so that the run stays where it is.
    """

    steps: list[str]
    branch: Branch
    position: Position | None


class UndoLog:
    """The actions that have changed `runs` or their breakpoints, and have not been undone.

    Before those since the runs were opened come the other commands of the current branch, such as a recording's.
    """

    def __init__(self, runs: Runs) -> None:
        self._runs = runs
        self._actions: list[_Action] = []
        self._group: object = None
        self._title = ""
        self._added = 0  # the number of the branch that the latest undo has added

    def __bool__(self) -> bool:
        return bool(self._actions) or any(history.branch.user_inputs(0) for history in self._runs.histories)

    def start_here(self) -> ActionStart:
        """Return the present position. An action that has it as its `group` is undone to there, even after a skip."""
        histories = self._runs.histories
        return ActionStart(
            histories[0].branch.number,
            tuple([ForkPoint(history.position, len(history.sim.commands)) for history in histories]),
            tuple([len(history.branch.given) for history in histories]),
        )

    @contextmanager
    def one_action(self, group: object = None, *, title: str = "") -> Iterator[None]:
        """Count the changes in the block as one action, together with the latest action if it has the same `group`.

        `title` is what the user has chosen, if that is not the commands themselves. It then describes the action.
        """
        outer_group, outer_title = self._group, self._title
        self._group, self._title = outer_group or group or object(), outer_title or title
        try:
            yield
        finally:
            self._group, self._title = outer_group, outer_title

    @contextmanager
    def recording(self, step: str, *, changes_run: bool = True) -> Iterator[None]:
        """Record the change that the block makes, unless it raises. `step` describes it.

        Without `changes_run`, the block only sets or clears breakpoints.
        """
        start, group = self.start_here(), self._group
        if isinstance(group, ActionStart) and (group.branch, group.input_counts) == (start.branch, start.input_counts):
            start = group  # No other action, such as a timed repair, has come since.
        action = _Action([self._title or step], group, *start, self._breakpoints(), changes_run)
        yield
        if self._group is not None and self._actions and self._actions[-1].group is self._group:
            latest = self._actions[-1]
            if changes_run and not latest.changes_run:  # The run may have moved since the breakpoint was set.
                latest = action._replace(steps=latest.steps, breakpoints=latest.breakpoints)
            self._actions[-1] = latest if self._title else latest._replace(steps=[*latest.steps, step])
        else:
            self._actions.append(action)

    def _breakpoints(self) -> tuple[list[str], ...]:
        return tuple([history.sim.stops.conditions for history in self._runs.histories])

    def _recorded_action(self) -> _Action:
        """Return the latest action on the current branch, although the log does not have it. Raise CommandError."""
        if self._runs.history.branch.external:
            raise CommandError(RECORDED_PROGRAMS)
        steps, points = latest_recorded_action(self._runs.histories)
        counts = tuple([point.position.given for point in points])
        return _Action(
            steps, None, self._runs.history.branch.number, points, counts, self._breakpoints(), changes_run=True
        )

    def take_back(self) -> Undone:
        """Remove the latest action, and return where the run continues without it. Raise CommandError if it cannot.

        An action that started a branch leads back to the branch that it left. Any other needs a new branch.
        """
        runs = self._runs
        is_only_breakpoints = bool(self._actions) and not self._actions[-1].changes_run
        if not is_only_breakpoints and (runs.refusal or not runs.can_advance):
            raise CommandError(runs.refusal or CANNOT_BRANCH)
        if not self:
            raise CommandError(NOTHING_TO_UNDO)
        action = self._actions.pop() if self._actions else self._recorded_action()
        for history, conditions in zip(runs.histories, action.breakpoints, strict=True):
            _restore_breakpoints(history.sim, conditions)
        if is_only_breakpoints:
            return Undone(action.steps, runs.history.branch, None)
        number = action.branch
        if action.input_counts != tuple([len(history.tree.branches[number].given) for history in runs.histories]):
            number = runs.add_branch(number, action.points)
            self._abandon_if_empty()
            self._added = number
            # An earlier action must not lead back to the old branch, which has the action that was just undone.
            self._actions = [
                one._replace(branch=number) if one.branch == action.branch else one for one in self._actions
            ]
        return Undone(action.steps, runs.history.tree.branches[number], action.points[0].position)

    def _abandon_if_empty(self) -> None:
        """Stop listing the branch that the run is about to leave, if the previous undo added it and it is empty."""
        history = self._runs.history
        branch = history.branch
        if branch.number != self._added or any(one.parent == branch.number for one in history.tree.branches.values()):
            return
        has_commands = any(len(one.branch.given) > one.branch.start.given for one in self._runs.histories)
        if not has_commands and branch.now - branch.start.now < screen_time(history.sim, MIN_WATCHED_S):
            for one in self._runs.histories:
                one.branch.is_abandoned = True

    def forget_after(self, events: int) -> None:
        """Forget the actions that came after this number of events, because the run has left them behind."""
        self._actions = [action for action in self._actions if action.points[0].position.events < events]


def _restore_breakpoints(sim: Simulation, conditions: list[str]) -> None:
    """Give `sim` exactly the breakpoints with these `conditions`. Those that it has already keep their progress."""
    if sim.stops.conditions == conditions:
        return
    progress = sim.stops.state()
    sim.apply(Stop())
    for condition in conditions:
        with suppress(CommandError):  # It names an agent that has not joined yet, after a rewind.
            sim.apply(Stop(condition))
    sim.stops.load(sim.stops.state() | progress)
