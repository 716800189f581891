"""The exhaustive search: every run with no fault, then every run with one fault, and so on up to a limit."""

from collections.abc import Callable, Iterable, Iterator

from engine.runtime.observers.evidence import Evidence
from engine.tools.hunt.enumeration import Batch, Enumeration, Path, RunOutcome
from engine.tools.hunt.trial import TrialResult
from engine.tools.hunt.verdicts import Verdicts

BatchRunner = Callable[[Iterator[Batch | None]], Iterable[tuple[Batch | None, list[RunOutcome]]]]
"""Yields each batch with its outcomes, in the given order. None stands for the run without faults."""


def run_batch(enumeration: Enumeration, batch: Batch | None) -> list[RunOutcome]:
    """Execute `batch`, or for None the run without faults."""
    return [enumeration.run_without_faults()] if batch is None else enumeration.run_batch(batch)


class ExhaustiveSearch:
    """Counts the runs of `enumeration` in order of their number of faults, so a counterexample has the fewest."""

    def __init__(self, enumeration: Enumeration, verdicts: Verdicts | None = None) -> None:
        self._verdicts = verdicts or Verdicts(enumeration.space)
        self.enumeration = enumeration
        self.runs = 0
        self.events = 0
        self.evidence = Evidence()
        self.runs_cut_short = 0
        self.complete_faults: int | None = None
        """The largest number of faults with which every run was executed and correct. None before the first run."""
        self.complete_runs = 0
        """The number of runs with at most `complete_faults` faults."""
        self.counterexample: TrialResult | None = None
        self.counterexample_faults: Path = ()
        self._events_to_extend = 0  # of the runs with one fault fewer, each counted from its last fault
        self._events_extended = 0  # those of them at which the further faults have been tried

    @property
    def is_complete(self) -> bool:
        """Whether every run with the requested number of faults, or fewer, was executed and correct."""
        return self.complete_faults == self.enumeration.options.faults

    @property
    def current_faults(self) -> int:
        """The number of faults in the runs that are being executed."""
        return 0 if self.complete_faults is None else self.complete_faults + 1

    @property
    def progress(self) -> float:
        """An estimate of the finished fraction of the runs with `current_faults` faults."""
        return min(1.0, self._events_extended / max(1, self._events_to_extend))

    def run(self, should_continue: Callable[[], bool] = lambda: True, run_batches: BatchRunner | None = None) -> None:
        """Search until a run violates an invariant, no run is left, or `should_continue()` is false before a run.

        `run_batches` can execute the runs elsewhere.
        """
        for faults in range(self.enumeration.options.faults + 1):
            batches: Iterator[Batch | None] = self.enumeration.batches(faults) if faults else iter([None])
            events_before = self.events
            previous = None
            for batch, outcomes in (run_batches or self._run_here)(batches):
                for index, outcome in enumerate(outcomes):
                    if not should_continue():
                        return
                    self._record(outcome, (*batch.path, batch.faults[index]) if batch else ())
                    if self.counterexample:
                        return
                if batch is not None:
                    self._events_extended += self._events_between(previous, batch)
                previous = batch
            self.complete_faults, self.complete_runs = faults, self.runs
            self._events_to_extend, self._events_extended = self.events - events_before, 0

    def _run_here(self, batches: Iterator[Batch | None]) -> Iterator[tuple[Batch | None, list[RunOutcome]]]:
        return ((batch, run_batch(self.enumeration, batch)) for batch in batches)

    def _record(self, outcome: RunOutcome, faults: Path) -> None:
        self.runs += 1
        self.events += outcome.new_events
        result = outcome.counterexample and self._verdicts.decide(outcome.counterexample)
        self.evidence += result.evidence if result and result.evidence.runs else outcome.evidence
        if result is not None and result.violation is not None:
            self.counterexample, self.counterexample_faults = result, faults
        elif outcome.is_cut_short:
            self.runs_cut_short += 1

    def _events_between(self, previous: Batch | None, batch: Batch) -> int:
        """Return how many events later than `previous` the faults of `batch` are placed, or than its last fault."""
        if previous is not None and previous.path == batch.path:
            start = previous.faults[0].events
        else:
            start = batch.path[-1].events if batch.path else self.enumeration.first_event
        return batch.faults[0].events - start
