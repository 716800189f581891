"""The runs that a driver paces: one history, and in subclasses others that follow it."""

from collections.abc import Callable, Sequence

from app.runs.rewinding.branches import Branch, ForkPoint
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation


class Runs:
    """A single run. Subclasses add runs that follow it and get the same commands."""

    refusal = ""
    """The error message for any command, if the runs cannot be changed; otherwise empty."""

    def __init__(self, run: Simulation | History, clock: Callable[[], float]) -> None:
        self.history = History(run, clock) if isinstance(run, Simulation) else run
        self.clock = clock

    @property
    def histories(self) -> tuple[History, ...]:
        """The histories of all runs, with the paced one first."""
        return (self.history,)

    @property
    def scenario(self) -> Scenario:
        """The scenario that is being played."""
        return self.history.sim.scenario

    @property
    def can_advance(self) -> bool:
        """Whether the runs may advance past the furthest point that they have reached."""
        return True

    @property
    def can_be_recorded(self) -> bool:
        """Whether one recording can hold all the runs. Two runs that are being compared need one each."""
        return len(self.histories) == 1

    @property
    def is_at_end(self) -> bool:
        """Whether the runs can never advance from here."""
        return False

    # Followers

    def follow(self) -> bool:
        """Advance the other runs to the paced run's time. Return whether one of them hit a breakpoint."""
        return False

    def follow_seek(self, branch: Branch | None) -> None:
        """Seek the other runs to the paced run's new position, on `branch` if it is given."""

    def key_event_seek_target(self, by: int) -> tuple[int, int] | None:
        """Return the seek target (event, time) of the next (`by=1`) or previous (`by=-1`) key event, or None.

        One of the two values is NEVER.
        """
        key_event = self.history.adjacent_key_event(by)
        return None if key_event is None else (key_event.index, NEVER)

    # Commands

    def apply(self, timed: ScheduledCommand) -> None:
        """Execute or schedule a command.

        After a rewind, this starts a new branch. Raise CommandError if it is refused.
        """
        self.history.apply(timed)

    @property
    def next_branch(self) -> int:
        """The number of the branch that a command would start here; 0 if it would extend the current one."""
        is_behind = any(history.is_behind for history in self.histories)
        return max(self.history.tree.branches) + 1 if is_behind else 0

    def future_commands(self) -> list[ScheduledCommand]:
        """Return the branch's future commands."""
        return self.history.future_commands()

    def next_repeated_command(self) -> ScheduledCommand | None:
        """Return the next command that has happened on this branch before, or None if no such command is ahead."""
        repeated = [
            timed
            for history in self.histories
            if history.is_behind
            for timed in history.future_commands()
            if _is_repeated(timed, history)
        ]
        return min(repeated, key=lambda timed: NEVER if timed.at is None else timed.at, default=None)

    def add_branch(self, parent: int, points: Sequence[ForkPoint]) -> int:
        """Add a branch that leaves the branch `parent` at `points`, one for each run, and return its number.

        The runs stay where they are.
        """
        for history, (position, executed) in zip(self.histories, points, strict=True):
            branch = history.tree.branches[parent]
            added = history.tree.add_branch(branch, position, branch.executed[:executed])
        return added.number

    def check_branching(self) -> None:
        """Raise CommandError if the runs cannot be changed, or if a new branch would equal the current one."""
        if self.refusal:
            raise CommandError(self.refusal)
        if not self.history.is_behind and not self.future_commands():
            raise CommandError("the run is at its latest event, so there is nothing to branch from; rewind first")

    def branch_off(self, kept: Sequence[ScheduledCommand]) -> None:
        """Start a new branch here with only the future commands in `kept`.

        Raise CommandError if there is no future to branch from.
        """
        self.check_branching()
        self.history.branch_off(kept)


def _is_repeated(timed: ScheduledCommand, history: History) -> bool:
    """Return whether `timed` is due between the position of `history` and the furthest point of its branch.

    A step that waits has the time at which it was given, which may have passed.
    """
    sim, branch = history.sim, history.branch
    if timed.at is not None:
        return sim.now <= timed.at <= branch.now
    return timed.after is not None and sim.events <= timed.after < branch.events
