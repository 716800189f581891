"""The `solvers` mode: the exchange, the verdicts and their recovery from faults."""

import pytest

from scenarios.market.queries import history
from tests.scenarios.market.support import notes_of, run_market


def run_solvers(script="", **params):
    return run_market(script, **{"mode": "solvers", "questions": 10, **params})


@pytest.mark.parametrize("accuracy", [0, 1])
def test_solvers_that_are_never_or_always_correct(accuracy):
    metrics = run_solvers(accuracy=accuracy).metrics()
    assert (metrics["correct_share"], metrics["first_accuracy"], metrics["decided"]) == (accuracy, accuracy, 10)
    assert metrics["efficiency"] is None


@pytest.mark.parametrize("rounds", [1, 3])
def test_an_exchange_makes_the_solvers_unanimous_but_does_not_change_the_verdict(rounds):
    questions = history.recent_questions(run_solvers(rounds=rounds))
    assert any(len(set(question.marks[0])) == 2 for question in questions)
    for question in questions:
        assert len(question.marks) == rounds + 1
        assert question.is_correct == (question.marks[0].count(history.CORRECT) >= 3)
        assert set(question.marks[-1]) == {history.CORRECT if question.is_correct else history.WRONG}


def test_a_coin_decides_a_tie():
    ties = [one for one in notes_of(run_solvers(solvers=2, accuracy=0.5, questions=30), "decided") if one.votes == 1]
    assert {tie.is_correct for tie in ties} == {True, False}
    assert "by coin toss" in ties[0].sentence("aggregator", str)


def test_the_aggregator_decides_without_crashed_solvers():
    sim = run_solvers("at 0s crash sol-1,sol-2", questions=3)
    assert [decided.answers for decided in notes_of(sim, "decided")] == [3, 3, 3]


@pytest.mark.parametrize(
    "script", ["at 0s loss 30%", "at 0s crash solver\nat 20s restart *", "at 0.3s crash aggregator\nat 5s restart *"]
)
def test_every_question_is_decided_once_despite_faults(script):
    sim = run_solvers(script, questions=4)
    assert [decided.question for decided in notes_of(sim, "decided")] == [1, 2, 3, 4]


def test_a_solver_that_joins_is_asked_the_next_question():
    sim = run_solvers("at 0.7s join", questions=3)
    assert (sim.names[-1], notes_of(sim, "decided")[-1].answers) == ("sol-6", 6)


def test_the_views_show_the_answers_and_only_the_metrics_of_the_mode():
    sim = run_solvers(questions=2, accuracy=1)
    polls = sim.scenario.stage(sim).parts[0].polls
    assert [(poll.group, poll.name, poll.words) for poll in polls[-2:]] == [
        ("question 2", "alone", ""),
        ("question 2", "round 1", "correct verdict"),
    ]
    assert sim.scenario.detail(sim, "question 2").lines[0][0] == "alone: 5 correct, 0 wrong"
    first, *_ = sim.scenario.metric_views(sim)
    assert (first.name, first.value, first.theory) == ("correct_share", "100%", "100%")
