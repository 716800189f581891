"""Plans and runs the fault search in real time."""

import os
import time
from collections.abc import Callable, Generator, Mapping
from contextlib import ExitStack, closing, suppress
from functools import partial
from typing import Any, NamedTuple

from msgspec.structs import replace

from app.base.system.worker_pool import available_cores
from app.runs.hunts.budget import Budget
from app.runs.hunts.runner import Hunt
from app.runs.real_programs.node.options import NodeTest
from app.runs.real_programs.node.real_time_search.cluster import LiveCluster, RealProgram
from app.runs.real_programs.node.real_time_search.results import RealTimeResult, real_time_result
from app.runs.real_programs.node.real_time_search.shrinking import ParallelShrinker
from app.runs.real_programs.node.real_time_search.trials import RealTimeSpace, TrialRunner
from app.runs.real_programs.node.search import ClusterHuntSpec, exempt_invariants
from engine.base.plural import plural
from engine.declarations.params import read_params
from engine.declarations.scenario import Scenario
from engine.runtime.observers.evidence import Evidence
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.schedule import Fault, Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.strategies import TrialPlan, run_plan
from engine.tools.hunt.trial import NO_CODE_RAISES, TrialOptions, TrialResult
from scenarios.launch import read_script
from scenarios.real_programs.node.calibration import Calibration, Clock, calibrate, stretched_search
from scenarios.real_programs.node.search import DEFAULT_FAULTS, SearchedRealNodes

STRATEGIES = ("random", "outage")
"""The others restore checkpoints or aim at single events, which needs a run that can be repeated."""
CLUSTERS_PER_CORE = 6  # A test in real time mostly waits. `Throttle` lowers the number if tests are late.
MAX_DEFAULT_NODES = 120  # in all clusters together. Swarmscope serves all of them on one core.
MAX_SEARCHED_NODES = 5  # in one cluster, unless the user sets its size
MAX_OPEN_FILES = 1024  # A guardian calls `select`, which accepts no higher descriptor.
RESERVED_FILES = 64
FILES_PER_NODE = 5  # three pipes, the guardian's socket, and a share of the event loop
REPETITIONS = 5  # of the final script
REPETITION_ROUNDS = 3  # After the budget, the repetitions may take as long as this many tests in a row.


def max_clusters(params: Mapping[str, Any], jobs: int | None = None) -> int:
    """Return the most clusters that may run at once: `jobs` or a default, within the limit on open files."""
    nodes = max(MAX_SEARCHED_NODES, len(read_params(SearchedRealNodes.Params, params).node_names))
    default = min(CLUSTERS_PER_CORE * available_cores(), MAX_DEFAULT_NODES // nodes)
    system_limit = os.sysconf("SC_OPEN_MAX")  # -1 if there is none
    files = system_limit if 0 < system_limit < MAX_OPEN_FILES else MAX_OPEN_FILES
    return max(1, min(jobs or default, (files - RESERVED_FILES) // (FILES_PER_NODE * nodes)))


class RealTimeHuntSpec(ClusterHuntSpec, frozen=True, kw_only=True):
    """The options of a search of `program` in real time."""

    program: RealProgram
    failed_calibration: RealTimeResult | None = None
    """A test of the calibration that has a certain violation. It is the result if the search finds no other."""

    def load_scenario(self) -> type[Scenario]:
        return stretched_search(SearchedRealNodes, self.calibration.factor, with_services=self.has_service_faults)

    def space_factory(self) -> Callable[..., SearchSpace]:
        return partial(RealTimeSpace, self.program)


def plan_search(
    program: RealProgram,
    test: NodeTest,
    seed: int,
    faults: tuple[str, ...] = DEFAULT_FAULTS,
    invariant: str = "",
    on_poll: Callable[[LiveCluster], None] = lambda cluster: None,
) -> RealTimeHuntSpec:
    """Fit `test` to the program, and return its search. Raise SwarmscopeError if the program cannot be tested.

    The tests of the calibration call `on_poll` at short intervals. It may raise an exception to end them.
    """
    spec = RealTimeHuntSpec(SearchedRealNodes.name, test.params, seed, invariant, faults, program=program)
    space = spec.search_space()  # This reports an invalid option before the first test, which takes seconds.
    calibration, failed = _calibrate(program, test.params, seed, on_poll, TrialOptions(space.invariants))
    exempt = exempt_invariants(test, calibration)
    return replace(
        spec,
        calibration=calibration,
        failed_calibration=failed,
        exempt=exempt,
        has_service_faults=test.has_service_faults,
    )


def _calibrate(
    program: RealProgram,
    params: Mapping[str, Any],
    seed: int,
    on_poll: Callable[[LiveCluster], None],
    options: TrialOptions,
) -> tuple[Calibration, RealTimeResult | None]:
    """Calibrate with one cluster at a time. Also return the first test that has a certain violation, if any.

    A late test is not evidence that the program is unavailable.
    """
    tests: list[tuple[LiveCluster, Mapping[str, Any]]] = []
    with ExitStack() as latest:

        def start(params: Mapping[str, Any]) -> LiveCluster:
            latest.close()
            scenario = SearchedRealNodes(read_params(SearchedRealNodes.Params, params))
            cluster = latest.enter_context(closing(LiveCluster(scenario, seed, program, on_poll)))
            tests.append((cluster, params))
            return cluster

        calibration = calibrate(
            Clock(start, lambda sim, until: sim.run_to(until)), SearchedRealNodes.hunt_params, params
        )
        results = [_calibration_result(cluster, params, options) for cluster, params in tests]
    if any(cluster.is_late for cluster, _ in tests):
        calibration = calibration._replace(is_available=True, warning="")
    return calibration, next((result for result in results if result.is_certain), None)


def _calibration_result(cluster: LiveCluster, params: Mapping[str, Any], options: TrialOptions) -> RealTimeResult:
    script = read_script("\n".join(cluster.user_commands), SearchedRealNodes)
    faults = tuple([Fault(timed.at or 0, str(timed.command)) for timed in script])
    schedule = Schedule(cluster.seed, params, faults)
    result = real_time_result(TrialResult(schedule, cluster.events, {}), cluster, options)
    if result.violation is not None and all(fault.at > result.violation.time for fault in faults):
        return replace(result, schedule=schedule.with_faults([]), script=())
    return result


class Reproduction(NamedTuple):
    """The `runs` of the final script, and how many of them had the same violation and how many were late."""

    failed: int = 0
    runs: int = 0
    late: int = 0


class _SearchEndedError(Exception):
    """The budget has ended, or the user has interrupted the search, before the next result."""


class RealTimeHunt(Hunt):
    """The default search, with up to `jobs` clusters at once. Its result depends on their timing."""

    def __init__(self, spec: RealTimeHuntSpec, budget: Budget, jobs: int, on_progress: Callable[[Hunt], bool]) -> None:
        super().__init__(spec, budget, jobs, on_progress)
        assert isinstance(self.space, RealTimeSpace)
        self.hunter = Hunter(self.space, STRATEGIES, self._verdicts)
        self.runner = TrialRunner(self.space, jobs)
        self.reproduction = Reproduction()
        self.doubted: tuple[RealTimeResult, ...] = ()
        """The failed runs of the search that do not count. Those of minimization are left out."""
        self._failed_calibration = spec.failed_calibration

    @property
    def evidence(self) -> Evidence:
        if self.counterexample is not None:
            return replace(super().evidence, has_violation=True)
        if unresolved := +self.runner.unresolved:
            failed = f"{plural(unresolved.total(), 'run')} violated {', '.join(unresolved)}"
            obstacle = f"{failed}, but the load of the machine may be the cause; raise --budget, or use an idle machine"
        elif not self.runs:
            obstacle = "no test finished within the budget; raise --budget"
        else:
            return super().evidence
        return replace(super().evidence, obstacle=obstacle)

    def run(self) -> TrialResult | None:
        with suppress(_SearchEndedError), ExitStack() as rounds:
            self._search(lambda plans: rounds.enter_context(closing(self._run_plans(plans))))
        self.doubted = tuple(self.runner.doubted)
        found = self.hunter.counterexample or self._failed_calibration
        if found is None or found.violation is None:
            return None
        self.shrinker = ParallelShrinker(self.space, found, self._should_minimize, self.runner)
        if found.violation.invariant != NO_CODE_RAISES:
            self._repeat(self.shrinker.shrink())
        return self.shrinker.best

    def as_data(self, recording: str = "", digest: str = "") -> dict[str, Any]:
        real_time = {
            "reproduced": self.reproduction.failed,
            "repetitions": self.reproduction.runs,
            "clusters": self.runner.throttle.peak,
            "late_runs": self.runner.late_runs,
            "dismissed": dict(+self.runner.dismissed),
        }
        return {**super().as_data(recording, digest), "real_time": real_time}

    def _run_plans(self, plans: list[TrialPlan]) -> Generator[list[TrialResult]]:
        """Yield the results of `plans` in the order in which they finish."""
        plans = plans[: int(min(len(plans), self._budget.runs - self.runs))]
        trials = [partial(self._run_plan, plan) for plan in plans]
        with closing(self.runner.results(trials, self._should_search)) as results:
            for result in results:
                yield [result]
        if not self._should_search():
            raise _SearchEndedError

    def _run_plan(self, plan: TrialPlan) -> TrialResult:
        (result,) = run_plan(self.space, plan)
        return result

    def _should_search(self) -> bool:
        return self.progress < 1 and self._should_continue()

    def _repeat(self, counterexample: TrialResult) -> None:
        """Run the script of `counterexample` several times, and count the runs with the same violation."""
        assert counterexample.violation is not None
        grace_end = time.monotonic() + REPETITION_ROUNDS * self.runner.longest_s
        deadline = max(self._started + self._budget.seconds, grace_end)
        trials = [self.runner.trial_of(counterexample.schedule)] * REPETITIONS

        def should_continue() -> bool:
            return time.monotonic() < deadline and self._should_continue()

        results = list(self.runner.results(trials, should_continue, keeps_doubtful=True))
        failed = sum(counterexample.violation.is_same(result.violation) for result in results)
        self.reproduction = Reproduction(failed, len(results), sum(result.is_late for result in results))
