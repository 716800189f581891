"""Side-by-side runs, which share one speed, one clock and the same commands."""

from collections.abc import Callable, Iterator, Sequence

from app.runs.live.pacing.runs import Runs
from app.runs.rewinding.branches import Branch, ForkPoint
from app.runs.rewinding.history import History
from engine.base.commands.vocabulary import ScheduledCommand
from engine.base.duration import NEVER
from engine.base.errors import CommandError
from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.common.side_by_side import require_time_trigger, runs_for_command


class RunsInStep(Runs):
    """Several runs, of which the first is paced and the others follow it.

    `whole` is the scenario that combines them.
    """

    def __init__(
        self, runs: Sequence[Simulation | History], clock: Callable[[], float], whole: Scenario | None = None
    ) -> None:
        super().__init__(runs[0], clock)
        self._whole = whole
        self._others = [History(run, clock) if isinstance(run, Simulation) else run for run in runs[1:]]
        trees = {history.tree for history in self.histories}
        for tree in trees:
            tree.budget_share = min(tree.budget_share, 1 / len(trees))
        # A recording does not say how the sides' commands interleave, so only their times hold the followers back.
        self._input_counts: dict[int, list[tuple[int, ...]]] = {
            number: [(0, *(len(other.tree.branches[number].given) for other in self._others))]
            for number in self.history.tree.branches
        }
        """For each branch, the command count of every run after each command."""
        self._is_revisiting = False
        """Whether the paced run has only revisited its branch since a seek."""

    @property
    def can_be_recorded(self) -> bool:
        return self._whole is not None

    @property
    def histories(self) -> tuple[History, ...]:
        return self.history, *self._others

    @property
    def scenario(self) -> Scenario:
        return self._whole or super().scenario

    def follow(self) -> bool:
        now, has_stopped = self.history.sim.now, False
        for other, given in self._followers():
            began = self.clock()
            with other.sim.stops.enforced() as stopped:
                self._catch_up(other, now, given)
            if stopped():  # catch up anyway, so that all runs are at the same time
                self._catch_up(other, now, given)
                has_stopped = True
            other.add_running_time(self.clock() - began)
        self._is_revisiting &= self.history.is_behind
        return has_stopped

    def _catch_up(self, other: History, now: int, given: int) -> None:
        """Advance `other` to the time `now` (µs), with at most `given` inputs.

        A command can leave events due at its time. A rewind must not run them, since the next command may precede them.
        """
        if self._is_revisiting and now <= other.branch.now:
            other.advance(now, other.branch.events - other.sim.events, given=given)
            if other.sim.events == other.branch.events:
                other.advance_clock(now, given)
        else:
            other.advance(now, NEVER, given=given)

    def _followers(self) -> Iterator[tuple[History, int]]:
        """Yield each follower with the number of commands that it should have had at the paced run's position."""
        return zip(self._others, max(self._input_counts_so_far())[1:], strict=True)

    def follow_seek(self, branch: Branch | None) -> None:
        for other, given in self._followers():
            counterpart = None if branch is None else other.tree.branches[branch.number]
            other.seek_start(counterpart, now=self.history.sim.now, given=given)
        self._is_revisiting = True
        self.follow()

    # Commands

    def branch_off(self, kept: Sequence[ScheduledCommand]) -> None:
        self.check_branching()
        earlier = self._input_counts_to_inherit()
        for history in self.histories:
            history.branch_off([timed for timed in kept if history in self._target_histories(timed)])
        self._record_input_counts(earlier)

    def add_branch(self, parent: int, points: Sequence[ForkPoint]) -> int:
        number = super().add_branch(parent, points)
        applied = [point.position.given for point in points]
        self._input_counts[number] = [
            tuple(map(min, each, applied, strict=False)) for each in self._input_counts[parent]
        ]
        return number

    def future_commands(self) -> list[ScheduledCommand]:
        commands = list(self.history.future_commands())
        for other in self._others:
            commands += [one for one in other.future_commands() if one.at is not None and one not in commands]
        return sorted(commands, key=lambda one: one.at or 0)

    def apply(self, timed: ScheduledCommand) -> None:
        """Execute a command in every run that accepts it.

        After a rewind, all runs start a new branch. Raise CommandError if none accepts it.
        """
        require_time_trigger(timed)
        behind = any(history.is_behind for history in self.histories)
        earlier = self._input_counts_to_inherit() if behind else self._input_counts[self.history.branch.number]
        refused: list[CommandError] = []
        done: list[History] = []
        for history in self._target_histories(timed):
            try:
                history.apply(timed, fork=behind)
                done.append(history)
            except CommandError as error:
                refused.append(error)
        if not done:
            raise refused[0]
        for history in self.histories if behind else ():
            if history not in done:
                history.fork()
        self._record_input_counts(earlier)

    def _target_histories(self, timed: ScheduledCommand) -> list[History]:
        """Return the histories to which the command applies."""
        runs = runs_for_command(timed.command, [history.sim for history in self.histories])
        return [history for history in self.histories if history.sim in runs]

    def _input_counts_so_far(self) -> list[tuple[int, ...]]:
        """Return the entries of `_input_counts` up to the position of the paced run."""
        given = self.history.applied_input_count
        return [each for each in self._input_counts[self.history.branch.number] if each[0] <= given]

    def _input_counts_to_inherit(self) -> list[tuple[int, ...]]:
        """Return the entries of `_input_counts` for a branch that starts here, which omits later commands."""
        applied = [history.applied_input_count for history in self.histories]
        return [tuple(map(min, each, applied, strict=False)) for each in self._input_counts_so_far()]

    def _record_input_counts(self, earlier: list[tuple[int, ...]]) -> None:
        self._is_revisiting = False
        self._input_counts[self.history.branch.number] = [
            *earlier,
            tuple([history.applied_input_count for history in self.histories]),
        ]
