"""The metrics of the blackboard scenario, and the observers that feed them."""

from msgspec.structs import replace

from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import Row, counter, hears, metric
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.blackboard.protocol import notes
from scenarios.blackboard.protocol.entries import hypothesis_name
from scenarios.blackboard.protocol.identification import latest_posterior
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.blackboard.queries import counters
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun

SHOWN_DIGITS = 9  # of a Sudoku's solution in the Metrics pane


class BlackboardMetrics(Scenario):
    """The metrics of both problems."""

    params: BlackboardParams

    @hears(notes.Posted, notes.Guessed)
    def observe_entry(self, sim: BlackboardRun, noted: Noted[notes.Posted | notes.Guessed]) -> None:
        counters.ENTRIES.add(sim)
        counters.ENTRIES_BY.per(noted.data.author).add(sim)
        if sim.agents[noted.data.author].mode != "honest":
            counters.BYZANTINE_ENTRIES.add(sim)

    @hears(notes.Retracted)
    def observe_retraction(self, sim: BlackboardRun, noted: Noted[notes.Retracted]) -> None:
        counters.RETRACTED.add(sim, 1 + noted.data.dependents)

    @hears(notes.Abandoned)
    def count_abandoned_problem(self, sim: BlackboardRun, noted: Noted[notes.Abandoned]) -> None:
        counters.ABANDONED.add(sim)

    @hears(notes.Solved)
    def observe_solution(self, sim: BlackboardRun, noted: Noted[notes.Solved]) -> None:
        counters.SOLVED_AT.set(sim, sim.seconds)
        problem = board_of(sim).contents.problem
        if problem is not None and self.params.problem == "identification" and not self.params.evidence:
            counters.IDENTIFIED.add(sim)
            counters.IDENTIFIED_CORRECTLY.add(sim, int(noted.data.solution == hypothesis_name(problem.truth)))

    entries = counter(
        counters.ENTRIES,
        "entries posted, without the clues; includes those that were retracted",
        row=Row("entries", place=1, in_summary=False),
    )
    retracted = counter(
        counters.RETRACTED,
        "entries retracted, including those that only rested on a retracted one",
        row=Row("entries retracted", place=2, short_label="retracted"),
    )

    @metric(unit="s", row=Row("solved at"))
    def solved_at(self, sim: BlackboardRun) -> float | None:
        """Time at which the latest solution was found."""
        return counters.SOLVED_AT.value(sim, None)

    @metric(is_name=True, row=Row("solution"))
    def solution(self, sim: BlackboardRun) -> str | None:
        """Solution of the problem on the board: the 81 digits of a Sudoku, or the letter of a hypothesis."""
        outcome = board_of(sim).contents.outcome
        return outcome.solution if outcome is not None and outcome.solution else None

    solved = counter(notes.Solved, "solutions found", row=Row("problems solved", short_label="solved"))
    activations = counter(
        notes.Activated, "times that the controller has picked a source", row=Row("activations", place=4)
    )
    guesses = counter(notes.Guessed, "digits that were assumed", row=Row("guesses", place=3))

    @metric(is_share=True, theory="Bayes' rule", row=Row("posterior"))
    def posterior(self, sim: BlackboardRun) -> float | None:
        """Probability of the leading hypothesis, in the newest posterior on the board."""
        latest = latest_posterior(board_of(sim).contents.entries)
        return None if latest is None else latest.probabilities[latest.value]

    @metric(is_share=True, theory="Condorcet's jury theorem, for two hypotheses", cumulative=True, row=Row("correct"))
    def correct_share(self, sim: BlackboardRun) -> float | None:
        """Share of the identifications that name the true hypothesis; none if evidence is given."""
        identified = counters.IDENTIFIED.value(sim)
        return counters.IDENTIFIED_CORRECTLY.value(sim) / identified if identified else None

    def metric_views(self, sim: BlackboardRun) -> tuple[MetricView, ...]:
        """List the belief first in an identification, and shorten a Sudoku's solution to its first row."""
        rows = super().metric_views(sim)
        if self.params.problem == "identification":
            return tuple(sorted(rows, key=lambda row: row.name not in ("posterior", "correct_share", "solution")))
        return tuple(
            replace(row, value=f"{row.value[:SHOWN_DIGITS]}…")
            if row.name == "solution" and row.value.isdigit()
            else row
            for row in rows
        )
