"""Known results for the blackboard: the rounds of naked singles, Bayes' rule and the jury theorem."""

import pytest

from scenarios.blackboard.protocol.messages import Change
from tests.scenarios.blackboard.support import EASY_SOLUTION, run_board
from tests.support.fidelity import Row, agree, mean

pytestmark = pytest.mark.fidelity


def test_naked_singles_solve_the_puzzle_in_ten_rounds(request):
    sim = run_board(sources="naked", batch=81)
    rounds = [len(record.posted) for record in sim.agents[0].topic.records if isinstance(record, Change)]
    assert rounds == [4, 5, 7, 6, 5, 3, 2, 7, 10, 2]
    assert sim.metrics()["solution"] == EASY_SOLUTION
    rows = [Row("entries", 51, sim.metrics()["entries"], 0, 1), Row("rounds", 10, len(rounds), 0, 1)]
    agree(request, "the default Sudoku, naked singles only", rows, source="constraint propagation")


@pytest.mark.parametrize(("evidence", "expected"), [("A,A,A", 64 / 65), ("A,B,A", 0.8)])
def test_the_posterior_of_three_sensors(request, evidence, expected):
    sim = run_board(problem="identification", evidence=evidence)
    rows = [
        Row("posterior", expected, sim.metrics()["posterior"], 1e-12, 1),
        Row("theory line", expected, sim.scenario.theories(sim, {})["posterior"].value, 1e-12, 1),
    ]
    agree(request, f"accuracy .8, evidence {evidence}", rows, source="Bayes' rule")


def test_three_sensors_identify_as_often_as_their_majority_is_correct(request):
    problems = 500
    correct = round(run_board(problem="identification", problems=problems).metrics()["correct_share"] * problems)
    row = mean("correct identifications", [1] * correct + [0] * (problems - correct), 0.896)
    agree(request, "3 sensors, accuracy .8", [row], source="Condorcet 1785")
