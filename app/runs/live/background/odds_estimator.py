"""Estimates in idle time when the outcome of a condition was decided in the run on the screen."""

from collections.abc import Callable, Iterator

from app.runs.live.background.odds import BaselineRun
from app.runs.rewinding.history import History
from engine.base.errors import SwarmscopeError
from engine.base.plural import plural
from engine.base.viewdata.panes import OddsView
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.simulation import Simulation
from engine.tools.odds.sample_runs import SampleRun
from engine.tools.odds.search import OddsSearch

MAX_SAMPLE_RUNS = 40  # sample runs from one point, at most
CHUNK = 64  # events between two clock checks


class OddsEstimator:
    """Estimates the probability of a condition along the current branch.

    Creating one raises CommandError if the condition is invalid or true from the start.
    """

    def __init__(self, history: History, condition: str, clock: Callable[[], float]) -> None:
        self.branch = history.branch.number
        self.verdict = ""
        """A sentence that says when the outcome was decided; empty until that is known."""
        self._clock = clock
        self._baseline = BaselineRun(history.copy_at_start(), condition)
        self._search: OddsSearch | None = None
        self._steps = self._estimate(history.sim)

    @property
    def condition(self) -> str:
        """The text of the condition."""
        return self._baseline.condition

    def work(self, seconds: float) -> bool:
        """Run the estimate for about `seconds`. Return True if work remains."""
        end = self._clock() + seconds
        try:
            while self._clock() < end:
                if self.verdict or next(self._steps, True):
                    return False
        except (SwarmscopeError, *SCENARIO_ERRORS) as error:
            self.verdict = f"the estimate failed: {error}"
            return False
        return True

    def _estimate(self, sim: Simulation) -> Iterator[None]:
        baseline = self._baseline
        while baseline.advance(CHUNK):
            yield
        self._search = search = baseline.new_search(MAX_SAMPLE_RUNS)
        sample = SampleRun(
            Simulation(type(sim.scenario)(sim.params), sim.seed, digest=False, network_graph=sim.network_graph),
            baseline.query,
        )
        while batch := search.next_batch():
            moment, hits = baseline.start_point(batch.event), 0
            for number in batch.numbers:
                sample.start(moment, number)
                while (is_met := sample.advance(CHUNK)) is None:
                    yield
                hits += is_met
                yield
            search.record_batch(batch, hits)
        self.verdict = baseline.verdict(search)

    def view(self) -> OddsView:
        """Return the probability curve as far as it is known."""
        baseline, search = self._baseline, self._search
        if search is None:
            return OddsView(self.condition, (), note="replaying the run")
        curve = search.curve
        dots = {baseline.time_of(event): odds.value for event, odds in curve}  # for equal times, the last value counts
        if curve and curve[-1][0] == search.last:  # nothing changed after this event
            dots[baseline.end_time] = curve[-1][1].value
        change = search.largest_significant_change
        note = plural(search.runs, "sample run")
        if self.verdict and change is not None:
            note = f"decided at event {change.last_event:,}"
        return OddsView(
            self.condition, tuple(dots.items()), -1 if change is None else baseline.time_of(change.last_event), note
        )
