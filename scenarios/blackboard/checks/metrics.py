"""The metrics of the blackboard scenario, the observers that feed them, and their theoretical values."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from engine.declarations.decorators import counter, hears, metric
from engine.declarations.scenario import Scenario
from engine.declarations.theory import Theory, broken_premise, first_false_premise
from engine.runtime.trace.trace import Noted
from scenarios.blackboard.protocol import notes
from scenarios.blackboard.protocol.entries import hypothesis_name
from scenarios.blackboard.protocol.identification import latest_posterior, observations_in
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.blackboard.protocol.sudoku.puzzles import CELLS
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.jury import majority_accuracy


class BlackboardMetrics(Scenario):
    """The metrics of both problems."""

    params: BlackboardParams

    @hears(notes.Posted, notes.Guessed)
    def observe_entry(self, sim: BlackboardRun, noted: Noted[notes.Posted | notes.Guessed]) -> None:
        sim.meters.count("entries")
        sim.meters.count(f"entries by {noted.data.author}")
        if sim.agents[noted.data.author].mode != "honest":
            sim.meters.count("Byzantine entries")

    @hears(notes.Retracted)
    def observe_retraction(self, sim: BlackboardRun, noted: Noted[notes.Retracted]) -> None:
        sim.meters.count("retracted entries", 1 + noted.data.dependents)

    @hears(notes.Abandoned)
    def count_abandoned_problem(self, sim: BlackboardRun, noted: Noted[notes.Abandoned]) -> None:
        sim.meters.count("abandoned")

    @hears(notes.Solved)
    def observe_solution(self, sim: BlackboardRun, noted: Noted[notes.Solved]) -> None:
        sim.meters.gauge("solved at", sim.seconds)
        problem = board_of(sim).contents.problem
        if problem is not None and self.params.problem == "identification" and not self.params.evidence:
            sim.meters.count("identified")
            sim.meters.count("identified correctly", int(noted.data.solution == hypothesis_name(problem.truth)))

    entries = counter("entries", "entries posted, without the clues; includes those that were retracted")
    retracted = counter("retracted entries", "entries retracted, including those that only rested on a retracted one")

    @metric(unit="s")
    def solved_at(self, sim: BlackboardRun) -> float | None:
        """Time at which the latest solution was found."""
        return sim.meters.gauges.get("solved at")

    @metric(is_name=True)
    def solution(self, sim: BlackboardRun) -> str | None:
        """Solution of the problem on the board: the 81 digits of a Sudoku, or the letter of a hypothesis."""
        outcome = board_of(sim).contents.outcome
        return outcome.solution if outcome is not None and outcome.solution else None

    solved = counter(notes.Solved, "solutions found")
    activations = counter(notes.Activated, "times that the controller has picked a source")
    guesses = counter(notes.Guessed, "digits that were assumed")

    @metric(is_share=True, theory="Bayes' rule")
    def posterior(self, sim: BlackboardRun) -> float | None:
        """Probability of the leading hypothesis, in the newest posterior on the board."""
        latest = latest_posterior(board_of(sim).contents.entries)
        return None if latest is None else latest.probabilities[latest.value]

    @metric(is_share=True, theory="Condorcet's jury theorem, for two hypotheses", cumulative=True)
    def correct_share(self, sim: BlackboardRun) -> float | None:
        """Share of the identifications that name the true hypothesis; none if evidence is given."""
        identified = sim.meters.value("identified")
        return sim.meters.value("identified correctly") / identified if identified else None

    def theories(self, sim: BlackboardRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
        params = self.params
        if params.problem == "sudoku":
            return {"entries": self._entries_theory(sim)}
        if reason := first_false_premise({"the formulas need two hypotheses": params.hypotheses == 2}):
            return dict.fromkeys(("posterior", "correct_share"), Theory(withheld=reason))
        accuracy = max(params.accuracy, round(1 - params.accuracy, 12))  # the fuser inverts mostly wrong sensors
        observed = [entry.value for entry in observations_in(board_of(sim).contents.entries)]
        lead = abs(observed.count(0) - observed.count(1))
        odds_against = math.prod([(1 - accuracy) / accuracy] * lead)
        reason = broken_premise(sim.disturbed) or first_false_premise(
            {"messages are lost": not params.loss, "the evidence is given": not params.evidence}
        )
        jury = Theory(withheld=reason) if reason else Theory(majority_accuracy(params.sensors, accuracy))
        return {"posterior": Theory(1 / (1 + odds_against)), "correct_share": jury}

    def _entries_theory(self, sim: BlackboardRun) -> Theory:
        """Return the entries that a single Sudoku needs if nothing is retracted: one for each empty cell."""
        problem = board_of(sim).contents.problem
        if problem is None or self.params.problems != 1:
            return Theory()
        premises = {"entries were retracted": not sim.meters.value("retracted entries")}
        if reason := broken_premise(sim.disturbed) or first_false_premise(premises):
            return Theory(withheld=reason)
        return Theory(len(CELLS) - len(problem.clues))
