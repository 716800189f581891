"""Minimizes a failed test in real time, where a trial takes seconds and several can run at once."""

from collections.abc import Callable
from contextlib import closing

from msgspec.structs import replace

from app.runs.real_programs.node.real_time_search.trials import TrialRunner
from engine.tools.hunt.schedule import Fault, Schedule, as_command
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.trial import TrialResult
from scenarios.real_programs.node.calibration import AVAILABLE
from scenarios.real_programs.node.virtual_time.shrinking import NodeShrinker

REPAIR_WORDS = frozenset({"heal", "default", "0%", "restart", "thaw"})


class ParallelShrinker(NodeShrinker):
    """Runs the candidates of all steps at once, and starts again from the first one that fails.

    It keeps the times of the faults and the number of requests, because a smaller margin would make a failure rarer.
    """

    def __init__(
        self, space: SearchSpace, counterexample: TrialResult, should_continue: Callable[[], bool], runner: TrialRunner
    ) -> None:
        super().__init__(space, counterexample, should_continue)
        self._runner = runner
        self._candidates: list[Schedule] = []
        self._passed: list[Schedule] = []
        self._keep(counterexample)

    def shrink(self) -> TrialResult:
        while self._has_budget() and self._run_candidates(self._list_candidates()):
            pass
        return self.best

    def _keep(self, counterexample: TrialResult) -> None:
        """Make `counterexample` the best one, with a schedule that has exactly the commands of its script."""
        schedule, scenario = counterexample.schedule, self._space.scenario
        applied = [
            fault
            for fault in (*schedule.faults, *counterexample.repairs)
            if str(as_command(scenario, fault)) in counterexample.script
        ]
        end = self._space.setup(schedule.params).survey.window
        self.best = replace(
            counterexample, schedule=replace(schedule, faults=tuple(applied), repair_at=end), repairs=()
        )

    def _list_candidates(self) -> list[Schedule]:
        """Return simpler schedules that have not passed before, those with the fewest faults first."""
        self._candidates = []
        if self._faults:
            self._try_without(0, len(self._faults))
        for fault in self._faults if len(self._faults) > 1 else ():
            if not _is_repair(fault):
                self._try_schedule(self.best.schedule.with_faults([fault]))
        size = len(self._faults) // 2
        while size:
            for start in range(0, len(self._faults), size):
                self._try_without(start, size)
            size //= 2
        self._drop_consecutive_faults()
        if self._violation.invariant != AVAILABLE:  # A smaller cluster may fail for that reason alone.
            for schedule in self._with_fewer_nodes():
                if len(schedule.faults) == len(self._faults):
                    self._try_schedule(schedule)
        return sorted(self._candidates, key=lambda schedule: len(schedule.faults))

    def _try_schedule(self, schedule: Schedule, *, must_be_shorter: bool = False, may_delay: bool = True) -> bool:
        """Add `schedule` to the candidates. Return False, because it has not run yet."""
        has_only_repairs = bool(schedule.faults) and all(map(_is_repair, schedule.faults))
        if not (has_only_repairs or schedule in self._candidates or schedule in self._passed):
            self._candidates.append(schedule)
        return False

    def _run_candidates(self, candidates: list[Schedule]) -> bool:
        """Run `candidates` until one has the same violation and no shorter one is running. Return whether one had."""
        undecided = list(candidates)
        has_improved = False
        with closing(self._runner.results(map(self._runner.trial_of, candidates), self._has_budget)) as results:
            for result in results:
                self.trials += 1
                undecided.remove(result.schedule)
                if not self._violation.is_same(result.violation):
                    self._passed.append(result.schedule)
                elif not has_improved or len(result.script) < len(self.best.script):
                    self._keep(result)
                    has_improved = True
                if has_improved and all(len(other.faults) >= len(self._faults) for other in undecided):
                    break
        return has_improved


def _is_repair(fault: Fault) -> bool:
    return not REPAIR_WORDS.isdisjoint(fault.text.split()[:2])
