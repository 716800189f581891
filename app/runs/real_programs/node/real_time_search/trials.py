"""Runs the trials of a search in real time. Each has a thread, in which it mostly waits."""

import threading
import time
from collections import Counter
from collections.abc import Callable, Generator, Iterable, Mapping
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from functools import partial
from itertools import islice
from typing import Any

from msgspec.structs import replace

from app.runs.real_programs.node.real_time_search.cluster import LiveCluster, RealProgram
from app.runs.real_programs.node.real_time_search.results import RealTimeResult, real_time_result
from app.runs.real_programs.node.real_time_search.throttle import Slot, Throttle
from app.runs.real_programs.realtime.processes import ProgramError
from engine.base.duration import MILLISECOND
from engine.declarations.params import read_params
from engine.runtime.observers.evidence import Evidence
from engine.tools.hunt.schedule import Schedule
from engine.tools.hunt.search_space import SearchSpace
from engine.tools.hunt.survey import Survey, take_survey
from engine.tools.hunt.trial import (
    NO_CODE_RAISES,
    TrialOptions,
    TrialResult,
    Violation,
    new_simulation,
    safety_violation,
)

POLL_INTERVAL_S = 0.1
MAX_ATTEMPTS = 4  # to run a failing schedule without a delay
START_TIMES = 100  # of faults, spread evenly over a test
MAX_EVENTS = 2_000_000  # of a trial

Trial = Callable[[], TrialResult]


class _CancelledError(Exception):
    """Ends a trial whose result is no longer needed."""


class RealTimeSpace(SearchSpace):
    """A search space whose trials run `program`. They must be started through `run_trial`."""

    is_repeatable = False

    def __init__(self, program: RealProgram, *args: Any, **kwargs: Any) -> None:
        self._program = program
        self._current = threading.local()
        super().__init__(*args, **kwargs)

    @property
    def checked(self) -> TrialOptions:
        """The options that say which invariants the search checks."""
        return TrialOptions(self.invariants, exempt=self.exempt)

    def take_survey(self, params: Mapping[str, Any], *, with_recovery: bool) -> Survey:
        """Survey the test without its programs. No moment of a real run would recur in the next one."""
        survey = take_survey(partial(new_simulation, self.scenario, Schedule(self.seed, params)), with_recovery=False)
        step = max(MILLISECOND, survey.window // START_TIMES)
        return replace(survey, note_times=tuple(range(0, survey.window, step)), max_events=MAX_EVENTS)

    def start_simulation(self, schedule: Schedule) -> LiveCluster:
        attempt: _Attempt = self._current.attempt
        scenario = self.scenario(read_params(self.scenario.Params, schedule.params))
        options = self.checked
        attempt.close()
        attempt.schedule = schedule
        attempt.cluster = LiveCluster(
            scenario, schedule.seed, self._program, lambda sim: attempt.watch(sim) or safety_violation(sim, options)
        )
        return attempt.cluster

    def run_trial(self, trial: Trial, watch: Callable[[LiveCluster], None]) -> RealTimeResult:
        """Call `trial` in this thread, and `watch` at short intervals. No process is left afterwards."""
        attempt = self._current.attempt = _Attempt(watch)
        try:
            return attempt.run(trial, self.checked)
        finally:
            attempt.close()


class _Attempt:
    """One execution of a trial, with its cluster."""

    def __init__(self, watch: Callable[[LiveCluster], None]) -> None:
        self.watch = watch
        self.cluster: LiveCluster | None = None
        self.schedule = Schedule(0)

    def run(self, trial: Trial, options: TrialOptions) -> RealTimeResult:
        try:
            result = trial()
        except ProgramError as error:
            assert self.cluster is not None
            violation = Violation(
                NO_CODE_RAISES, self.cluster.events, self.cluster.now, f"a node raised {error}", error=str(error)
            )
            result = TrialResult(self.schedule, self.cluster.events, {}, violation=violation)
        assert self.cluster is not None
        self.watch(self.cluster)
        return real_time_result(result, self.cluster, options)

    def close(self) -> None:
        if self.cluster is not None:
            self.cluster.close()
            self.cluster = None


class TrialRunner:
    """Runs trials of `space` in up to `most` clusters at once.

    If the load of the machine may have caused a violation, its schedule runs again. Other violations count at once.
    """

    def __init__(self, space: RealTimeSpace, most: int) -> None:
        self.throttle = Throttle(most)
        self.late_runs = 0
        self.dismissed: Counter[str] = Counter()
        """By invariant: the doubtful violations that another run of the same schedule did not have."""
        self.unresolved: Counter[str] = Counter()
        """By invariant: the doubtful violations that were neither confirmed nor dismissed."""
        self.doubted: list[RealTimeResult] = []
        """The failed runs that do not count, because their violations were dismissed or are unresolved."""
        self.longest_s = 0.0
        """The longest time that a test has taken."""
        self._space = space
        self._lock = threading.Lock()

    def results(
        self, trials: Iterable[Trial], should_continue: Callable[[], bool], *, keeps_doubtful: bool = False
    ) -> Generator[RealTimeResult]:
        """Yield the results of `trials` as they finish, while `should_continue()` is true.

        When the iterator is closed, it ends the trials that are still running.
        """
        run = self._run if keeps_doubtful else self._run_until_certain
        remaining = iter(trials)
        cancelled = threading.Event()
        running: set[Future[RealTimeResult]] = set()
        with ThreadPoolExecutor(self.throttle.most) as threads:
            try:
                while should_continue():
                    added = islice(remaining, max(0, self.throttle.limit - len(running)))
                    running |= {threads.submit(run, trial, cancelled) for trial in added}
                    if not running:
                        return
                    done, running = wait(running, POLL_INTERVAL_S, FIRST_COMPLETED)
                    yield from (future.result() for future in done)
            finally:
                cancelled.set()

    def trial_of(self, schedule: Schedule) -> Trial:
        """Return the trial that runs `schedule`."""
        return partial(self._space.setup(schedule.params).run, schedule)

    def _run_until_certain(self, trial: Trial, cancelled: threading.Event) -> RealTimeResult:
        """Run `trial`, and repeat its schedule while it has a doubtful violation."""
        first = result = self._run(trial, cancelled)
        if first.violation is None or not first.is_doubtful:
            return first
        invariant = first.violation.invariant
        self._count(self.unresolved, invariant, +1)
        failed = [first]
        try:
            while len(failed) < MAX_ATTEMPTS:
                result = self._run(
                    self.trial_of(first.schedule), cancelled, is_repeated=True, is_exclusive=result.needs_exclusive_run
                )
                if not result.is_doubtful:
                    self._count(self.unresolved, invariant, -1)
                    self._count(self.dismissed, invariant, result.violation is None)
                    if first.violation.is_same(result.violation):
                        failed.clear()
                    return replace(result, strategy=first.strategy)
                failed.append(result)
        finally:
            self.doubted.extend(failed)
        return replace(result, violation=None, script=(), transcript=(), evidence=Evidence())

    def _run(
        self, trial: Trial, cancelled: threading.Event, *, is_repeated: bool = False, is_exclusive: bool = False
    ) -> RealTimeResult:
        with self.throttle.admit(is_urgent=is_repeated, is_exclusive=is_exclusive) as slot:
            if cancelled.is_set():
                raise _CancelledError
            started = time.monotonic()
            result = self._space.run_trial(trial, partial(self._watch, slot, cancelled))
            self.longest_s = max(self.longest_s, time.monotonic() - started)
        return replace(result, is_late=slot.is_late, was_shared=slot.was_shared)

    def _watch(self, slot: Slot, cancelled: threading.Event, cluster: LiveCluster) -> None:
        if cancelled.is_set():
            raise _CancelledError
        if slot.is_starting and cluster.has_started:
            self.throttle.report_started(slot)
        if cluster.is_late and not slot.is_late:
            self.throttle.report_late(slot)
            with self._lock:
                self.late_runs += 1

    def _count(self, counter: Counter[str], invariant: str, change: int) -> None:
        with self._lock:
            counter[invariant] += change
