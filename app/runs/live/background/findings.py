"""Keeps the findings of each branch of a live run up to date, while they are shown."""

from app.runs.rewinding.history import History
from engine.analysis.analyzer import Analyzer
from engine.analysis.findings import Finding
from engine.simulation import Simulation

REFRESH_COST_RATIO = 50  # while the run plays, its latest events are analyzed after this multiple of the last cost


class BranchAnalysis:
    """The analyzer of one branch, and its findings up to the event `events`."""

    def __init__(self, sim: Simulation) -> None:
        self.analyzer = Analyzer(sim)
        self.findings: list[Finding] = []
        self.events = 0


class LiveFindings:
    """The trace reader of the simulation of `history`. It passes the events to the analyzer of the current branch.

    A rewind keeps the branch's later findings. If the analyzer has missed events, because it was started late, the
    branch is new or a seek has skipped them, `catch_up` repeats them in a second simulation.
    """

    def __init__(self, history: History) -> None:
        self._history = history
        self._branches: dict[int, BranchAnalysis] = {}
        self._spare: History | None = None
        self._next_refresh = 0.0

    def start(self) -> None:
        """Analyze the run from now on."""
        self._history.sim.trace_reader = self

    def stop(self) -> None:
        """Stop analyzing, so that the run has its full speed."""
        self._history.sim.trace_reader = None

    @property
    def _analysis(self) -> BranchAnalysis:
        number = self._history.branch.number
        if number not in self._branches:
            self._branches[number] = BranchAnalysis(self._history.sim)
        return self._branches[number]

    @property
    def next_read(self) -> int:
        return self._analysis.analyzer.next_read

    def read(self, sim: Simulation) -> None:
        self._analysis.analyzer.read(sim)

    @property
    def is_behind(self) -> bool:
        """Whether the analyzer has missed events."""
        return self.next_read < self._history.sim.events

    @property
    def progress(self) -> float:
        """The analyzed share of the events so far, from 0 to 1."""
        return self._analysis.analyzer.position / self._history.sim.events if self.is_behind else 1.0

    def catch_up(self, seconds: float) -> bool:
        """Analyze missed events for about `seconds`. Return True if some remain."""
        if not self.is_behind:
            return False
        history, analyzer = self._history, self._analysis.analyzer
        spare = self._spare = self._spare or history.clone()
        end = history.clock() + seconds
        while self.is_behind:
            spare.seek_start(history.branch, index=analyzer.next_read)
            if not spare.seek_step(index=analyzer.next_read, budget_s=end - history.clock()):
                break
            analyzer.read(spare.sim)
            if history.clock() >= end:
                break
        return self.is_behind

    def findings(self, *, is_playing: bool) -> list[Finding]:
        """Return the findings of the current branch, up to the furthest event that has been analyzed."""
        analysis, sim, clock = self._analysis, self._history.sim, self._history.clock
        analyzer = analysis.analyzer
        if analysis.events < sim.events and analyzer.position <= sim.events <= analyzer.next_read:
            began = clock()
            if not is_playing or began >= self._next_refresh:
                analysis.findings, analysis.events = analyzer.findings(sim), sim.events
                self._next_refresh = began + REFRESH_COST_RATIO * (clock() - began)
        elif analysis.events < analyzer.position:
            analysis.findings, analysis.events = analyzer.findings(), analyzer.position
        return analysis.findings
