"""The identification problem: the posterior, missing and faulty sensors, and invalid input."""

import pytest

from engine.base.errors import ParameterError
from scenarios.blackboard.protocol.identification import posterior
from scenarios.launch import launch
from tests.scenarios.blackboard.support import run_board


def identify(script="", **params):
    return run_board(script, problem="identification", **params)


def test_the_posterior():
    assert posterior([], 4, 0.8) == (0.25,) * 4
    assert posterior([2], 3, 0.8) == pytest.approx((0.1, 0.1, 0.8))
    assert posterior([0, 1], 2, 0.8) == (0.5, 0.5)
    assert posterior([0], 2, 0.2) == pytest.approx((0.2, 0.8))


def test_the_posterior_rests_on_all_observations_and_falls_with_any():
    sim = identify(evidence="c, a, c", hypotheses=3)
    assert (sim.metrics()["solution"], sim.metrics()["correct_share"]) == ("C", None)
    assert sim.agents[0].contents.entries[6].support == (1, 3, 5)
    sim.apply("retract 3")
    assert list(sim.agents[0].contents.entries) == [1, 2, 5]
    sim.finish()
    assert sim.metrics()["posterior"] == pytest.approx(64 / 73)


def test_the_board_concludes_without_a_crashed_sensor_but_not_without_the_fuser():
    assert identify("at 0s crash sensor-2", evidence="B,A,B").metrics()["posterior"] == pytest.approx(16 / 17)
    assert identify("at 0s crash fuser", until=20).metrics()["solution"] is None


def test_wrong_sensors_mislead_the_fuser():
    assert identify("at 0s byzantine sensor-1,sensor-2 wrong", evidence="A,A,A").metrics()["solution"] == "B"


@pytest.mark.parametrize("source", ["fuser", "sensor-1"])
def test_a_flood_does_not_keep_the_problem_open(source):
    metrics = identify(f"at 0s byzantine {source} flood", evidence="B,B,B").metrics()
    assert (metrics["solution"], metrics["posterior"]) == ("B", pytest.approx(64 / 65))


def test_a_sensor_that_joins_adds_an_observation():
    sim = identify("at 1s join")
    assert (sim.names[-1], sim.metrics()["entries"]) == ("sensor-4", 8)


@pytest.mark.parametrize(
    ("evidence", "message"), [("A,C", "give letters from A to B"), ("A," * 101, "the limit is 100"), (",", "letters")]
)
def test_invalid_evidence_is_refused(evidence, message):
    with pytest.raises(ParameterError, match=message):
        launch("blackboard", {"problem": "identification", "evidence": evidence}, 1)
