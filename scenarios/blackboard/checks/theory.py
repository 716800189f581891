"""The theoretical values: the entries that a Sudoku needs, Bayes' rule and the jury theorem."""

import math
from collections.abc import Mapping
from typing import Any

from engine.declarations.theory import Theory, broken_premise, first_false_premise
from scenarios.blackboard.protocol.identification import observations_in
from scenarios.blackboard.protocol.sudoku.puzzles import CELLS
from scenarios.blackboard.queries import counters
from scenarios.blackboard.queries.cluster import board_of
from scenarios.blackboard.queries.run import BlackboardRun
from scenarios.common.jury import majority_accuracy


def theories(sim: BlackboardRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Return the theory for the metrics of the run's kind of problem."""
    params = sim.params
    if params.problem == "sudoku":
        return {"entries": _entries_theory(sim)}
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


def _entries_theory(sim: BlackboardRun) -> Theory:
    """Return the entries that a single Sudoku needs if nothing is retracted: one for each empty cell."""
    problem = board_of(sim).contents.problem
    if problem is None or sim.params.problems != 1:
        return Theory()
    premises = {"entries were retracted": not counters.RETRACTED.value(sim)}
    if reason := broken_premise(sim.disturbed) or first_false_premise(premises):
        return Theory(withheld=reason)
    return Theory(len(CELLS) - len(problem.clues))
