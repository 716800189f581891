"""The secret sum and vote."""

import pytest

from engine.base.errors import ParameterError
from scenarios.launch import launch
from tests.scenarios.security.support import run
from tests.support.invariants import violated

GIVEN = {"mode": "mpc", "inputs": "30,50,20,70", "votes": "yes,no,yes,yes"}


@pytest.mark.parametrize(
    "script",
    [
        "",
        "at 0s loss 20%",
        "at 0s attack alter",
        "at 0s attack replay",
        "at 0.6s crash p-1\nat 3s restart p-1",
        "at 0s byzantine p-1 false-share",
        "at 0s byzantine p-1 curious",
        "at 0s join 1",
    ],
)
def test_every_party_gets_the_totals_and_nobody_learns_an_input(script):
    sim = run(script, **GIVEN)
    assert [party.result for party in sim.agents[3:7]] == [(170, 3)] * 4
    assert [sim.metrics()[name] for name in ("sum", "yes_votes", "inputs_learned")] == [170, 3, 0]
    assert not violated(sim)


def test_three_parties_detect_a_false_share_but_cannot_correct_it():
    sim = run("at 0s byzantine p-1 false-share", mode="mpc", parties=3)
    assert (sim.metrics()["sum"], sim.over) == (None, "the shares are inconsistent")


@pytest.mark.parametrize(("threshold", "learned"), [(1, 3), (2, 0)])
def test_two_curious_parties_learn_the_inputs_only_above_the_threshold(threshold, learned):
    sim = run("at 0s byzantine p-1,p-2 curious", mode="mpc", threshold=threshold)
    assert sim.metrics()["inputs_learned"] == learned


def test_sharing_needs_private_and_authentic_channels():
    assert "inputs-private" in violated(run(attack="eavesdrop", encryption=False, **GIVEN))
    assert "correct-totals" in violated(run(mode="mpc", attack="alter", encryption=False, signatures=False))


@pytest.mark.parametrize(
    ("params", "error"),
    [
        ({"threshold": 3}, "needs at least 7 parties"),
        ({"inputs": "1,2"}, "one value for each of the 5 parties"),
        ({"inputs": "1,2,-3"}, "use whole numbers"),
        ({"votes": "yes,no,maybe"}, "must be yes or no"),
        ({"attack": "impersonate"}, "needs mode=tasks"),
    ],
)
def test_invalid_parameters_are_explained(params, error):
    with pytest.raises(ParameterError, match=error):
        launch("security", {"mode": "mpc", **params}, 1)
